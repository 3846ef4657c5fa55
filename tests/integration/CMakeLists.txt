# Suites with real programs, sockets and processes, in one folder for each subject.
# The suites of a folder are compiled into one program, and each runs in a process of its own.
set(SWARM_ONE_TEST_PROGRAM ON)
include(AsDeployer.cmake)
swarm_add_folders(*)
