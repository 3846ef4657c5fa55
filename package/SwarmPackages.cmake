# The Debian packages swarmd, swarmctl and swarmd-dev.
set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_NAME swarmd)
set(CPACK_PACKAGE_CONTACT "swarmd <root@localhost>" CACHE STRING "Maintainer of the packages")
set(CPACK_PACKAGE_DIRECTORY ${CMAKE_BINARY_DIR}/packages)
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
set(CPACK_INSTALL_PREFIX /usr)
set(CPACK_SET_DESTDIR ON) # some files are outside of the prefix
set(CPACK_STRIP_FILES ON)
set(CPACK_INSTALL_DEFAULT_DIRECTORY_PERMISSIONS
  OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)

# A package for the daemon with the documentation, one for its client with the libraries of both, and
# one for plugin authors.
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_COMPONENTS_GROUPING ONE_PER_GROUP)
set(CPACK_COMPONENTS_ALL swarmd docs swarmctl libraries headers)
set(CPACK_COMPONENT_SWARMD_GROUP daemon)
set(CPACK_COMPONENT_DOCS_GROUP daemon)
set(CPACK_COMPONENT_SWARMCTL_GROUP client)
set(CPACK_COMPONENT_LIBRARIES_GROUP client)

set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SECTION admin)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS_PRIVATE_DIRS ${CMAKE_LIBRARY_OUTPUT_DIRECTORY})
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(same "(= ${PROJECT_VERSION})")

set(CPACK_DEBIAN_DAEMON_PACKAGE_NAME swarmd)
set(CPACK_DEBIAN_DAEMON_PACKAGE_DEPENDS "swarmctl ${same}, adduser, init-system-helpers")
set(CPACK_DEBIAN_DAEMON_PACKAGE_SUGGESTS docker.io)
set(CPACK_DEBIAN_DAEMON_DESCRIPTION "This is the daemon, which runs on every node, with its plugins and the documentation.
.
Its service does not start when it is installed, because its first start decides to which cluster the
node belongs. See /usr/share/doc/swarmd/docs/operating.md.")
set(CPACK_DEBIAN_DAEMON_PACKAGE_CONTROL_EXTRA
  "${CMAKE_CURRENT_SOURCE_DIR}/debian/conffiles;${CMAKE_CURRENT_SOURCE_DIR}/debian/postinst;${CMAKE_CURRENT_SOURCE_DIR}/debian/prerm;${CMAKE_CURRENT_SOURCE_DIR}/debian/postrm")

set(CPACK_DEBIAN_CLIENT_PACKAGE_NAME swarmctl)
set(CPACK_DEBIAN_CLIENT_DESCRIPTION "This is the command line, for managers that run swarmd or a Docker Engine.")

set(CPACK_DEBIAN_HEADERS_PACKAGE_NAME swarmd-dev)
set(CPACK_DEBIAN_HEADERS_PACKAGE_SECTION libdevel)
set(CPACK_DEBIAN_HEADERS_PACKAGE_SHLIBDEPS OFF)
set(CPACK_DEBIAN_HEADERS_PACKAGE_DEPENDS
  "swarmd ${same}, cmake, g++, pkg-config, libabsl-dev, libboost-dev, libprotobuf-dev, protobuf-compiler")
set(CPACK_DEBIAN_HEADERS_PACKAGE_RECOMMENDS "libgtest-dev, libgmock-dev, ninja-build")
set(CPACK_DEBIAN_HEADERS_DESCRIPTION "This is what plugins are written with: headers, a CMake package, plugins to start from, and tests
that every plugin has to pass.")

install(FILES debian/copyright DESTINATION share/doc/swarmd COMPONENT swarmd)
install(FILES debian/copyright DESTINATION share/doc/swarmctl COMPONENT swarmctl)
install(FILES debian/copyright DESTINATION share/doc/swarmd-dev COMPONENT headers)
include(CPack)
