# Installs the unit and the configuration of the service. `source`: this folder; `build`: for files
# that are made here.
set(bin ${CMAKE_INSTALL_PREFIX}/bin)
set(doc ${CMAKE_INSTALL_PREFIX}/share/doc/swarmd)
set(etc ${CMAKE_INSTALL_PREFIX}/etc)
if(CMAKE_INSTALL_PREFIX STREQUAL "/usr")
  set(etc /etc)
endif()
configure_file(${source}/swarmd.service.in ${build}/swarmd.service @ONLY)
file(INSTALL ${build}/swarmd.service DESTINATION ${CMAKE_INSTALL_PREFIX}/lib/systemd/system)
# What an operator has changed stays.
if(NOT EXISTS $ENV{DESTDIR}${etc}/swarmd/swarmd.yaml)
  # It may come to hold a join token.
  file(INSTALL ${source}/swarmd.yaml DESTINATION ${etc}/swarmd
    FILE_PERMISSIONS OWNER_READ OWNER_WRITE GROUP_READ)
endif()
