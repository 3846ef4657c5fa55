swarm_add_plugin(admission-policy
  SOURCES src/admission_policy.cpp src/policy.cpp src/rule.cpp
  LINK swarm_privileges swarm_access_roles)
swarm_add_test(admission_policy_test LABEL unit
  SOURCES tests/policy_test.cpp LINK admission_policy_descriptor swarm_fakes)
