# Values everything uses: statuses, ids, settings, tasks, logging; and the bases of components and
# controllers.
target_sources(swarm_core PRIVATE
  check.cpp component.cpp controller_base.cpp ids.cpp interfaces.cpp log.cpp log_faults.cpp log_levels.cpp
  metrics.cpp settings.cpp status.cpp store_names.cpp task.cpp)
swarm_add_test(base_test LABEL unit
  SOURCES tests/base_test.cpp tests/bind_test.cpp tests/controller_base_test.cpp tests/log_faults_test.cpp
  LINK swarm_core_internal)
