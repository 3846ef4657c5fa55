# The role that executors use.
add_library(swarm_images_role INTERFACE)
target_include_directories(swarm_images_role INTERFACE include)

# The images on a node's disk.
swarm_add_library(swarm_image_store
  SOURCES src/blobs.cpp src/catalog.cpp src/collector.cpp src/disk.cpp src/export.cpp src/helper.cpp
          src/import.cpp src/layers.cpp src/pull.cpp src/remote.cpp src/store.cpp src/workers.cpp
          src/formats.cpp src/programs.cpp
  LINK swarm_base swarm_registry)

# A program of its own, so that a node's process parses no archive.
pkg_check_modules(zstd REQUIRED IMPORTED_TARGET libzstd)
pkg_check_modules(isal REQUIRED IMPORTED_TARGET libisal)
add_executable(swarm-unpack
  helper/decompressor.cpp helper/input.cpp helper/layer_stack.cpp helper/layer_writer.cpp helper/swarm_unpack.cpp
  helper/pack.cpp helper/progress.cpp helper/system.cpp)
target_include_directories(swarm-unpack PRIVATE include src)
target_link_libraries(swarm-unpack
  PRIVATE swarm_tar PkgConfig::isal PkgConfig::zstd OpenSSL::Crypto swarm_basics swarm_warnings)
install(TARGETS swarm-unpack RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
add_dependencies(swarm_image_store swarm-unpack)

if(SWARM_TESTS)
  # Makes images and their archives for tests.
  add_library(swarm_test_images STATIC tests/image_builder.cpp)
  target_include_directories(swarm_test_images PUBLIC tests PRIVATE include src)
  target_link_libraries(swarm_test_images
    PRIVATE swarm::core swarm_basics swarm_tar OpenSSL::Crypto swarm_warnings)
  swarm_add_test(image_store_test LABEL unit TSAN WAITS
    SOURCES tests/archives_test.cpp tests/collection_test.cpp tests/formats_test.cpp
            tests/pull_test.cpp tests/unpack_test.cpp tests/workers_test.cpp
    LINK swarm_image_store swarm_test_images swarm_test_registry swarm_test_support
         swarm_core_internal
    INCLUDE src)
  # The short run installs no registry.
  swarm_long_cases(image_store_test WHOLE PullTest.PullsFromDebiansRegistry*)
endif()
