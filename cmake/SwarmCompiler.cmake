# Checks the compiler's version, and finds the standard library, which is GCC's with either compiler.
#   SWARM_LIBRARY_OPTIONS   what our code and plugins need in order to use that library
#   SWARM_GCC_RUNTIME       its shared libraries, which the packages bundle because Debian's are older
set(gcc ${CMAKE_CXX_COMPILER})
if(CMAKE_CXX_COMPILER_ID STREQUAL Clang)
  if(CMAKE_CXX_COMPILER_VERSION VERSION_LESS 22)
    message(FATAL_ERROR "swarmd needs clang 22 or later, but ${CMAKE_CXX_COMPILER} has version "
      "${CMAKE_CXX_COMPILER_VERSION}. Run tools/setup, and remove ${CMAKE_BINARY_DIR}.")
  endif()
  find_program(SWARM_GCC g++ REQUIRED)
  set(gcc ${SWARM_GCC})
endif()

function(swarm_ask_gcc out option)
  execute_process(COMMAND ${gcc} ${option} OUTPUT_VARIABLE ${out} OUTPUT_STRIP_TRAILING_WHITESPACE
    COMMAND_ERROR_IS_FATAL ANY)
  return(PROPAGATE ${out})
endfunction()

swarm_ask_gcc(gcc_version -dumpversion)
if(gcc_version VERSION_LESS 16)
  message(FATAL_ERROR "swarmd needs GCC 16 or later, but ${gcc} has version ${gcc_version}. "
    "Install it, for example with tools/install-toolchain, and remove ${CMAKE_BINARY_DIR}.")
endif()

# Debian's Abseil includes <ciso646>, which libstdc++ answers with a #warning.
set(SWARM_LIBRARY_OPTIONS -Wno-cpp)
# conda-forge's libstdc++ is configured for an old C library, so its timed waits would follow the wall clock. A clock
# that is set back would then stop all timers. Other builds of libstdc++ define these macros themselves.
foreach(wait COND_CLOCKWAIT MUTEX_CLOCKLOCK RWLOCK_CLOCKLOCK)
  list(APPEND SWARM_LIBRARY_OPTIONS -D_GLIBCXX_USE_PTHREAD_${wait}=1)
endforeach()
if(SWARM_SANITIZE MATCHES thread)
  # With this macro, protobuf's headers add members to each map field, which Debian's library lacks.
  list(APPEND SWARM_LIBRARY_OPTIONS -U__SANITIZE_THREAD__)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL Clang)
  # clang would take the headers of the distribution's GCC.
  swarm_ask_gcc(libgcc -print-libgcc-file-name)
  file(REAL_PATH ${libgcc} libgcc)
  cmake_path(GET libgcc PARENT_PATH gcc_folder)
  list(APPEND SWARM_LIBRARY_OPTIONS --gcc-install-dir=${gcc_folder})
endif()
add_compile_options(${SWARM_LIBRARY_OPTIONS})
add_link_options(${SWARM_LIBRARY_OPTIONS})

set(runtime)
foreach(name libstdc++.so.6 libgcc_s.so.1)
  swarm_ask_gcc(library -print-file-name=${name})
  list(APPEND runtime ${library})
endforeach()
set(SWARM_GCC_RUNTIME "${runtime}" CACHE INTERNAL "")
