# The ways to install: the Debian packages, used where nothing else is installed, cmake --install, and ./quickstart.

# The shell expands the variables in `arguments` when the suite runs.
function(swarm_add_script_test name label script arguments)
  add_test(NAME ${name} COMMAND bash -c "exec \"$0\" ${arguments}" ${CMAKE_CURRENT_SOURCE_DIR}/${script})
  set_tests_properties(${name} PROPERTIES LABELS "${label}" TIMEOUT 1800 RUN_SERIAL ON SKIP_RETURN_CODE 77
    ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
endfunction()

# ./test builds the release and the earlier release, and names their folders in these variables.
set(release [["${SWARM_BUILD_DIR:?must name a release build: use ./test --stage}"]])
set(earlier [["${SWARM_EARLIER_BUILD:?run ./test --stage upgrade}"]])
swarm_add_script_test(lintian_test package try-lintian "${release}")
swarm_add_script_test(package_test package try-packages "${release}")
swarm_add_script_test(tour_test package try-tour "${release}")
swarm_add_script_test(guide_test package try-guide "${release}")
swarm_add_script_test(three_hosts_12_test package try-three-hosts "${release} bookworm")
swarm_add_script_test(three_hosts_13_test package try-three-hosts "${release} trixie")
swarm_add_script_test(reboot_test package try-reboot "${release}")
swarm_add_script_test(rolling_reboot_test package try-rolling-reboot "${release}")
swarm_add_script_test(release_install_test package try-install "${release}")
swarm_add_script_test(database_test package try-database "${release}")
swarm_add_script_test(database_edits_test package try-database-edits "${release}")
swarm_add_script_test(archive_test package try-archive "${release}")
swarm_add_script_test(ssh_test package try-ssh "${release}")
swarm_add_script_test(ssh_upgrade_test upgrade try-ssh "${release} ${earlier}")
swarm_add_script_test(upgrade_test upgrade try-packages "${release} ${earlier}")
swarm_add_script_test(rolling_upgrade_test upgrade try-upgrade "${earlier} ${release}")
swarm_add_script_test(volume_upgrade_test upgrade try-volume-upgrade "${earlier} ${release}")
swarm_add_script_test(stack_upgrade_test upgrade try-stack-upgrade "${earlier} ${release}")

set(this_build "'${CMAKE_BINARY_DIR}'")
swarm_add_script_test(quickstart_test quickstart try-quickstart "${this_build}")
swarm_add_script_test(install_test "integration;waits" try-install "${this_build}")
set_tests_properties(install_test PROPERTIES RUN_SERIAL OFF TIMEOUT 600)

set(cross "'${CMAKE_SOURCE_DIR}/build/cross'")
swarm_add_script_test(arm64_node_test arm64 try-arm64 "${this_build} ${cross}")
foreach(suite ${SWARM_CROSS_SUITES})
  swarm_add_script_test(${suite}_arm64 arm64 under-qemu "${cross} ${suite}")
endforeach()
swarm_add_script_test(newest_gcc_test newest-compilers try-newest-compilers g++)
swarm_add_script_test(newest_clang_test newest-compilers try-newest-compilers clang++)
set_tests_properties(newest_gcc_test newest_clang_test PROPERTIES TIMEOUT 7200)
