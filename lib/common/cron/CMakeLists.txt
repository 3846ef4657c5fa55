# Times that come again and again: expressions of cron, in the time of a place.
pkg_check_modules(absl_time REQUIRED IMPORTED_TARGET GLOBAL absl_time)
swarm_add_library(swarm_cron SOURCES src/expression.cpp src/fields.cpp src/next_run.cpp src/zone.cpp
  LINK PkgConfig::absl_time swarm::api)
target_link_libraries(swarm_cron PRIVATE swarm_basics swarm_model)
swarm_add_test(cron_test LABEL unit
  SOURCES tests/expression_test.cpp tests/minute_walk.cpp tests/property_test.cpp tests/zone_test.cpp
  LINK swarm_cron)
