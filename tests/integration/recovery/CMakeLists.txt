# Damaged state folders, safe mode and token files, through the real programs.
swarm_add_test(recovery_test LABEL integration WAITS TIMEOUT 600
  SOURCES damaged_state_test.cpp safe_mode_test.cpp token_files_test.cpp
  LINK swarm_role_group swarm_consensus swarm_pki swarm_core_internal)
if(TARGET recovery_test)
  target_include_directories(recovery_test PRIVATE ..)
endif()
