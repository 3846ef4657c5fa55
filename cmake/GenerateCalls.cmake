# cmake -DPROTO=<file> -DSTEM=<path> -P GenerateCalls.cmake: writes <path>.calls.h, which describes each
# method of the file's services (see swarm/method.h). It belongs beside <path>.pb.h.
cmake_minimum_required(VERSION 4.4)

file(READ ${PROTO} text)
# Strings and comments go in one pass, because each may contain the marks of the other.
string(REGEX REPLACE [=["([^"\]|\\.)*"|'([^'\]|\\.)*'|//[^
]*|/\*([^*]|\*+[^*/])*\*+/]=] " " text "${text}")
string(REGEX REPLACE "[ \t\r\n]+" " " text " ${text}")
string(REGEX REPLACE "([;{}])" "\\1 " text "${text}")

set(word "[A-Za-z_][A-Za-z0-9_]*")
set(package "")
if(text MATCHES " package +([A-Za-z0-9_.]+) *;")
  set(package ${CMAKE_MATCH_1})
endif()

set(side " *\\( *(stream +)?([A-Za-z0-9_.]+) *\\) *")
set(body "")
set(end "")
string(REGEX MATCHALL " service +${word} *{| rpc +${word}[^;{}=]*" declarations "${text}")
foreach(declaration IN LISTS declarations)
  if(declaration MATCHES "^ service +(${word})")
    string(JOIN . service ${package} ${CMAKE_MATCH_1})
    string(APPEND body "${end}\nstruct ${CMAKE_MATCH_1} {\n"
      "  // The beginning of the paths of all its methods.\n"
      "  static constexpr const char* kPathPrefix = \"/${service}/\";\n")
    set(end "};\n")
  elseif(end AND declaration MATCHES "^ rpc +(${word})${side}returns${side}$")
    set(name ${CMAKE_MATCH_1})
    if(CMAKE_MATCH_2 AND CMAKE_MATCH_4)
      set(kind BidiStream)
    elseif(CMAKE_MATCH_2)
      set(kind ClientStream)
    elseif(CMAKE_MATCH_4)
      set(kind ServerStream)
    else()
      set(kind Unary)
    endif()
    # C++ looks up a name in the enclosing namespaces as protobuf does in the enclosing packages.
    string(REPLACE . :: types "${CMAKE_MATCH_3}, ${CMAKE_MATCH_5}")
    string(APPEND body
      "  static constexpr ::swarm::${kind}Method<${types}> k${name}{\"/${service}/${name}\"};\n")
  else()
    message(FATAL_ERROR "${PROTO}: cannot read this method:${declaration}")
  endif()
endforeach()
string(APPEND body "${end}")

if(package)
  string(REPLACE . :: namespace ${package})
  set(body "\nnamespace ${namespace} {\n${body}\n}  // namespace ${namespace}\n")
endif()
cmake_path(GET STEM FILENAME file)
file(WRITE ${STEM}.calls.h "// Generated from ${file}.proto. Do not edit.\n#pragma once\n\n"
  "#include \"${file}.pb.h\"\n#include \"swarm/method.h\"\n" "${body}")
