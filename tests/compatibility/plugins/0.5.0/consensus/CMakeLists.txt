cmake_minimum_required(VERSION 4.4)
project(consensus-template LANGUAGES CXX)
find_package(swarmd REQUIRED)
swarm_add_plugin(consensus-template)
