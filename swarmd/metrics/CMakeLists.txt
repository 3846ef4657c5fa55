# What operators watch, in Prometheus' text format.
swarm_add_library(swarm_metrics SOURCES src/process.cpp src/registry.cpp
  LINK swarm_base PkgConfig::prometheus)
swarm_add_test(metrics_test LABEL unit TSAN SOURCES tests/registry_test.cpp LINK swarm_metrics)
