# swarmctl image
swarm_compile_alone(swarm_ctl src/image/commands.cpp)
target_sources(swarm_ctl PRIVATE src/image/commands.cpp)
