# Tasks in protobuf's wire format, without a message for each.
swarm_add_library(swarm_task_wire SOURCES src/reader.cpp src/writer.cpp LINK swarm::api)
target_link_libraries(swarm_task_wire PRIVATE swarm_wal)
swarm_optimise(swarm_task_wire)
swarm_add_test(task_wire_test LABEL unit SOURCES tests/task_wire_test.cpp LINK swarm_task_wire)
