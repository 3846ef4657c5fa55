# The page and the two libraries that it uses become constants of the plugin.
find_path(SWARM_XTERM_DIR Terminal.js PATHS /usr/share/nodejs/xterm/lib NO_DEFAULT_PATH REQUIRED
  DOC "The modules of xterm.js 3, from the package node-xterm")
find_file(SWARM_ANSI_UP ansi_up.js PATHS /usr/share/javascript/ansi_up NO_DEFAULT_PATH REQUIRED
  DOC "ansi_up 5, from the package libjs-ansi-up")
file(GLOB page CONFIGURE_DEPENDS page/*)
set(assets ${CMAKE_CURRENT_BINARY_DIR}/assets.cpp)
add_custom_command(OUTPUT ${assets}
  COMMAND ${CMAKE_COMMAND} -DPAGE=${CMAKE_CURRENT_SOURCE_DIR}/page -DXTERM=${SWARM_XTERM_DIR}
          -DANSI_UP=${SWARM_ANSI_UP} -DOUTPUT=${assets} -P ${CMAKE_CURRENT_SOURCE_DIR}/embed.cmake
  DEPENDS embed.cmake ${page} ${SWARM_XTERM_DIR}/Terminal.js ${SWARM_ANSI_UP}
  COMMENT "Embedding the page of the web view")

swarm_add_plugin(webview
  SOURCES src/actions.cpp src/event_stream.cpp src/failed_logins.cpp src/health.cpp src/lists.cpp
          src/live.cpp src/logs.cpp src/page_server.cpp src/reports.cpp src/responses.cpp src/tally.cpp
          src/terminals.cpp src/token.cpp src/webview.cpp ${assets}
  LINK swarm::api swarm_access_roles swarm_audit_roles swarm_http_server swarm_base swarm_pki swarm_spec
       OpenSSL::Crypto)
# A change of the page then compiles nothing else.
swarm_compile_alone(webview_lib ${assets})
set_source_files_properties(${assets} PROPERTIES COMPILE_OPTIONS -Wno-overlength-strings)
swarm_add_test(webview_test LABEL unit SOURCES tests/failed_logins_test.cpp tests/lists_test.cpp
  LINK webview_lib swarm_fakes swarm_test_support)
