# The Debian packages, made from this build and used where nothing else is installed, and ./quickstart.
function(swarm_add_script_test name label)
  add_test(NAME ${name} COMMAND ${ARGN})
  set_tests_properties(${name} PROPERTIES LABELS ${label} TIMEOUT 1800 RUN_SERIAL ON SKIP_RETURN_CODE 77
    ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
endfunction()

set(here ${CMAKE_CURRENT_SOURCE_DIR})
set(build ${CMAKE_BINARY_DIR})
swarm_add_script_test(lintian_test package ${here}/try-lintian ${build})
swarm_add_script_test(package_test package ${here}/try-packages ${build})
swarm_add_script_test(guide_test package ${here}/try-guide ${build})
swarm_add_script_test(three_hosts_12_test package ${here}/try-three-hosts ${build} bookworm)
swarm_add_script_test(three_hosts_13_test package ${here}/try-three-hosts ${build} trixie)
swarm_add_script_test(quickstart_test quickstart ${here}/try-quickstart ${build})
# ./test builds the earlier release, and names its folder in this variable.
set(earlier "\"\${SWARM_EARLIER_BUILD:?run ./test --stage upgrade}\"")
swarm_add_script_test(upgrade_test upgrade bash -c "\"$0\" \"$1\" ${earlier}" ${here}/try-packages ${build})
swarm_add_script_test(rolling_upgrade_test upgrade bash -c "\"$0\" ${earlier} \"$1\"" ${here}/try-upgrade ${build})
