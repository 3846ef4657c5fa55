# A node that runs its tasks as containers of a Docker Engine, whether or not one answers at its first
# start. `swarmctl init` or `swarmctl join` takes it into a cluster.
# `swarmd config default` lists every key. A key that is left out has its default.

version: 3

node:
  state_dir: /var/lib/swarmd

listen:
  # host:port for managers and agents.
  remote: 0.0.0.0:4242
  control:
    # swarmctl --socket /var/run/swarmd.sock ...
    socket: /var/run/swarmd.sock

plugins:
  executor:
    - use: docker
      default: true
      # For an engine on another machine: tcp://host:2376 with tls_ca, tls_cert and tls_key.
      engine: unix:///var/run/docker.sock
      # missing: ask the registry only for images that the engine does not have.
      pull: always
    # Runs tasks of services with the label swarm.executor=process without a container.
    - use: process
