# Writes OUTPUT, a source that defines Assets(), from the folder PAGE, xterm.js of XTERM_VERSION in the
# folder MODULES, and the file ANSI_UP. For a missing library, the version is 0 or the file's name is empty.
cmake_minimum_required(VERSION 4.4)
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
foreach(file ${files})
  file(READ ${file} content)
  get_filename_component(name ${file} NAME)
  embed(${name} "${content}")
endforeach()

set(script "")
if(ANSI_UP)
  file(READ ${ANSI_UP} script)
endif()
embed(ansi_up.js "${script}")

set(modules "")
set(style "")
if(XTERM_VERSION EQUAL 3)
  file(GLOB_RECURSE modules RELATIVE ${MODULES} ${MODULES}/xterm/lib/*.js)
  list(FILTER modules EXCLUDE REGEX "\\.test\\.js$|/addons/")
  list(APPEND modules xterm/lib/addons/fit/fit.js)
  file(READ ${MODULES}/xterm/lib/xterm.css style)
elseif(XTERM_VERSION EQUAL 5)
  foreach(name xterm xterm-addon-canvas xterm-addon-fit)
    list(APPEND modules ${name}/lib/${name}.js)
  endforeach()
  file(READ ${MODULES}/xterm/css/xterm.css style)
endif()
embed(xterm.css "${style}")

# Debian 12's bundle for browsers lacks all modules but the first, so this makes one. page/emulator.js
# runs it.
set(bundle "export const version = ${XTERM_VERSION};\nexport const modules = {\n")
foreach(module ${modules})
  file(READ ${MODULES}/${module} content)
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
