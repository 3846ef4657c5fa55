# The configuration of the service swarmd. `swarmd config default` lists every key. A key that is left
# out has its default. Check this file with: swarmd config check /etc/swarmd/swarmd.yaml

listen:
  # host:port for managers, workers and Docker Engines.
  remote: 0.0.0.0:4242
  control:
    # Where swarmctl finds this node. Members of the group control the whole cluster, which makes them
    # root on its nodes.
    socket: /run/swarmd.sock
    group: swarmd

# The first start founds a cluster. To enter one that exists, fill this in before it:
#join:
#  address: 10.0.0.1:4242
#  token: SWMTKN-1-...
