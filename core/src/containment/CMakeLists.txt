# Keeps the bugs of optional plugins from the rest of the node, and names the plugin behind a crash.
target_sources(swarm_core PRIVATE
  contain.cpp crash_report.cpp guarded_calls.cpp guarded_context.cpp guarded_roles.cpp
  guarded_store.cpp lease.cpp optional_plugin.cpp plugin_notes.cpp plugin_run.cpp private_pages.cpp
  watched_instance.cpp)
