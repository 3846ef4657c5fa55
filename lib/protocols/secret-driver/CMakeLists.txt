# Docker plugins that make the values of secrets.
swarm_add_library(swarm_secret_driver SOURCES src/drivers.cpp
  LINK swarm_http swarm_base)
if(SWARM_TESTS)
  swarm_add_test(secret_driver_test LABEL unit SOURCES tests/drivers_test.cpp
    LINK swarm_secret_driver swarm_fake_engine swarm_core_internal)
endif()
