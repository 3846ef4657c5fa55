# What executors share for the interfaces of swarm/task_access.h.
swarm_add_library(swarm_task_io SOURCES src/messages.cpp src/port.cpp src/process_table.cpp src/pump.cpp LINK swarm_base)
