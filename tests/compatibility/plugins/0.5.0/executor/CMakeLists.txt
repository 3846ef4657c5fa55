cmake_minimum_required(VERSION 4.4)
project(executor-template LANGUAGES CXX)
find_package(swarmd REQUIRED)
swarm_add_plugin(executor-template)
