# The configuration of the service swarmd. `swarmd config default` lists every key. A key that is left
# out has its default. After a change: swarmd config check /etc/swarmd/swarmd.yaml, and restart the service.

# The node waits for `swarmctl init` or `swarmctl join`. Without this key, it creates a cluster.
version: 3

listen:
  # host:port for managers, workers and Docker Engines.
  remote: 0.0.0.0:4242
  control:
    # Where swarmctl finds this node. Docker's client uses /run/swarmd-docker.sock, to which
    # /run/docker.sock leads on a machine without a Docker Engine. Members of the group are root on this
    # machine, also on a worker, and through a manager on all nodes.
    socket: /run/swarmd.sock
    group: swarmd
