# The files of the page become constants of the plugin.
set(assets "// Made from the folder page/.\n#include \"assets.h\"\n\nnamespace swarm::webview {\n\n")
string(APPEND assets "std::span<const Asset> Assets() {\n  static constexpr Asset kAssets[] = {\n")
foreach(entry "index.html|text/html" "style.css|text/css" "app.js|text/javascript"
              "server.js|text/javascript" "table.js|text/javascript" "views.js|text/javascript")
  string(REPLACE "|" ";" entry "${entry}")
  list(GET entry 0 name)
  list(GET entry 1 type)
  set(file ${CMAKE_CURRENT_SOURCE_DIR}/page/${name})
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${file})
  file(READ ${file} content)
  string(APPEND assets "      {\"/${name}\", \"${type}; charset=utf-8\", R\"asset(${content})asset\"},\n")
endforeach()
string(APPEND assets "  };\n  return kAssets;\n}\n\n}  // namespace swarm::webview\n")
file(WRITE ${CMAKE_CURRENT_BINARY_DIR}/assets.new "${assets}")
configure_file(${CMAKE_CURRENT_BINARY_DIR}/assets.new ${CMAKE_CURRENT_BINARY_DIR}/assets.cpp COPYONLY)

swarm_add_plugin(webview
  SOURCES src/actions.cpp src/lists.cpp src/live.cpp src/logs.cpp src/tally.cpp src/webview.cpp
          ${CMAKE_CURRENT_BINARY_DIR}/assets.cpp
  LINK swarm::api swarm_http_server swarm_base OpenSSL::Crypto)
swarm_add_test(webview_test LABEL unit SOURCES tests/lists_test.cpp LINK webview_lib swarm_fakes)
