# A worker. It runs tasks for the managers of a cluster, which may be `swarmd` or Docker Engines.
# `swarmd config default` lists every key. A key that is left out has its default. The settings of
# managers take effect if the node is promoted.

# The node never creates a cluster by itself.
version: 3

node:
  state_dir: /var/lib/swarmd

# Counts at the first start only. Afterwards the node has a certificate and knows the managers.
# Without this section, the node waits for `swarmctl join`.
join:
  # host:port of any manager. The port is 4242 for swarmd and 2377 for a Docker Engine.
  address: 192.0.2.1:4242
  # File with the token that `swarmctl node join-command -q worker` or
  # `docker swarm join-token -q worker` shows. Only root should be able to read it.
  token_file: /etc/swarmd/join-token
