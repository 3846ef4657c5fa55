swarm_add_folders(* compatibility/* repository/* simulation/*)
