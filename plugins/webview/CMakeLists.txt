# The page and the two libraries that it uses become constants of the plugin.
set(SWARM_NODE_MODULES /usr/share/nodejs CACHE PATH
  "The folder with xterm 3, or with xterm 5, xterm-addon-canvas and xterm-addon-fit")
set(SWARM_ANSI_UP /usr/share/javascript/ansi_up/ansi_up.js CACHE FILEPATH "The script of ansi_up 5")
# With these patterns, the next build notices a library that was installed or removed.
file(GLOB xterm CONFIGURE_DEPENDS ${SWARM_NODE_MODULES}/xterm*/lib/xterm*.js)
file(GLOB ansi_up CONFIGURE_DEPENDS ${SWARM_ANSI_UP})
if(EXISTS ${SWARM_NODE_MODULES}/xterm/lib/addons/fit/fit.js)
  set(xterm_version 3)
elseif(xterm MATCHES "/xterm.js" AND xterm MATCHES "addon-canvas.js" AND xterm MATCHES "addon-fit.js")
  set(xterm_version 5)
else()
  set(xterm_version 0)
  message(NOTICE "The web view will have no terminal: xterm.js 3 or 5 is not in ${SWARM_NODE_MODULES}. "
    "Install node-xterm, or set SWARM_NODE_MODULES.")
endif()
if(NOT ansi_up)
  message(NOTICE "The web view will show logs without colours: ${SWARM_ANSI_UP} is missing. "
    "Install libjs-ansi-up, or set SWARM_ANSI_UP.")
endif()
file(GLOB page CONFIGURE_DEPENDS page/*)
set(assets ${CMAKE_CURRENT_BINARY_DIR}/assets.cpp)
add_custom_command(OUTPUT ${assets}
  COMMAND ${CMAKE_COMMAND} -DPAGE=${CMAKE_CURRENT_SOURCE_DIR}/page -DMODULES=${SWARM_NODE_MODULES}
          -DXTERM_VERSION=${xterm_version} -DANSI_UP=${ansi_up} -DOUTPUT=${assets}
          -P ${CMAKE_CURRENT_SOURCE_DIR}/embed.cmake
  DEPENDS embed.cmake ${page} ${xterm} ${ansi_up}
  COMMENT "Embedding the page of the web view")

swarm_add_plugin(webview
  SOURCES src/actions.cpp src/census.cpp src/event_stream.cpp src/failed_logins.cpp src/lists.cpp
          src/live.cpp src/logs.cpp src/page_server.cpp src/reports.cpp src/responses.cpp src/rollback_plan.cpp
          src/task_order.cpp src/terminals.cpp src/token.cpp src/volume_cache.cpp src/webview.cpp ${assets}
  LINK swarm_task_output swarm::api swarm_access_roles swarm_audit_roles swarm_http_server swarm_base swarm_pki swarm_spec
       swarm_conditions swarm_peers swarm_plugin_list swarm_coroutines swarm_cron swarm_domains swarm_model swarm_rollout swarm_task_counts
       swarm_volume_verdicts OpenSSL::Crypto)
# A change of the page then compiles nothing else.
swarm_compile_alone(webview_lib ${assets})
set_source_files_properties(${assets} PROPERTIES COMPILE_OPTIONS -Wno-overlength-strings)
swarm_add_test(webview_test LABEL unit SOURCES tests/failed_logins_test.cpp tests/lists_test.cpp
  LINK webview_lib swarm_fakes swarm_test_support)
