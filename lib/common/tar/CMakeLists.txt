# Tar archives, on libarchive. Small programs link it too, so it calls no function of the core.
pkg_check_modules(archive REQUIRED IMPORTED_TARGET GLOBAL libarchive)
add_library(swarm_tar STATIC src/extractor.cpp src/names.cpp src/pack_files.cpp src/reader.cpp src/writer.cpp)
target_include_directories(swarm_tar PUBLIC include ${PROJECT_SOURCE_DIR}/core/include)
target_link_libraries(swarm_tar PUBLIC PkgConfig::archive swarm_basics PRIVATE swarm_warnings)
# A program gets only the objects that it uses. swarmctl/linking/lazy_archive.cpp lists the functions
# of libarchive that all objects but the extractor call.
set_target_properties(swarm_tar PROPERTIES UNITY_BUILD OFF)
swarm_add_test(tar_test LABEL unit SOURCES tests/tar_test.cpp LINK swarm_tar)
