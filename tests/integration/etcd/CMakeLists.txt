# Managers whose log is in etcd.
swarm_add_test(etcd_managers_test LABEL integration WAITS TIMEOUT 900 SOURCES etcd_managers_test.cpp
  LINK swarm_test_cluster swarm_test_etcd swarm_core_internal)
swarm_with_other_builds(etcd_managers_test asan tsan)
swarm_add_test(etcd_faults_test LABEL integration WAITS TIMEOUT 14400 SOURCES etcd_faults_test.cpp
  LINK swarm_test_cluster swarm_test_etcd swarm_test_object_load swarm_core_internal)
swarm_add_test(etcd_setups_test LABEL integration WAITS TIMEOUT 900 SOURCES etcd_setups_test.cpp
  LINK swarm_test_cluster swarm_test_etcd swarm_core_internal)
foreach(suite etcd_managers_test etcd_faults_test etcd_setups_test)
  swarm_with_other_etcd(${suite})
endforeach()
swarm_slow_cases(etcd_managers_test EXCEPT *.TwoManagersChangeRolesAndOneSurvivorGoesOn)
swarm_slow_cases(etcd_faults_test)
swarm_slow_cases(etcd_setups_test)
