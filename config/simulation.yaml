# A manager that only simulates its tasks. Use it to try out large services and failures on one
# machine. `swarmd config default` lists every key. A key that is left out has its default.

# The node waits for: swarmctl --socket /tmp/swarm-simulation.sock init
version: 3

node:
  # A folder of its own, apart from a real manager's.
  state_dir: /tmp/swarm-simulation

listen:
  # Any free port of this machine, since no other node joins.
  remote: 127.0.0.1:0
  control:
    # swarmctl --socket /tmp/swarm-simulation.sock ...
    socket: /tmp/swarm-simulation.sock

plugins:
  # Simulated tasks need no networks on this machine.
  network: {use: none}
  executor:
    - use: sim
      default: true
      # Resources that the one node offers.
      cpus: 10000
      memory: 1TiB
      # A task takes a random time from start_min to start_max to start.
      start_min: 100ms
      start_max: 2s
      # A task ends by itself after a random time from run_min to run_max. 0s: never.
      run_min: 0s
      run_max: 0s
      # Number of starts that fail, out of 1000.
      start_failures: 5
