# Installs the units and the configuration of the service.
set(source ${CMAKE_CURRENT_LIST_DIR})
# systemd takes no relative paths, but --prefix does. The prefix / arrives here as an empty text.
get_filename_component(prefix "${CMAKE_INSTALL_PREFIX}/" ABSOLUTE)
string(REGEX REPLACE "/$" "" prefix "${prefix}")
set(bin ${prefix}/bin)
set(lib ${prefix}/lib)
set(doc ${prefix}/share/doc/swarmd)
set(etc ${prefix}/etc)
if(prefix STREQUAL "/usr")
  set(etc /etc)
endif()
# A unit is written in its place, because two installations may use one build folder at once.
foreach(name swarmd.service swarmd-tasks.service)
  set(unit ${lib}/systemd/system/${name})
  message(STATUS "Installing: $ENV{DESTDIR}${unit}")
  configure_file(${source}/${name}.in $ENV{DESTDIR}${unit} @ONLY NO_SOURCE_PERMISSIONS)
  list(APPEND CMAKE_INSTALL_MANIFEST_FILES ${unit})
endforeach()
# What an operator has changed stays.
if(NOT EXISTS $ENV{DESTDIR}${etc}/swarmd/swarmd.yaml)
  # It may come to hold a join token.
  file(INSTALL ${source}/swarmd.yaml DESTINATION ${etc}/swarmd
    FILE_PERMISSIONS OWNER_READ OWNER_WRITE GROUP_READ)
endif()
