# The Debian packages swarmd, swarmctl and swarmd-dev.
set(CPACK_GENERATOR DEB)
set(CPACK_VERBATIM_VARIABLES ON)
set(CPACK_PACKAGE_NAME swarmd)
set(CPACK_PACKAGE_CONTACT "The swarmd maintainers <swarmd@example.org>" CACHE STRING "Maintainer of the packages")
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
set(CPACK_DEBIAN_PACKAGE_SOURCE swarmd)
set(CPACK_DEBIAN_PACKAGE_SECTION admin)
set(CPACK_PRE_BUILD_SCRIPTS ${CMAKE_CURRENT_SOURCE_DIR}/before_packing.cmake)
set(CPACK_SWARM_LIBDIR ${CMAKE_INSTALL_LIBDIR})
# Not for the client, whose file `triggers` would become executable, which Debian's rules forbid.
set(CPACK_DEBIAN_DAEMON_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_DEBIAN_HEADERS_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(same "(= ${PROJECT_VERSION})")

set(debian ${CMAKE_CURRENT_SOURCE_DIR}/debian)

set(CPACK_DEBIAN_DAEMON_PACKAGE_NAME swarmd)
# Containers need a runtime, an init, the distribution's seccomp profile, and CA certificates.
set(CPACK_DEBIAN_DAEMON_PACKAGE_DEPENDS "swarmctl ${same}, adduser, init-system-helpers (>= 1.54), \
crun, catatonit, golang-github-containers-common, ca-certificates")
# Schedules need it for any time zone but UTC.
set(CPACK_DEBIAN_DAEMON_PACKAGE_RECOMMENDS "haproxy (>= 2.6), restic (>= 0.14), tzdata")
set(CPACK_DEBIAN_DAEMON_PACKAGE_SUGGESTS "apparmor, docker.io, lexicon, python3, python3-grpcio, python3-protobuf")
set(CPACK_DEBIAN_DAEMON_DESCRIPTION "This is the daemon, which runs on every node, with its plugins and the
documentation. It runs containers without Docker.
.
A new node belongs to no cluster until \"swarmctl init\" or \"swarmctl join\".
See /usr/share/doc/swarmd/docs/README.md.")
set(CPACK_DEBIAN_DAEMON_PACKAGE_CONTROL_EXTRA ${debian}/postinst ${debian}/prerm ${debian}/postrm)

set(CPACK_DEBIAN_CLIENT_PACKAGE_NAME swarmctl)
set(CPACK_DEBIAN_CLIENT_PACKAGE_SUGGESTS openssh-client)
set(CPACK_DEBIAN_CLIENT_DESCRIPTION "This is the command line, for managers that run swarmd or a Docker Engine.
It includes the libraries that it shares with the daemon.")
file(CONFIGURE OUTPUT shlibs CONTENT "libswarm_api 0 swarmctl ${same}\nlibswarm_core 0 swarmctl ${same}\n")
configure_file(debian/triggers triggers COPYONLY)
set(CPACK_DEBIAN_CLIENT_PACKAGE_CONTROL_EXTRA ${CMAKE_CURRENT_BINARY_DIR}/triggers ${CMAKE_CURRENT_BINARY_DIR}/shlibs)
file(CHMOD ${CPACK_DEBIAN_CLIENT_PACKAGE_CONTROL_EXTRA} PERMISSIONS OWNER_READ OWNER_WRITE GROUP_READ WORLD_READ)

set(CPACK_DEBIAN_HEADERS_PACKAGE_NAME swarmd-dev)
set(CPACK_DEBIAN_HEADERS_PACKAGE_SECTION libdevel)
set(CPACK_DEBIAN_HEADERS_PACKAGE_DEPENDS
  "swarmd ${same}, libc6-dev, pkg-config, libabsl-dev, libboost-dev, libprotobuf-dev, protobuf-compiler")
set(CPACK_DEBIAN_HEADERS_PACKAGE_RECOMMENDS "libgtest-dev, libgmock-dev, ninja-build")
set(CPACK_DEBIAN_HEADERS_DESCRIPTION "This is the SDK for plugins: headers, a CMake package, plugin templates,
and tests that every plugin has to pass.
.
Build plugins on the release of Debian on which these packages were built,
with GCC 16 and CMake 4.4. They then load wherever the packages run.")

install(FILES debian/copyright DESTINATION share/doc/swarmd COMPONENT swarmd)
install(FILES debian/copyright DESTINATION share/doc/swarmctl COMPONENT swarmctl)
install(FILES debian/copyright DESTINATION share/doc/swarmd-dev COMPONENT headers)
include(CPack)
