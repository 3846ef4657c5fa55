# Suites with real programs, sockets and processes, in one folder for each subject.
swarm_add_folders(*)
