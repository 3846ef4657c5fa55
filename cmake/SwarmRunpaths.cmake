# Where the files that are installed find our libraries. In a build folder, CMake's own RUNPATH for them ends
# with an empty entry, which makes them load libraries from the current folder. So they are linked with a
# relative one instead.
set(SWARM_BUILD_RUNPATH "$ORIGIN/../lib")

# swarm_install_program(<target> [COMPONENT <name>]): for a program that links our shared libraries.
function(swarm_install_program target)
  set(folders "$ORIGIN/../${CMAKE_INSTALL_LIBDIR}" ${SWARM_BUILD_RUNPATH})
  list(REMOVE_DUPLICATES folders)
  set_target_properties(${target} PROPERTIES INSTALL_RPATH "${folders}" BUILD_WITH_INSTALL_RPATH ON)
  install(TARGETS ${target} RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR} ${ARGN})
endfunction()

# swarm_set_plugin_runpaths(<target> ...): an installed plugin's RUNPATH would lead out of the build folder,
# so the installation sets it.
function(swarm_set_plugin_runpaths)
  set(folder ${CMAKE_INSTALL_LIBDIR}/swarmd/plugins)
  if(NOT IS_ABSOLUTE ${folder})
    set(folder "\${CMAKE_INSTALL_PREFIX}/${folder}")
  endif()
  foreach(target ${ARGN})
    get_target_property(installed ${target} INSTALL_RPATH)
    set_target_properties(${target} PROPERTIES INSTALL_RPATH ${SWARM_BUILD_RUNPATH} BUILD_WITH_INSTALL_RPATH ON)
    install(CODE "file(RPATH_CHANGE FILE \"\$ENV{DESTDIR}${folder}/$<TARGET_FILE_NAME:${target}>\"
      OLD_RPATH [[${SWARM_BUILD_RUNPATH}]] NEW_RPATH [[${installed}]])")
  endforeach()
endfunction()
