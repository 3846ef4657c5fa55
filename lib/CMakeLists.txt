swarm_add_folders(*/*)
