# Suites with real programs, sockets and processes, in one folder for each subject.
include(AsDeployer.cmake)

# A script that makes its own namespaces with a module of tests/support. Further arguments go to the script.
function(swarm_add_namespace_test name script label)
  if(NOT SWARM_TESTS)
    return()
  endif()
  add_test(NAME ${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${script} ${ARGN})
  set_tests_properties(${name} PROPERTIES LABELS "${label};waits" TIMEOUT 900 SKIP_RETURN_CODE 77
    ENVIRONMENT "SWARM_BUILD_DIR=${CMAKE_BINARY_DIR};PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/support;PYTHONDONTWRITEBYTECODE=1")
endfunction()

# The same in the virtual machine with Debian's kernel, in the stage `emulated`.
function(swarm_add_emulated_namespace_test name script)
  if(NOT SWARM_TESTS)
    return()
  endif()
  add_test(NAME ${name} COMMAND ${PROJECT_SOURCE_DIR}/tools/support/virtual-machine
    ${CMAKE_CURRENT_SOURCE_DIR}/${script} ${ARGN})
  set_tests_properties(${name} PROPERTIES LABELS emulated TIMEOUT 1800 RUN_SERIAL ON SKIP_RETURN_CODE 77
    ENVIRONMENT "SWARM_BUILD_DIR=${CMAKE_BINARY_DIR};PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/support;PYTHONDONTWRITEBYTECODE=1")
endfunction()

swarm_add_folders(*)

# Such suites of a single plugin lie in its folder.
file(GLOB folders CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR} ${PROJECT_SOURCE_DIR}/plugins/*/tests/cluster)
foreach(folder ${folders})
  add_subdirectory(${PROJECT_SOURCE_DIR}/${folder} ${PROJECT_BINARY_DIR}/${folder})
endforeach()
