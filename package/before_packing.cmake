# CPack runs this when it has installed each package's files into a folder, before it packs them.
set(stage ${CPACK_TEMPORARY_DIRECTORY})

# postinst copies the configuration to /etc at a first installation. If it were a file of the package, an upgrade
# would replace it, or ask whether it should.
configure_file(${CMAKE_CURRENT_LIST_DIR}/swarmd.yaml ${stage}/daemon/usr/share/swarmd/swarmd.yaml
  COPYONLY NO_SOURCE_PERMISSIONS)
file(REMOVE_RECURSE ${stage}/daemon/etc)

execute_process(COMMAND ${CMAKE_CURRENT_LIST_DIR}/bundle-libraries ${stage} ${CPACK_SWARM_LIBDIR}
  COMMAND_ERROR_IS_FATAL ANY)
file(STRINGS ${stage}/client.depends CPACK_DEBIAN_CLIENT_PACKAGE_DEPENDS)
file(STRINGS ${stage}/daemon.depends libraries)
string(APPEND CPACK_DEBIAN_DAEMON_PACKAGE_DEPENDS ", ${libraries}")

configure_file(${CMAKE_CURRENT_LIST_DIR}/debian/swarmd.lintian-overrides
  ${stage}/daemon/usr/share/lintian/overrides/swarmd COPYONLY NO_SOURCE_PERMISSIONS)
configure_file(${CMAKE_CURRENT_LIST_DIR}/debian/swarmctl.lintian-overrides
  ${stage}/client/usr/share/lintian/overrides/swarmctl COPYONLY NO_SOURCE_PERMISSIONS)

string(TIMESTAMP now "%a, %d %b %Y %H:%M:%S +0000" UTC)
foreach(doc daemon/usr/share/doc/swarmd client/usr/share/doc/swarmctl headers/usr/share/doc/swarmd-dev)
  configure_file(${CMAKE_CURRENT_LIST_DIR}/debian/changelog.in ${stage}/${doc}/changelog @ONLY NO_SOURCE_PERMISSIONS)
  execute_process(COMMAND gzip -9nf ${stage}/${doc}/changelog COMMAND_ERROR_IS_FATAL ANY)
endforeach()

# Whatever the umask is.
execute_process(COMMAND chmod -R u+w,go-w,go+rX ${stage} COMMAND_ERROR_IS_FATAL ANY)
