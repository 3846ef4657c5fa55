swarm_add_plugin(agent
  SOURCES src/agent_unit.cpp src/bolt_tasks.cpp src/connecting.cpp src/core.cpp src/csi_plugins.cpp src/dependencies.cpp src/log_intake.cpp
          src/log_reader.cpp src/log_subscription.cpp src/log_subscriptions.cpp src/options.cpp
          src/reporter.cpp src/session.cpp src/state_machine.cpp src/take_over.cpp src/task_log.cpp
          src/task_connection.cpp src/task_hooks.cpp src/lent_volumes.cpp src/task_runner.cpp src/task_writer.cpp src/volume_mounts.cpp
          src/volume_reports.cpp src/volumes.cpp src/worker.cpp src/executor_choice.cpp
          src/executor_health.cpp src/stream_listener.cpp src/stream_server.cpp
          src/usage_machine.cpp src/usage_reporter.cpp src/shared_namespaces.cpp src/slot_order.cpp src/stray_tasks.cpp
          src/data_guard.cpp src/volume_calls.cpp src/volume_copy.cpp src/volume_sharing.cpp src/volume_stores.cpp src/volume_users.cpp
          src/disk_space.cpp src/node_conditions.cpp src/node_monitor.cpp src/manager_search.cpp
          src/restart_rules.cpp src/shutdown.cpp src/worker_reboot.cpp src/worker_restarts.cpp
          src/local_calls.cpp src/local_stream.cpp src/own_tasks_unit.cpp src/port_check.cpp src/project_copies.cpp
          src/kept_output.cpp src/output_archive.cpp src/output_scan.cpp src/health_pause.cpp src/gap_delay.cpp src/worker_steps.cpp
  LINK swarm::api swarm_attachment swarm_conditions swarm_network_report swarm_constraint swarm_peers swarm_model swarm_slots swarm_jobs swarm_csi swarm_base swarm_task_link swarm_template
       swarm_volume_mounts swarm_task_io swarm_own_tasks swarm_plugin_list swarm_privileges swarm_mesh swarm_task_output
       swarm_coroutines swarm_images_role swarm_pause_record)

swarm_add_test(agent_parts_test LABEL unit
  SOURCES tests/bolt_tasks_test.cpp tests/state_machine_test.cpp tests/task_log_test.cpp tests/dependencies_test.cpp
          tests/own_tasks_test.cpp
  LINK agent_lib)
swarm_add_test(agent_test LABEL unit
  SOURCES tests/logs_test.cpp tests/networks_test.cpp tests/session_test.cpp tests/tasks_test.cpp tests/volumes_test.cpp
          tests/streams_test.cpp tests/local_volumes_test.cpp tests/shared_namespaces_test.cpp tests/slot_order_test.cpp
          tests/reboot_test.cpp tests/restarts_test.cpp tests/task_hooks_test.cpp tests/task_steps_test.cpp
  LINK agent_lib swarm_attachment_fakes swarm_csi_fake swarm_fakes swarm_core_internal swarm_test_support spdlog::spdlog)
swarm_add_test(agent_usage_test LABEL unit SOURCES tests/disks_test.cpp tests/kept_output_test.cpp tests/port_check_test.cpp tests/usage_test.cpp
  LINK agent_lib swarm_fakes)
