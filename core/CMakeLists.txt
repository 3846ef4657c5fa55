# The core: one shared library, which the programs and every plugin link.
add_library(swarm_core SHARED)
# Whatever changes the public interface changes the number, and asks for plugins to be built again.
set(interface_folders ${CMAKE_CURRENT_SOURCE_DIR}/include/swarm ${CMAKE_SOURCE_DIR}/api/proto)
include(AbiNumber)
swarm_abi_number(SWARM_ABI_NUMBER ${interface_folders})
foreach(folder ${interface_folders})
  file(GLOB_RECURSE interface_files CONFIGURE_DEPENDS ${folder}/*.h ${folder}/*.h.in ${folder}/*.proto)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${interface_files})
endforeach()
configure_file(include/swarm/fingerprint.h.in ${CMAKE_CURRENT_BINARY_DIR}/include/swarm/fingerprint.h @ONLY)
target_include_directories(swarm_core
  PUBLIC $<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/include>
         $<BUILD_INTERFACE:${CMAKE_CURRENT_BINARY_DIR}/include>
         $<INSTALL_INTERFACE:include>
  PRIVATE ${CMAKE_CURRENT_SOURCE_DIR}/src)
# Our own code formats with the compiled fmt, because std::format costs each unit up to a second. The SDK does not use it.
target_link_libraries(swarm_core PUBLIC $<BUILD_INTERFACE:fmt::fmt>)
target_link_libraries(swarm_core
  PUBLIC swarm::api PkgConfig::absl
  PRIVATE swarm_basics swarm_warnings gRPC::grpc++ PkgConfig::absl_strings PkgConfig::absl_sync
          PkgConfig::nghttp2 spdlog::spdlog yaml-cpp::yaml-cpp
          OpenSSL::SSL OpenSSL::Crypto Boost::boost Boost::filesystem Threads::Threads ${CMAKE_DL_LIBS})
target_compile_features(swarm_core PUBLIC cxx_std_23)
set_target_properties(swarm_core PROPERTIES VERSION ${PROJECT_VERSION} SOVERSION 0 EXPORT_NAME core_library)
# A program's RUNPATH does not apply to the libraries of its libraries.
set_target_properties(swarm_core PROPERTIES INSTALL_RPATH "$ORIGIN" BUILD_WITH_INSTALL_RPATH ON)

# What plugins and their tests link. The simulation is a static library, so only tests that use it get it.
add_library(swarm_core_and_simulation INTERFACE)
add_library(swarm::core ALIAS swarm_core_and_simulation)
target_link_libraries(swarm_core_and_simulation INTERFACE
  $<$<NOT:$<BOOL:$<TARGET_PROPERTY:SWARM_NO_SIMULATION>>>:$<TARGET_NAME:swarm_simulation>> swarm_core)
set_target_properties(swarm_core_and_simulation PROPERTIES EXPORT_NAME core)

# The core's own headers, for the programs and tests that are built with it; plugins never see them.
add_library(swarm_core_internal INTERFACE)
target_include_directories(swarm_core_internal INTERFACE ${CMAKE_CURRENT_SOURCE_DIR}/src)
target_link_libraries(swarm_core_internal INTERFACE swarm::core swarm_basics)

# Each folder names its own sources and tests.
add_subdirectory(basics)
add_subdirectory(src/base)
add_subdirectory(src/runtime)
add_subdirectory(src/simulation)
add_subdirectory(src/http2)
add_subdirectory(src/rpc)
add_subdirectory(src/tls)
add_subdirectory(src/config)
add_subdirectory(src/host)
add_subdirectory(src/containment)
add_subdirectory(src/node)
swarm_optimise_sources(swarm_core src/base/*.cpp src/http2/*.cpp src/rpc/*.cpp src/runtime/*.cpp src/tls/*.cpp)
add_subdirectory(tests)

install(TARGETS swarm_core swarm_simulation swarm_core_and_simulation EXPORT swarmd
  LIBRARY DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT libraries NAMELINK_COMPONENT headers
  ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT headers)
install(DIRECTORY include/ ${CMAKE_CURRENT_BINARY_DIR}/include/ DESTINATION include
  COMPONENT headers FILES_MATCHING PATTERN "*.h")
