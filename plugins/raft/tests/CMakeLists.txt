# The core alone: its link line is all the core needs.
add_executable(raft_alone_test alone.cpp)
swarm_needed_by_unit_suites(raft_alone_test)
target_link_libraries(raft_alone_test PRIVATE swarm_raft_core swarm_warnings)
set_target_properties(raft_alone_test PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${SWARM_TEST_OUTPUT_DIRECTORY})
add_test(NAME raft_alone_test COMMAND raft_alone_test)
set_tests_properties(raft_alone_test PROPERTIES LABELS unit TIMEOUT 60)

swarm_add_test(raft_scripts_test NO_MAIN LABEL unit
  SOURCES scripts_test.cpp script.cpp describe.cpp arithmetic_scripts.cpp script_cluster.cpp
          script_work.cpp
  LINK swarm_raft_core)
swarm_add_variant(raft_scripts_test raft_etcd_scripts_test plugins/raft/tests/with-etcd-scripts "GivenScripts.*")
set_tests_properties(raft_etcd_scripts_test PROPERTIES SKIP_RETURN_CODE 77)
set_property(TEST raft_scripts_test APPEND PROPERTY ENVIRONMENT GTEST_FILTER=-GivenScripts.*)

# Whole groups, with the variants that only tests may have. They cannot be linked beside the plugin's core.
swarm_add_test(raft_simulation_test ALONE LABEL simulation TIMEOUT 36000
  SOURCES simulation/oracle.cpp simulation/profiles.cpp simulation/sim_member.cpp simulation/simulation.cpp
          simulation/simulation_test.cpp simulation/steps.cpp simulation/suspicions.cpp
  LINK swarm_raft_core_variants)
swarm_optimise_for_tests(raft_simulation_test swarm_raft_core_variants)

# Single rules.
swarm_add_test(raft_core_test ALONE LABEL unit
  SOURCES group_test.cpp patched_snapshot_test.cpp replication_test.cpp timing_test.cpp voting_test.cpp
  LINK swarm_raft_core_variants)

# One way to one member.
swarm_add_test(raft_transport_test LABEL unit
  SOURCES rotation_test.cpp transport_test.cpp
  LINK raft_lib swarm_core_internal swarm_test_pki)

# Log, snapshots and keys on a disk that fails.
swarm_add_test(raft_member_disk_test LABEL unit SOURCES member_disk_test.cpp LINK raft_lib)

# The plugin: a member alone, as every consensus has to be.
swarm_add_test(raft_conformance_test LABEL conformance CASES */ConsensusSuite.* */ConsensusDurabilitySuite.*
  SOURCES conformance_test.cpp LINK raft_lib swarm_consensus_conformance)

swarm_add_test(raft_single_test LABEL unit
  SOURCES single_test.cpp LINK raft_lib swarm_consensus_conformance swarm_fakes)
swarm_add_test(raft_mutants_test LABEL simulation
  SOURCES mutants_test.cpp LINK raft_lib swarm_consensus_conformance)
swarm_add_test(raft_production_test LABEL unit TSAN
  SOURCES production_test.cpp
  LINK raft_lib swarm_core_internal swarm_consensus_conformance)

# What the group's timing profile follows from.
swarm_add_test(raft_profile_test LABEL unit
  SOURCES profile_test.cpp LINK raft_lib swarm_core_internal swarm_fakes)

# Whole groups of the plugin on virtual machines.
swarm_add_test(raft_group_test LABEL simulation CASES */ConsensusGroupSuite.*
  SOURCES group/conformance_test.cpp group/group_rig.cpp group/group_test.cpp
          group/copied_disk_test.cpp group/other_log_test.cpp group/sick_disk_test.cpp receiver_test.cpp
  LINK raft_lib swarm_core_internal swarm_consensus_conformance)
swarm_add_test(raft_group_profile_test LABEL simulation
  SOURCES group/group_rig.cpp group/profile_test.cpp group/succession_test.cpp
  LINK raft_lib swarm_core_internal swarm_consensus_conformance)
swarm_add_test(raft_chaos_test LABEL simulation TIMEOUT 36000
  SOURCES group/chaos_test.cpp group/group_rig.cpp
  LINK raft_lib swarm_core_internal swarm_consensus_conformance)
swarm_long_cases(raft_group_profile_test WHOLE *.ANewLeaderGoesOnWithASwitch *.AForeignMemberComesAndGoes*)
swarm_long_cases(raft_simulation_test WHOLE All/PlantedFaultTest.*)
