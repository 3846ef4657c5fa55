# The kernel's side of networks: namespaces, interfaces, rules, connections.
pkg_check_modules(nl REQUIRED IMPORTED_TARGET GLOBAL libnl-3.0)
pkg_check_modules(nftables REQUIRED IMPORTED_TARGET GLOBAL libnftables)
pkg_check_modules(conntrack REQUIRED IMPORTED_TARGET GLOBAL libnetfilter_conntrack)

# For small programs, which must not load the core.
add_library(swarm_links_small STATIC src/netlink.cpp src/nft.cpp src/security.cpp src/ruleset.cpp)
target_include_directories(swarm_links_small PUBLIC include)
target_link_libraries(swarm_links_small PUBLIC PkgConfig::nl swarm_basics
  PRIVATE swarm_warnings PkgConfig::nftables)

swarm_add_library(swarm_links
  SOURCES src/added_rules.cpp src/connections.cpp src/errors.cpp src/links.cpp src/neighbours.cpp
          src/network_namespace.cpp src/prefix.cpp src/routes.cpp src/route_mtu.cpp src/nft_elements.cpp
  LINK swarm_links_small PkgConfig::conntrack)
# The headers of libnetfilter_conntrack hide the kernel's.
swarm_compile_alone(swarm_links src/nft_elements.cpp)
swarm_add_test(links_test LABEL unit
  SOURCES tests/links_test.cpp tests/prefix_test.cpp LINK swarm_links)
