cmake_minimum_required(VERSION 3.22)
project(executor-template LANGUAGES CXX)
find_package(swarmd REQUIRED)
swarm_add_plugin(executor-template)
