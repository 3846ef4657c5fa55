# The toolchain of the presets that use clang, which compiles this project in two thirds of the time that g++ needs.
# Debian 12 and 13 both have version 22.
find_program(CMAKE_CXX_COMPILER NAMES clang++-22 clang++)
if(NOT CMAKE_CXX_COMPILER)
  message(FATAL_ERROR "This preset needs clang++. Run tools/setup, or use the preset `release`.")
endif()
