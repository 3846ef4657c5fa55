# Writes OUTPUT, a source that defines Assets(), from the folder PAGE, the modules of xterm.js in the
# folder XTERM, and the file ANSI_UP.
cmake_minimum_required(VERSION 3.22)
set(types_html text/html)
set(types_css text/css)
set(types_js text/javascript)
set(entries "")

function(embed name content)
  string(REGEX REPLACE ".*\\." "" extension ${name})
  set(type "${types_${extension}}; charset=utf-8")
  set(entries "${entries}      {\"/${name}\", \"${type}\", R\"asset(${content})asset\"sv},\n" PARENT_SCOPE)
endfunction()

file(GLOB files ${PAGE}/*.html ${PAGE}/*.css ${PAGE}/*.js)
foreach(file ${files} ${ANSI_UP} ${XTERM}/xterm.css)
  file(READ ${file} content)
  get_filename_component(name ${file} NAME)
  embed(${name} "${content}")
endforeach()

# Debian 12's bundle for browsers lacks all modules but the first, so this makes one. page/terminal.js
# runs it.
file(GLOB_RECURSE modules RELATIVE ${XTERM} ${XTERM}/*.js)
list(FILTER modules EXCLUDE REGEX "\\.test\\.js$|^addons/")
set(bundle "export default {\n")
foreach(module ${modules} addons/fit/fit.js)
  file(READ ${XTERM}/${module} content)
  string(REGEX REPLACE "//# sourceMappingURL=[^\n]*" "" content "${content}")
  string(APPEND bundle "'/${module}'(module, exports, require) {\n${content}\n},\n")
endforeach()
embed(xterm.js "${bundle}};\n")

file(WRITE ${OUTPUT} "// Made by embed.cmake.
#include \"assets.h\"

namespace swarm::webview {

std::span<const Asset> Assets() {
  using std::string_view_literals::operator\"\"sv;
  static constexpr Asset kAssets[] = {
${entries}  };
  return kAssets;
}

}  // namespace swarm::webview
")
