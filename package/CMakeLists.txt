# What is installed beside the programs, and the Debian packages, which tools/packages makes.
# Components: swarmd, swarmctl, libraries, docs, headers; `sdk` is all that plugin authors need.

# --- manuals and completion, from what the programs say of themselves ---
set(manual ${CMAKE_CURRENT_BINARY_DIR}/manual)
find_package(Python3 REQUIRED COMPONENTS Interpreter)
foreach(program swarmctl swarmd)
  add_custom_command(OUTPUT ${manual}/${program}.done
    COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/manual.py $<TARGET_FILE:${program}>
            ${PROJECT_VERSION} ${manual}
    COMMAND ${CMAKE_COMMAND} -E touch ${manual}/${program}.done
    DEPENDS ${program} manual.py
    COMMENT "Writing the manual of ${program}" VERBATIM)
endforeach()
# Others than a release need no manuals, so that a changed program is linked and nothing more.
set(all)
if(SWARM_BUILT_ONCE AND NOT CMAKE_CROSSCOMPILING)
  set(all ALL)
endif()
add_custom_target(swarm_manual ${all} DEPENDS ${manual}/swarmctl.done ${manual}/swarmd.done)
foreach(program swarmctl swarmd)
  install(DIRECTORY ${manual}/${program}/ DESTINATION share COMPONENT ${program} OPTIONAL)
endforeach()

# --- the service ---
# Its files name places, which are known when it is installed.
install(SCRIPT install_service.cmake COMPONENT swarmd)
install(PROGRAMS stop-tasks DESTINATION lib/swarmd COMPONENT swarmd)

# --- documentation ---
set(doc share/doc/swarmd)
install(DIRECTORY ${CMAKE_SOURCE_DIR}/docs ${CMAKE_SOURCE_DIR}/config DESTINATION ${doc} COMPONENT docs)
# With the pages of the parts, to which the others refer.
file(GLOB pages RELATIVE ${CMAKE_SOURCE_DIR} CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/*.md
  ${CMAKE_SOURCE_DIR}/*/README.md ${CMAKE_SOURCE_DIR}/plugins/*/README.md ${CMAKE_SOURCE_DIR}/sdk/kit/README.md)
foreach(page ${pages})
  get_filename_component(folder ${page} DIRECTORY)
  install(FILES ${CMAKE_SOURCE_DIR}/${page} DESTINATION ${doc}/${folder} COMPONENT docs)
endforeach()

# --- the SDK in one piece ---
install(CODE "foreach(part libraries headers docs)
  execute_process(COMMAND \"${CMAKE_COMMAND}\" --install \"${CMAKE_BINARY_DIR}\" --component \${part}
    --prefix \"\${CMAKE_INSTALL_PREFIX}\" COMMAND_ERROR_IS_FATAL ANY)
endforeach()" COMPONENT sdk EXCLUDE_FROM_ALL)

include(SwarmPackages.cmake)
