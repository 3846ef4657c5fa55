cmake_minimum_required(VERSION 4.4)
project(proxy-template LANGUAGES CXX)
find_package(swarmd REQUIRED)
swarm_add_plugin(proxy-template)
