# What most features need. It is linked into each plugin, so a change of it leaves the ABI's number alone.
add_library(swarm_kit STATIC src/caller.cpp src/every_node.cpp src/manager_stream.cpp src/reconciler.cpp src/records.cpp
  src/stacks.cpp src/text.cpp)
add_library(swarm::kit ALIAS swarm_kit)
target_include_directories(swarm_kit
  PUBLIC $<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/include> $<INSTALL_INTERFACE:include/swarm/sdk>)
target_link_libraries(swarm_kit PUBLIC swarm::core PRIVATE swarm_basics PkgConfig::absl_strings
  $<BUILD_INTERFACE:swarm_warnings> $<BUILD_INTERFACE:OpenSSL::Crypto> $<INSTALL_INTERFACE:-l:libcrypto.so.3>)
# A plugin gets only the parts that it uses.
set_target_properties(swarm_kit PROPERTIES EXPORT_NAME kit UNITY_BUILD OFF)
install(TARGETS swarm_kit EXPORT swarmd ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT headers)
install(DIRECTORY include/ DESTINATION include/swarm/sdk COMPONENT headers)

swarm_add_test(kit_test LABEL unit SOURCES tests/manager_stream_test.cpp tests/reconciler_test.cpp tests/records_test.cpp
  tests/stacks_test.cpp LINK swarm_kit swarm_fakes)
