swarm_add_test(dockerapi_engines_test LABEL unit TSAN
  SOURCES own_engine_test.cpp placement_test.cpp pool_test.cpp tunnel_test.cpp
  LINK dockerapi_rig dockerapi_lib swarm_core_internal swarm_fake_engine)
swarm_add_test(dockerapi_tasks_test LABEL unit TSAN SOURCES task_containers_test.cpp pool_policy_test.cpp
  LINK dockerapi_rig dockerapi_lib swarm_core_internal swarm_fake_engine)
