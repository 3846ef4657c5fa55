swarm_add_folders(programs/*)
