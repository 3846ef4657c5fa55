# What an outside project finds with find_package(swarmd).
include(CMakePackageConfigHelpers)
set(package ${CMAKE_INSTALL_LIBDIR}/cmake/swarmd)
set(SWARMD_SDK_DIR share/swarmd/sdk)
set(SWARM_PROTO_DIR share/swarmd/proto)
configure_package_config_file(swarmdConfig.cmake.in ${CMAKE_CURRENT_BINARY_DIR}/swarmdConfig.cmake
  INSTALL_DESTINATION ${package} PATH_VARS SWARMD_SDK_DIR SWARM_PROTO_DIR)
# A plugin's sources fit every later SDK. The loader decides whether a binary fits.
write_basic_package_version_file(${CMAKE_CURRENT_BINARY_DIR}/swarmdConfigVersion.cmake
  VERSION ${PROJECT_VERSION} COMPATIBILITY AnyNewerVersion)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/swarmdConfig.cmake
  ${CMAKE_CURRENT_BINARY_DIR}/swarmdConfigVersion.cmake
  ${CMAKE_SOURCE_DIR}/cmake/SwarmTargets.cmake ${CMAKE_SOURCE_DIR}/cmake/EmbedProtocol.cmake
  ${CMAKE_SOURCE_DIR}/cmake/GenerateCalls.cmake
  DESTINATION ${package} COMPONENT headers)
install(EXPORT swarmd FILE swarmdTargets.cmake NAMESPACE swarm:: DESTINATION ${package}
  COMPONENT headers)
install(DIRECTORY ../fakes ../conformance DESTINATION ${SWARMD_SDK_DIR} COMPONENT headers)

swarm_add_test(sdk_test LABEL loader WAITS TIMEOUT 1800 SOURCES tests/outside_test.cpp
  LINK swarm_core_internal swarm_test_cluster)
if(SWARM_TESTS)
  # As in CMakePresets.json: the compiler is faster with its heap in huge pages.
  set_property(TEST sdk_test APPEND PROPERTY ENVIRONMENT GLIBC_TUNABLES=glibc.malloc.hugetlb=1)
endif()
