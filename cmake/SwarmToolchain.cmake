# Compiler, linker and output settings for the whole tree.
include(SwarmCompiler)
set(CMAKE_CXX_STANDARD 23)
# No source is a module, and the search for imports would preprocess each one a second time.
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
# Programs are compiled as libraries are, so that both can use the same precompiled headers.
set(CMAKE_CXX_COMPILE_OPTIONS_PIE ${CMAKE_CXX_COMPILE_OPTIONS_PIC})
set(CMAKE_CXX_VISIBILITY_PRESET hidden)
set(CMAKE_VISIBILITY_INLINES_HIDDEN ON)

set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
set(CMAKE_LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/lib)
set(CMAKE_ARCHIVE_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/lib)
set(SWARM_PLUGIN_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/plugins)
set(SWARM_TEST_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)

# The sources of a target are compiled several at a time: most of the time goes into reading headers.
# `tools/tidy FILE` looks at a source alone, and so notices what it forgot to include.
set(CMAKE_UNITY_BUILD ON CACHE BOOL "Compile the sources of a target several at a time")

# For targets that need a source and have none.
set(SWARM_EMPTY_SOURCE ${CMAKE_BINARY_DIR}/empty.cpp)
file(CONFIGURE OUTPUT ${SWARM_EMPTY_SOURCE} CONTENT "")

# In kilobytes: below that, g++ does not look for memory that it could use again. Its result is the same.
set(SWARM_MEMORY_OPTION --param=ggc-min-heapsize=1000000)

# Only debug information names the folder of a build, so clones in other folders share ccache's results.
# Units name their sources from the root: see SwarmUnits.cmake.
file(RELATIVE_PATH root_from_build ${CMAKE_BINARY_DIR} ${CMAKE_SOURCE_DIR})
add_compile_options(-fmacro-prefix-map=${CMAKE_SOURCE_DIR}/= -fmacro-prefix-map=${root_from_build}=
  "SHELL:-iquote ${CMAKE_SOURCE_DIR}")
find_program(SWARM_CCACHE ccache)
if(SWARM_CCACHE)
  # DEPEND saves a run of the preprocessor for each new result. PCH_EXTSUM: see compile-header.
  set(CMAKE_CXX_COMPILER_LAUNCHER env
      CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_NOHASHDIR=true CCACHE_IGNOREOPTIONS=${SWARM_MEMORY_OPTION}
      CCACHE_DEPEND=true CCACHE_PCH_EXTSUM=true
      CCACHE_SLOPPINESS=pch_defines,time_macros ${SWARM_CCACHE})
endif()

if(CMAKE_CXX_COMPILER_ID MATCHES "Clang")
  # CMake would also name the header itself, by an absolute path that ccache takes for part of the input.
  set(CMAKE_CXX_COMPILE_OPTIONS_USE_PCH -Xclang -include-pch -Xclang <PCH_FILE>)
endif()

find_program(SWARM_MOLD mold)
if(SWARM_MOLD)
  add_link_options(-fuse-ld=mold)
endif()

# -g1 keeps line numbers in stack traces; full debug information triples the build.
set(CMAKE_CXX_FLAGS_DEBUG "-O0 -g1")
set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-O1 -g1")
# A release is built once, as a whole. Other builds are repeated after each change of a header.
string(COMPARE EQUAL "${CMAKE_BUILD_TYPE}" Release SWARM_BUILT_ONCE)
# Packages have no debug information anyway.
set(CMAKE_CXX_FLAGS_RELEASE "-Os -DNDEBUG")
if(SWARM_BUILT_ONCE)
  # Each plugin has its own copy of our static libraries, and uses little of them.
  add_compile_options(-ffunction-sections -fdata-sections)
  add_link_options(-Wl,--gc-sections)
endif()
# A request passes through a dozen libraries. These options save the jump through the linker's table
# on each call of a library's function. The second also saves looking for most symbols at each start.
if(SWARM_BUILT_ONCE)
  add_compile_options(-fno-plt)
endif()
if(NOT SWARM_SANITIZE)
  add_link_options(-Wl,-Bsymbolic-functions)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  add_compile_options(${SWARM_MEMORY_OPTION})
endif()

# Boost 1.74's Asio uses std::exchange without including <utility>. Where a precompiled
# header is in use it has to come first, and includes <utility> itself.
add_compile_options(
  "$<$<NOT:$<BOOL:$<TARGET_PROPERTY:SWARM_PRECOMPILED>>>:SHELL:-include utility>")

# Some libraries ask for it, and g++ uses precompiled headers only where all macros agree.
add_compile_definitions(_REENTRANT)

if(SWARM_SANITIZE)
  # Checking the type behind each virtual call takes a quarter of the build. Checks of each pointer
  # for null, alignment and the object's size take another; AddressSanitizer sees the first and the last.
  # Checks of functions' types cannot be assembled where several sources are compiled together.
  add_compile_options(-fsanitize=${SWARM_SANITIZE} -fno-omit-frame-pointer
    -fno-sanitize=vptr,null,alignment,object-size$<$<CXX_COMPILER_ID:Clang>:,function> -fno-sanitize-recover=all)
  add_link_options(-fsanitize=${SWARM_SANITIZE})
  add_compile_definitions(SWARM_SANITIZE="${SWARM_SANITIZE}")
endif()

# Warnings for our own code; generated code gets none of them, and neither does a release: looking for
# them takes time, and other builds do it.
add_library(swarm_warnings INTERFACE)
set(warnings -Wall -Wextra -Wpedantic)
if(SWARM_BUILT_ONCE)
  set(warnings -w)
endif()
# The code has no warnings on the systems of CI. Other compilers and libraries bring new ones, which must not
# stop a user's build.
cmake_host_system_information(RESULT system QUERY DISTRIB_VERSION_CODENAME)
if(NOT system MATCHES "^(bookworm|trixie)$")
  set(SWARM_WERROR OFF)
endif()
target_compile_options(swarm_warnings INTERFACE ${warnings}
  $<$<BOOL:${SWARM_WERROR}>:-Werror>
  $<$<CXX_COMPILER_ID:Clang>:-Wthread-safety>)
if(SWARM_SANITIZE MATCHES "thread")
  # ThreadSanitizer does not know fences; Asio's locks order its handlers without them.
  add_compile_definitions(BOOST_ASIO_DISABLE_FENCED_BLOCK)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # g++ warns about the insides of its own std::string when optimising or instrumenting.
  target_compile_options(swarm_warnings INTERFACE -Wno-maybe-uninitialized -Wno-restrict)
  if(CMAKE_UNITY_BUILD)
    # It takes a source that another one includes for a header, where no type may be local.
    target_compile_options(swarm_warnings INTERFACE -Wno-subobject-linkage)
  endif()
endif()
