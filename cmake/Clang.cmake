# The toolchain of the presets that use clang. Debian 12, Debian 13 and Ubuntu 24.04 all have version 19.
find_program(CMAKE_CXX_COMPILER NAMES clang++-19 clang++)
if(NOT CMAKE_CXX_COMPILER)
  message(FATAL_ERROR "This preset needs clang++. Run tools/setup, or use the preset `release`.")
endif()
