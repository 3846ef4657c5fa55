# Tasks that run under a supervisor on this machine: what executor-process and executor-oci share.

# Plain POSIX, for both sides.
add_library(swarm_supervisor_plan STATIC src/access_protocol.cpp src/groups.cpp src/health.cpp
  src/plan.cpp src/system.cpp)
target_include_directories(swarm_supervisor_plan PUBLIC include)
target_link_libraries(swarm_supervisor_plan PUBLIC swarm_basics PRIVATE swarm_warnings)

# The supervisor's side. There is one such process for each task, so it links only basics.
add_library(swarm_supervisor_program STATIC program/mount_calls.cpp
  program/network_gate.cpp program/output.cpp program/supervise.cpp program/supervisor.cpp
  program/access_server.cpp program/log_shipping.cpp)
target_link_libraries(swarm_supervisor_program PUBLIC swarm_supervisor_plan PRIVATE swarm_pause_record swarm_warnings)

# The contents of /etc/hosts and /etc/resolv.conf, which executor-docker needs too.
swarm_add_library(swarm_name_files SOURCES src/network_files.cpp
  LINK swarm_conditions swarm_model swarm_privileges swarm_slots)

# The executor's side.
swarm_add_library(swarm_supervisor
  SOURCES src/connecting.cpp src/control_groups.cpp src/executor_base.cpp src/launch.cpp
          src/log_reader.cpp src/process_controller.cpp
          src/process_core.cpp src/task_folder.cpp src/task_network.cpp src/watcher.cpp src/setup.cpp
          src/setup_identity.cpp src/setup_mounts.cpp src/access_client.cpp src/machine.cpp
          src/task_access.cpp src/usage.cpp src/volume_folders.cpp src/watchdog.cpp src/setup_options.cpp
          src/log_driver.cpp src/image_defaults.cpp
  LINK swarm_name_files swarm_supervisor_plan swarm_base swarm_conditions swarm_spec swarm_privileges swarm_task_io swarm_disk_volumes
       swarm_attachment swarm_model swarm_slots swarm_jobs swarm_images_role swarm_task_output swarm_template re2::re2)
# swarmctl needs only these, to check a service as a node does.
swarm_compile_alone(swarm_supervisor src/log_driver.cpp src/machine.cpp src/setup_identity.cpp src/setup_options.cpp)

# A program of its own, so that neither swarmd nor the supervisors parse an archive.
add_executable(swarm-copy copy/pack.cpp copy/swarm_copy.cpp copy/unpack.cpp)
target_link_libraries(swarm-copy PRIVATE swarm_supervisor_plan swarm_tar swarm_warnings)
install(TARGETS swarm-copy RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})

# The rig and the fixture of both executors' tests.
add_library(swarm_supervisor_rig INTERFACE)
target_include_directories(swarm_supervisor_rig INTERFACE tests)
