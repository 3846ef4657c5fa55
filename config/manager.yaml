# One of several managers. They agree on the cluster's state through raft, and each of them answers
# clients. Start each with this file, which shows what is usually changed. Then run `swarmctl init` on
# the first. `swarmctl node join-command manager` there prints the command for the others.
# `swarmd config default` lists every key. A key that is left out has its default.

# The node waits for `swarmctl init` or `swarmctl join`. Without this key, it creates a cluster.
version: 3

node:
  state_dir: /var/lib/swarmd

listen:
  # host:port for managers and agents. Managers reach each other here, so it is no loopback address.
  remote: 0.0.0.0:4242
  # host:port that others are told, if it differs from `remote`.
  advertise: ""
  control:
    # swarmctl --socket /var/run/swarmd.sock ...
    socket: /var/run/swarmd.sock

# Joins at the first start, without `swarmctl join`. Only root should be able to read the token.
#join:
#  address: 10.0.0.1:4242
#  token_file: /etc/swarmd/manager-token

plugins:
  consensus:
    use: raft
    # The managers replace a leader that is silent for this long. Set the same on all managers.
    # While Docker Engines are among them, the group uses their 10s instead.
    election_timeout: 1s
  # Forwards calls to the leader.
  proxy: {use: proxy-raft}
  # Adds a component of your own to the built-in ones, for which `defaults` stands.
  #path: [/usr/local/lib/swarmd-plugins]
  #components: [{use: defaults}, {use: my-component}]
