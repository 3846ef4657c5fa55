# The configuration of swarmd. Every key is listed with its default, which also applies if the key
# is left out. Check a changed file with: swarmd config check FILE

# With version 2 or 3, a new node waits for `swarmctl init` or `swarmctl join`. With version 1 or
# without this key, it creates a cluster at its first start, unless it has a join address.
version: 3

# This node.
node:
  # Name of this node. Empty: the machine's hostname.
  hostname: ""
  # Folder for everything the node stores. It is created if it is missing.
  state_dir: /var/lib/swarmd
  # Effect on tasks when swarmd stops. detach: they keep running. leave: they are removed. One of:
  # detach, leave.
  on_stop: detach
  # Keep the cluster's data but drop its other managers. Applies to one start only.
  force_new_cluster: false
  # Lock the managers of a new cluster, so that they need the unlock key to start.
  auto_lock: false
  # Unlock key of a locked cluster: SWMKEY-1-... Empty: none.
  unlock_key: ""
  # File that holds the unlock key. It is read only if unlock_key is empty. If it is missing, a
  # locked manager waits for `swarmctl unlock`.
  unlock_key_file: ""
  # External CAs that sign certificates for a new cluster, each as "protocol=cfssl,url=https://...".
  external_cas: []
  # Resources other than CPU and memory that the node offers, such as "fpga=2,gpu=UUID1,gpu=UUID2".
  generic_resources: ""
  # Serve the control API without starting or stopping any task, so that a harmful object can be
  # removed.
  safe_mode: false
  # Backup file from `swarmctl cluster backup` to restore. This node becomes the cluster's only
  # manager. Applies to one start only. Empty: none.
  restore: ""
  # File that holds the key of that backup. Empty: the backup's name with .key added.
  restore_key_file: ""

# Addresses on which this node listens.
listen:
  # host:port to listen on for managers and agents.
  remote: 0.0.0.0:4242
  # host:port at which other nodes reach this node. Empty: the --advertise-addr of `swarmctl init`
  # or `swarmctl join`, or else detected.
  advertise: ""
  # host:port of the HTTP monitoring endpoints /metrics, /healthz and /readyz. They require no
  # authentication. Empty: none.
  metrics: ""
  # Loopback address and port of the debug endpoints: the monitoring endpoints, /loops, and /log,
  # which changes log levels. Empty: none.
  debug: ""

  # Local socket for swarmctl and other clients.
  control:
    # Path of the socket. A socket that an earlier run left behind is replaced.
    socket: /var/run/swarmd.sock
    # Permission bits of the socket, in octal.
    mode: "0660"
    # Group that owns the socket. Empty: the group swarmd runs as.
    group: ""
    # Also accept HTTP/2 without TLS on the socket, which makes swarmctl faster.
    plaintext: true

# How the node joins a cluster. Applies to its first start only.
join:
  # host:port of a manager to join through. Empty: continue from the state folder. A new node then
  # waits for `swarmctl init` or `swarmctl join`; without `version` it creates a cluster.
  address: ""
  # File that holds the join token. It is read only if token is empty.
  token_file: ""
  # Join token: SWMTKN-1-... It decides whether the node joins as a manager or a worker.
  token: ""

# The log, which goes to standard error.
log:
  # Lowest level to log. One of: debug, info, warn, warning, error, fatal, panic.
  level: info
  # Format of the log. text: for people. json: for programs. One of: text, json.
  format: text

# The plugins of this node. A section that is left out has the plugins listed here. To run without a
# part, such as the agent, write `use: none`. Your list replaces the default list. Add the entry
# `use: defaults` to keep the default plugins that your list does not name.
plugins:
  # Folders to search for plugins, in this order, before swarmd's own folder.
  path: []

  # Consensus: how the managers replicate the cluster's state.
  consensus:
    # Raft consensus between managers, compatible with SwarmKit.
    use: raft
    # Time without a message from the leader after which the managers elect a new one. Heartbeats
    # are sent ten times as often. Set the same value on all managers. A group that contains Docker
    # Engines waits at least 3s. Allowed: 100ms to 10m.
    election_timeout: 1s
    # Ask the other managers whether an election can be won before starting one. false: always use
    # SwarmKit's timing, as a group with Docker Engines does.
    pre_vote: true
    # Seconds between heartbeats, like SwarmKit's flag. If this is set, the group always uses
    # SwarmKit's timing. 0: not set. Allowed: 0 to 600.
    heartbeat_tick: 0
    # Seconds without a message from the leader after which the managers elect a new one, like
    # SwarmKit's flag. If this is set, the group always uses SwarmKit's timing. 0: not set. Allowed:
    # 0 to 6000.
    election_tick: 0
    # Number of log entries after which a snapshot of the store replaces them. A store of more than
    # 4 MiB may wait longer. 0: never. -1: the value in the cluster object, which is 10000 unless
    # `docker swarm update --snapshot-interval` changed it. Allowed: -1 to 1000000000.
    snapshot_interval: -1
    # Number of older snapshots to keep for manual recovery. -1: the value in the cluster object,
    # which is 0 unless `docker swarm update --max-snapshots` changed it. Allowed: -1 to 1000.
    keep_old_snapshots: -1
    # Number of log entries before a snapshot to keep, for members that lag behind and clients that
    # resume a watch. -1: the value in the cluster object, which is 500 unless it was changed.
    # Allowed: -1 to 1000000000.
    log_entries_for_slow_followers: -1
    # Size of a log file. Each file is allocated in full. etcd's tools expect the default. Allowed:
    # 64KiB to 1GiB.
    segment_bytes: 64000000
    # How many bytes of the log file to fill with zeros in advance, which makes commits faster. 0:
    # none. Allowed: 0 to 1GiB.
    zero_ahead_bytes: 8MiB
    # Encrypt the log with Fernet (AES-128) only. This cannot be changed once the log exists.
    fips: false
  # consensus:
    # # Consensus between managers through a log in etcd.
    # use: consensus-etcd
    # # Client URLs of the members of one etcd cluster: https://host:port or http://host:port.
    # # Required.
    # # endpoints: ""
    # # Prefix of this cluster's keys in etcd. Each cluster needs its own prefix.
    # prefix: /swarmd/
    # # PEM file of the CAs that sign etcd's certificates. Required for https.
    # ca_file: ""
    # # PEM file of a client certificate to show to etcd. Empty: none.
    # cert_file: ""
    # # PEM file of the key of that certificate.
    # key_file: ""
    # # User for etcd's authentication. Empty: none.
    # user: ""
    # # File with the password of that user.
    # password_file: ""
    # # Time after which a leader that has failed or cannot reach etcd is replaced, in whole
    # # seconds. If an etcd member does not respond for a third of this time, the next endpoint is
    # # used. Allowed: 1s to 10m.
    # lease_ttl: 3s
    # # Time after which a read or write is repeated at the next endpoint. Allowed: 100ms to 10m.
    # request_timeout: 10s
    # # The --max-request-bytes of etcd. Entries and snapshots are split into pieces of half this
    # # size. Allowed: 16KiB to 16MiB.
    # max_request_bytes: 1.5MiB
    # # Number of log entries after which a snapshot of the store replaces them. A store of more
    # # than 4 MiB may wait longer. Allowed: 1 to 1000000.
    # snapshot_interval: 10000
    # # Number of log entries before a snapshot to keep, for managers that lag behind and clients
    # # that resume a watch. Allowed: 0 to 1000000.
    # log_entries_for_slow_followers: 500
    # # Compact etcd's history after each snapshot. This discards the old revisions of all keys,
    # # also those of other users of that etcd. false: somebody else must compact, or etcd fills up.
    # compact: true

  # The cluster's state.
  store:
    # Holds the cluster's objects in memory; consensus makes changes durable.
    use: store
    # Maximum number of changes being written or replicated at once. Further changes wait. Allowed:
    # 1 to 65536.
    entries_in_flight: 1024
    # Maximum total size of those changes. Allowed: 2MiB to 1GiB.
    bytes_in_flight: 16MiB

  # Forwarding of calls that only the leader can answer.
  proxy:
    # Sends calls to the leader that the managers have elected.
    use: proxy-raft

  # Distribution of tasks to agents.
  dispatcher:
    # Sends agents their tasks and records the states that they report.
    use: dispatcher
    # How often agents send a heartbeat, unless the cluster object sets another period. Allowed:
    # 100ms to 1h.
    heartbeat_period: 5s
    # Largest random change to each agent's period, which spreads the heartbeats out. At most half
    # the period is used. Allowed: 0s to 1h.
    heartbeat_epsilon: 500ms
    # Number of periods without a heartbeat after which a node is marked DOWN. Allowed: 1 to 1000.
    grace_multiplier: 3
    # The same number for nodes that have not reconnected since a change of leader, or are being
    # demoted. Allowed: 1 to 1000.
    unknown_grace_multiplier: 6
    # Time after the restore of a backup for which nodes that have not reconnected keep their tasks.
    # Allowed: 0s to 24h.
    restore_grace: 10m
    # Period over which the registrations of one node are counted. Allowed: 1ms to 24h.
    rate_limit_window: 8s
    # Registrations that one node may make within the window. 0: unlimited. Allowed: 0 to 1000000.
    rate_limit_attempts: 3
    # Shortest time between two writes of reported states. The first report is written at once;
    # reports that arrive during a write are written together. Allowed: 0s to 1m.
    flush_interval: 10ms
    # Shortest time between two messages on one assignment stream. The first change is sent at once;
    # later changes are sent together. Allowed: 0s to 1m.
    assignment_interval: 20ms
    # Messages per second on all assignment streams together. Beyond this, nodes take turns, and
    # each gets its changes in fewer messages. Allowed: 1 to 1000000.
    assignment_rate: 1000
    # Time after which the tasks of a DOWN node are marked ORPHANED. Allowed: 1ms to 10000h.
    orphan_after: 24h
    # How often the list of managers is compared with the list that agents have. Allowed: 1ms to 1h.
    manager_poll: 200ms
    # Weight of each manager in the list from which agents choose one. Allowed: 1 to 1000000.
    manager_weight: 10
    # Folder with the sockets of Docker plugins. A secret whose driver is vault gets its value from
    # the plugin at vault.sock.
    docker_plugins: /run/docker/plugins

  # Certificates of this node and of nodes that join.
  ca:
    # Issues certificates to nodes that may join.
    use: ca
    # Address pools from which a new cluster allocates the subnets of its networks. Empty:
    # 10.0.0.0/8, or other private addresses if this machine has routes into that range.
    default_address_pools: []
    # Prefix length of the subnets that the networks of a new cluster get. Allowed: 16 to 29.
    subnet_size: 24

  # The part that runs this node's tasks through executors.
  agent:
    # Runs the tasks that a manager assigns to this node.
    use: agent
    # After each failed session, the longest wait doubles and grows by this much. The wait itself is
    # random, up to that limit. Allowed: 1ms to 1h.
    backoff_initial: 100ms
    # Upper limit for the wait before the next session. Allowed: 1ms to 1h.
    backoff_maximum: 8s
    # Time that a manager has to send the first message of a session, or to answer a heartbeat.
    # Allowed: 1ms to 1h.
    rpc_timeout: 5s
    # How long the report of a state before RUNNING waits for the task's next state, which then
    # replaces it. Allowed: 0s to 10s.
    report_delay: 250ms
    # How often the agent asks the executors what this node offers. Allowed: 100ms to 24h.
    describe_interval: 20s
    # Time without an answer after which an executor gets no new tasks, and those that it has not
    # started go to other nodes. Allowed: 0s to 24h.
    unavailable_after: 30s
    # With less free space, the node gets only tasks that no other node can take. 0: never. Allowed:
    # 0 to 1024TiB.
    low_disk_space: 2GiB
    # The same limit, as a percentage of the disk's space and inodes. The smaller of the two limits
    # applies. Allowed: 0 to 75.
    low_disk_percent: 5
    # With less free space, the node gets no new tasks. 0: never. Allowed: 0 to 1024TiB.
    full_disk_space: 32MiB
    # The same limit, as a percentage of the disk's space and inodes. The smaller of the two limits
    # applies. Allowed: 0 to 75.
    full_disk_percent: 1
    # Folders whose disks are watched. Empty: the state folder, and its folders for images and
    # executors.
    disk_folders: []
    # Wait before an operation is retried after a temporary failure. It doubles with each retry.
    # Allowed: 1ms to 1h.
    retry_initial: 1s
    # Longest wait before such a retry. Allowed: 1ms to 1h.
    retry_maximum: 30s
    # Time that a node has to remove its tasks when it leaves the cluster. Allowed: 1ms to 24h.
    leave_timeout: 1m
    # Idle time after which the thread that writes the task file exits. Allowed: 1ms to 1h.
    writer_idle: 1s
    # Size of the buffer for task logs, for each client that reads them. Reading pauses while the
    # buffer is full. Allowed: 4KiB to 1GiB.
    log_buffer: 1MiB
    # How long the logs of a removed task are retained after the task stops. 0s: they are not
    # retained. Allowed: 0s to 100000h.
    output_max_age: 168h
    # Maximum total size of retained logs. They also use at most a tenth of the disk's free space.
    # Allowed: 1MiB to 64GiB.
    output_max_size: 1GiB
    # CSI plugins that mount cluster volumes on this node, each with the path of its socket. Their
    # names are the drivers that volumes name.
    csi_plugins: {}
    # For CSI plugins with a file system of their own, such as those packaged for Docker: the folder
    # that each shares with this node, as PATH_ON_THE_NODE:PATH_IN_THE_PLUGIN. Other plugins mount
    # volumes in the state folder.
    csi_folders: {}
    # How long a CSI plugin may take for one call, such as a mount. The call is then repeated.
    # Allowed: 1s to 1h.
    csi_timeout: 15s

  # Ways to run tasks. A task selects one with the label swarm.executor. The default one runs all
  # others.
  executor:
    # docker if a Docker Engine answers at the node's first start, else oci. The node remembers the
    # choice in the file default-executor of its state folder. To give that executor settings, list
    # it too. It is the default executor unless another executor has `default: true`.
    - use: auto
    # Runs tasks as plain host processes.
    - use: process
      # Name by which tasks select this executor.
      name: process
      # Run the tasks that select no executor. Exactly one executor is the default.
      default: false
      # Name that this executor reports for the node. Empty: the node's own name.
      hostname: ""
      # Folder for the tasks' files. Empty: a folder in the node's state folder.
      state_dir: ""
      # Path of the program swarm-task. Empty: look for it next to the plugin and next to swarmd.
      helper: ""
      # Engine labels of the node, for placement constraints on engine.labels.*.
      labels: {}
      # Number of CPUs that the node offers. 0: all that swarmd may use. Allowed: 0 to 65536.
      cpus: 0
      # Memory that the node offers. 0: all of the machine's memory. Allowed: at least 0.
      memory: 0
      # Size at which a task's log file is rotated. Allowed: 16KiB to 1TiB.
      log_file_size: 10MiB
      # Number of log files to keep for each task. Allowed: 1 to 1000.
      log_files: 5
      # User for tasks that do not set one: a name or uid, optionally with :group. Empty: the user
      # swarmd runs as.
      user: ""
      # Capabilities of tasks that run as root, and the most that other tasks can gain. A task can
      # add or drop capabilities. [ALL]: all that swarmd has.
      capabilities: [CHOWN, DAC_OVERRIDE, FSETID, FOWNER, MKNOD, NET_RAW, SETGID, SETUID, SETFCAP, SETPCAP, NET_BIND_SERVICE, SYS_CHROOT, KILL, AUDIT_WRITE]
      # Set no_new_privs for every task, so that setuid programs and file capabilities grant
      # nothing.
      no_new_privileges: false
      # Parent cgroup of the tasks' cgroups. It is created if it is missing. Empty: use no cgroups.
      cgroup_parent: swarmd
      # Treatment of a task whose limits this node cannot enforce. reject: reject the task. run: run
      # it without the limits and write a warning to its logs. One of: reject, run.
      unenforced_limits: reject
      # Time after swarmd starts at which tasks that no manager has assigned are stopped and
      # removed. 0: never. Allowed: 0s to 8760h.
      orphans_after: 10m
      # Time after which a hung supervisor process is killed together with its task. At least 5s. 0:
      # never. Allowed: 0s to 24h.
      helper_timeout: 30s
    # # Runs tasks as containers of a Docker Engine.
    # - use: docker
      # # Name by which tasks select this executor.
      # name: docker
      # # Run the tasks that select no executor. Exactly one executor is the default.
      # default: false
      # # Address of the Docker Engine: unix:///path or tcp://host:port.
      # engine: unix:///var/run/docker.sock
      # # Use TLS for a tcp address and trust the system's CAs. Each of the next four keys also
      # # turns TLS on.
      # tls: false
      # # PEM file with the CAs to trust.
      # tls_ca: ""
      # # PEM file with the certificate that swarmd presents.
      # tls_cert: ""
      # # PEM file with the private key of tls_cert.
      # tls_key: ""
      # # Name in the engine's certificate. Empty: the host in the engine's address.
      # tls_name: ""
      # # Name of the node. Empty: the engine's hostname.
      # hostname: ""
      # # When to pull images. always: whenever a service pulls, but use the engine's image if the
      # # registry fails. missing: only if the engine has no such image. One of: always, missing,
      # # never.
      # pull: always
      # # Longest time for one pull. 0: unlimited. Allowed: 0s to 24h.
      # pull_timeout: 0s
      # # Longest time that a pull may go without progress. Allowed: 1s to 24h.
      # pull_idle_timeout: 5m
      # # Longest time to connect to the engine. Allowed: 1ms to 1h.
      # connect_timeout: 10s
      # # Longest time for a short call to the engine. Creating, starting or removing a container
      # # may take five times as long, and stopping one its grace period plus a minute. Allowed: 1ms
      # # to 24h.
      # call_timeout: 1m
      # # Longest wait between two attempts to reach an engine that is down. Allowed: 1ms to 1h.
      # reconnect_maximum: 10s
      # # How often all containers are checked, in case an event was missed. Allowed: 100ms to 1h.
      # poll_interval: 30s
      # # Folder for secrets and configs if the engine runs on this machine. The engine must see it
      # # under the same path. If it is not in memory, swarmd mounts a tmpfs there. Empty: copy
      # # secrets and configs into the containers.
      # payload_dir: /run/swarmd/docker
      # # Path of the program swarm-gate, which containers on the node's own networks run first. The
      # # engine must see it under the same path. Empty: look for it next to the plugin and next to
      # # swarmd.
      # gate: ""
      # # Privileges that Docker Swarm lacks and that tasks on this node may request by label:
      # # privileged, device:/dev/ttyUSB*, host-namespace:pid, gpus. Empty: nothing.
      # allow: []
      # # Also copy secrets into containers if payload_dir cannot be used. They are then stored on
      # # the engine's disk.
      # remote_secrets: false
      # # Offer tasks only what other running containers leave: their limits of memory and CPU are
      # # subtracted.
      # others_reserve: false
      # # Percentage by which the reservations of tasks may exceed the machine's CPUs and memory.
      # # Allowed: -90 to 1000.
      # overcommit: 0
    # # Runs tasks through a program in any language.
    # - use: external
      # # Name by which tasks select this executor.
      # name: external
      # # Run the tasks that select no executor. Exactly one executor is the default.
      # default: false
      # # The program that runs the tasks, and its arguments. It serves swarm_executor.proto.
      # # Required.
      # # command: ""
      # # Variables for the program, besides PATH, HOME, LANG and TMPDIR of swarmd.
      # environment: {}
      # # Longest wait for the program to listen, and for each short call. A program that does not
      # # answer its health probe in this time is replaced. Allowed: 100ms to 1h.
      # timeout: 10s
      # # Longest wait for the program to prepare a task, and to start it. The task then fails.
      # # Allowed: 100ms to 24h.
      # start_timeout: 10m
      # # Folder for the tasks' files. Empty: a folder in the node's state folder.
      # state_dir: ""
      # # Engine labels of the node, for placement constraints on engine.labels.*.
      # labels: {}
      # # Number of CPUs that the node offers. 0: all that swarmd may use. Allowed: 0 to 65536.
      # cpus: 0
      # # Memory that the node offers. 0: all of the machine's memory. Allowed: at least 0.
      # memory: 0
    # # Runs tasks as containers of an OCI runtime, without a daemon.
    # - use: oci
      # # Name by which tasks select this executor.
      # name: oci
      # # Run the tasks that select no executor. Exactly one executor is the default.
      # default: false
      # # The OCI runtime: a path, or the name of a program in the usual folders, such as crun or
      # # runc.
      # runtime: crun
      # # The runtimes that a service may name, if they are installed: PROGRAM or NAME=PROGRAM.
      # runtimes: [crun, runc, runsc, nvidia=nvidia-container-runtime]
      # # Folders with the files that describe CDI devices and GPUs.
      # cdi_dirs: [/etc/cdi, /var/run/cdi]
      # # Folder on a tmpfs in which the runtime keeps its state.
      # runtime_dir: /run/swarmd
      # # Static program that is the first process of containers whose service asks for init.
      # init: catatonit
      # # Seccomp profile, in Docker's format, of containers whose service names none.
      # seccomp_profile: /usr/share/containers/seccomp.json
      # # Privileges that Docker Swarm lacks and that tasks may request: privileged, device:PATTERN,
      # # host-namespace:TYPE or gpus.
      # allow: []
      # # Name that this executor reports for the node. Empty: the node's own name.
      # hostname: ""
      # # Folder for the tasks' files. Empty: a folder in the node's state folder.
      # state_dir: ""
      # # Path of the program swarm-container. Empty: look for it next to the plugin and next to
      # # swarmd.
      # helper: ""
      # # Engine labels of the node, for placement constraints on engine.labels.*.
      # labels: {}
      # # Number of CPUs that the node offers. 0: all that swarmd may use. Allowed: 0 to 65536.
      # cpus: 0
      # # Memory that the node offers. 0: all of the machine's memory. Allowed: at least 0.
      # memory: 0
      # # Size at which a task's log file is rotated. Allowed: 16KiB to 1TiB.
      # log_file_size: 10MiB
      # # Number of log files to keep for each task. Allowed: 1 to 1000.
      # log_files: 5
      # # Capabilities of tasks that run as root, and the most that other tasks can gain. A task can
      # # add or drop capabilities. [ALL]: all that swarmd has.
      # capabilities: [CHOWN, DAC_OVERRIDE, FSETID, FOWNER, MKNOD, NET_RAW, SETGID, SETUID, SETFCAP, SETPCAP, NET_BIND_SERVICE, SYS_CHROOT, KILL, AUDIT_WRITE]
      # # Set no_new_privs for every task, so that setuid programs and file capabilities grant
      # # nothing.
      # no_new_privileges: false
      # # Parent cgroup of the containers' cgroups. It is created if it is missing.
      # cgroup_parent: swarmd
      # # Treatment of a task whose limits this node cannot enforce. reject: reject the task. run:
      # # run it without the limits and write a warning to its logs. One of: reject, run.
      # unenforced_limits: reject
      # # Time after swarmd starts at which tasks that no manager has assigned are stopped and
      # # removed. 0: never. Allowed: 0s to 8760h.
      # orphans_after: 10m
      # # Time after which a hung supervisor process is killed together with its task. At least 5s.
      # # 0: never. Allowed: 0s to 24h.
      # helper_timeout: 30s
    # # Simulates tasks without running anything, with delays and failures as configured.
    # - use: sim
      # # Name by which tasks select this executor.
      # name: sim
      # # Run the tasks that select no executor. Exactly one executor is the default.
      # default: false
      # # Name that this executor reports for the node. Empty: the node's own name.
      # hostname: ""
      # # Operating system that the node reports.
      # os: linux
      # # Architecture that the node reports.
      # architecture: x86_64
      # # Number of CPUs that the node offers. Allowed: 1 to 1000000.
      # cpus: 4
      # # Memory that the node offers. Allowed: 0 to 1024TiB.
      # memory: 8GiB
      # # Engine labels of the node, for placement constraints on engine.labels.*.
      # labels: {}
      # # Shortest time to prepare a task.
      # prepare_min: 0s
      # # Longest time to prepare a task.
      # prepare_max: 0s
      # # Shortest time to start a task.
      # start_min: 0s
      # # Longest time to start a task.
      # start_max: 0s
      # # Shortest time that a task runs. 0: until it is stopped.
      # run_min: 0s
      # # Longest time that a task runs.
      # run_max: 0s
      # # Shortest time to stop a task, limited by its grace period.
      # stop_min: 0s
      # # Longest time to stop a task.
      # stop_max: 0s
      # # Time after which a running task becomes unhealthy. 0: never.
      # unhealthy_after: 0s
      # # Thousandths of a CPU that each running task uses. Allowed: 0 to 1000000.
      # task_millicpus: 0
      # # Memory that each running task uses. Allowed: 0 to 1024TiB.
      # task_memory: 0
      # # Number of preparations that fail, out of 1000. Allowed: 0 to 1000.
      # prepare_failures: 0
      # # Number of starts that fail, out of 1000. Allowed: 0 to 1000.
      # start_failures: 0
      # # Number of tasks that fail, out of 1000 that end by themselves. Allowed: 0 to 1000.
      # run_failures: 0
      # # Exit code of tasks that fail at random. Allowed: 1 to 255.
      # failure_exit_code: 1

  # Networks that connect tasks across nodes. none: only Docker Engines have them.
  network:
    # Connects this node's tasks to the overlay networks of Docker Engines and of other nodes.
    use: overlay
    # IP address of this machine to which other nodes send the traffic of tasks. Empty: the address
    # that the managers see.
    address: ""
    # Subnet for the outbound traffic of tasks. It is visible only on this node.
    gateway_subnet: 169.254.64.0/18
    # Path of the program swarm-switch. Empty: found automatically.
    helper: ""
    # How often the kernel's entries are compared with the state that the nodes exchange. Allowed:
    # 1s to 1h.
    repair_interval: 10s
    # Test forwarding and the published ports of other nodes, for `swarmctl network check`.
    probe_ports: true
    # Addresses or subnets from which tunnel packets are accepted besides those of the cluster's
    # members, for a node that sends from another address than it announces.
    trusted_sources: []
    # Check at startup whether this machine supports overlay networks. If it does not, log the
    # reason and disable them.
    optional: true
  # network:
    # # Connects tasks by plugins of the Container Network Interface (CNI).
    # use: cni
    # # Folder with the configurations of this node's networks. Changes take effect without a
    # # restart.
    # config_dir: /etc/cni/net.d
    # # Folders to search for the CNI plugins, in this order.
    # plugin_dirs: [/usr/lib/cni, /opt/cni/bin]
    # # Folder that records how tasks are connected. Empty: a folder in the node's state folder.
    # state_dir: ""
    # # Longest time that one call of a CNI plugin may take. Allowed: 1s to 1h.
    # call_limit: 1m

  # APIs for clients.
  control:
    # Serves SwarmKit's control API to swarmctl and other clients.
    - use: controlapi
      # Folder with the sockets of Docker plugins. A secret whose driver is vault gets its value
      # from the plugin at vault.sock.
      docker_plugins: /run/docker/plugins
    # Serves docker and other clients of Docker's HTTP API.
    - use: dockerapi
      # Socket of this node's Docker Engine, as unix:///run/docker.sock. Clients then see its
      # containers, images, networks and volumes too, and can do anything on this machine. auto: the
      # unix socket of the executor docker, if there is one. Empty: none.
      engine: auto
      # Address for clients on other machines, as 0.0.0.0:2376. They need a grant, or a certificate
      # of tls_ca. Empty: only the local socket.
      listen: ""
      # PEM file with the certificate that is presented to clients on other machines. Empty: a
      # certificate from the cluster's CA, which clients with a grant trust.
      tls_certificate: ""
      # PEM file with the key of tls_certificate.
      tls_key: ""
      # PEM file with the CA whose client certificates get full access.
      tls_ca: ""
      # Host names and IP addresses for the cluster's certificate, besides those of this machine.
      tls_names: []
      # Registries without TLS, each as host:port. Loopback addresses need no entry.
      plain_http: []
      # PEM file with CA certificates for registries, trusted in addition to the system's.
      registry_ca: ""
      # Whether containers of tasks that mount /var/run/docker.sock get this API in place of the
      # engine's, and whether tasks can get a viewer's socket. auto means always. One of: auto,
      # always, never.
      task_socket: auto
      # Make /run/docker.sock a link to this API's socket, if that socket is in /run and the machine
      # has no Docker Engine.
      link_docker_sock: true
    # Shows the cluster in a browser.
    - use: webview
      # Address of the web view, such as 127.0.0.1:4246. An address other than loopback needs
      # tls_certificate. auto: 127.0.0.1:4246 if the port is free, and otherwise off. Empty: off.
      listen: auto
      # File with the login token that gives full access. Empty: webview-token in the state folder,
      # which is created at the first start.
      token_file: ""
      # PEM file with the server certificate. Empty: no TLS.
      tls_certificate: ""
      # PEM file with the key of the server certificate.
      tls_key: ""
      # PEM file with a CA certificate. A browser with a client certificate from this CA needs no
      # token.
      tls_ca: ""

  # Components that turn services into running tasks. To add a component to the defaults, write
  # [{use: defaults}, {use: my-component}].
  components:
    # Creates, restarts and updates the tasks of services.
    - use: orchestrator
    # Assigns each task to a node.
    - use: scheduler
      # How a node is chosen. spread: the node with the fewest tasks of the service, then with the
      # fewest tasks. binpack: the node with the largest share reserved. random: any. Plugins can
      # provide others.
      strategy: spread
      # How long to collect changes before tasks are placed. 0: place them once the changes that
      # have already arrived are read. Allowed: 0s to 1s.
      debounce: 0s
    # Assigns addresses and ports to networks, services, tasks and nodes.
    - use: allocator
    # Creates and rotates the keys that encrypt network traffic between nodes.
    - use: keymanager
      # How often the oldest key of each kind is replaced. A node that misses two rotations in a row
      # cannot talk to the others until it receives the current keys. Allowed: 1s to 1000h.
      rotation: 12h
    # Promotes and demotes nodes, and removes them from the group of managers.
    - use: rolemanager
    # Introduces Docker Engines to each other, so that their overlay networks connect.
    - use: gossip
      # How often the engines are asked whether they still know each other. Allowed: 1s to 1h.
      interval: 30s
      # Longest time to connect to port 7946 of an engine. Allowed: 100ms to 1m.
      connect_timeout: 3s
      # Longest time that an engine may take to answer. Allowed: 100ms to 1m.
      timeout: 10s
    # Sends the logs of tasks from agents to clients.
    - use: logbroker
      # Size of the log buffer for one slow client. Agents stop sending to that client while the
      # buffer is full. Allowed: 4KiB to 1GiB.
      buffer: 1MiB
      # How long a request without follow waits for a node that is up but does not listen for
      # requests yet, for example after a change of leader. Allowed: 0s to 1m.
      listener_wait: 2s
    # Creates cluster volumes and attaches them to the nodes of their tasks.
    - use: volumes
      # CSI plugins that create cluster volumes, each with the path of its socket on this manager. A
      # volume names one of them as its driver. List the same ones on all managers, because any of
      # them may lead.
      csi_plugins: {}
      # How long a CSI plugin may take for one call, such as the creation of a volume. The call is
      # then repeated. Allowed: 1s to 1h.
      csi_timeout: 15s
    # Adds Docker Engines to the cluster as nodes, given their addresses.
    - use: engine-pool
      # Addresses of the engines: tcp://host:port or unix:///path. 10.0.0.[1:20]:2376 names twenty.
      engines: []
      # File with more engine addresses, one per line. It is read again when it changes.
      engines_file: ""
      # Name and port, as engines.example.com:2376. Each of the name's addresses is an engine.
      engines_dns: ""
      # PEM file with the CAs that sign the engines' certificates.
      tls_ca: ""
      # PEM file with the client certificate to present to the engines.
      tls_cert: ""
      # PEM file with the key of that certificate.
      tls_key: ""
      # Name in the engines' certificates. Empty: the host in each engine's address.
      tls_name: ""
      # Also connect to engines over TCP without TLS. Whoever can reach such an engine is root on
      # its machine.
      allow_unencrypted_root_access: false
      # Settings of executor-docker for these engines, such as {pull: missing}.
      docker: {}
    # Gives users and CI jobs access to the cluster through grants.
    - use: access
    # Asks HTTP servers about each new or changed service.
    - use: admission-http
    # Records who changed what, and who was refused.
    - use: audit
      # Total size of the audit log. The oldest records of the most active users are deleted first.
      # Allowed: 1MiB to 16GiB.
      max_size: 64MiB
      # Folder of the audit log's files. Empty: the folder audit in the node's state folder.
      folder: ""
    # Backs up and restores the cluster's state and volumes.
    - use: backup
    # Connects clients to the commands, files and ports of tasks.
    - use: task-streams
      # Commands, copies and forwarded connections that the clients of this manager may have open at
      # once. Allowed: 1 to 4096.
      max_streams: 512
      # How long a call waits for the task's node to answer. Allowed: 2s to 10m.
      node_timeout: 15s
    # Collects the CPU and memory usage of tasks and nodes.
    - use: usage
      # Time between two reports of a node. The history keeps 60 values at this interval. Allowed:
      # 200ms to 10m.
      interval: 5s
      # If the figures of more tasks would arrive each second, nodes report less often. Allowed: 1
      # to 10000000.
      tasks_per_second: 10000
      # At most this many services, and as many nodes, get metrics with their names. 0: the metrics
      # contain no names. Allowed: 0 to 10000.
      named_metrics: 0
    # Keeps tasks with the volumes on their nodes, and moves such volumes.
    - use: local-volumes
      # Longest time between two requests for a node's volumes. A node is also asked when its tasks
      # start or end. Allowed: 1s to 24h.
      interval: 5m
    # Posts to webhooks when services, jobs or nodes fail.
    - use: notify
    # Runs the releases of stacks, and keeps them for their history and for rollbacks.
    - use: releases
      # How many releases of each stack are kept. Allowed: 3 to 50.
      keep: 10
    # Runs jobs and restarts services on the schedules in their labels.
    - use: schedules
      # Default time zone of schedules, such as Europe/Berlin.
      zone: UTC
      # A run that begins at most this much after its time counts as on time. A later run counts as
      # missed. Allowed: 10s to 24h.
      on_time: 1m
    # Scales services according to their load.
    - use: autoscaler
      # Address of the Prometheus server, such as http://prometheus:9090. It may contain a user and
      # a password. Empty: services are scaled by CPU and memory only.
      server: ""
      # Where the CPU and memory of tasks come from: the reports of the nodes, or cAdvisor's series
      # in Prometheus. auto: Prometheus if there is a server. One of: auto, nodes, prometheus.
      usage_from: auto
      # How often the load is checked. Allowed: 1s to 24h.
      interval: 15s
      # How long the server may take to answer a query. Allowed: 100ms to 24h.
      timeout: 5s
      # Usage is measured over this time, and older samples are ignored. With Prometheus, at least
      # four times as long as its scrape interval. Allowed: 5s to 24h.
      window: 2m
      # A load that differs from its target by at most this many percent changes nothing. Allowed: 0
      # to 100.
      tolerance: 10
      # Time for new replicas to take over load. Until then there is no further increase. Allowed:
      # 0s to 24h.
      settle: 1m
      # A service is scaled down only if fewer replicas would have been enough for this long. A
      # service's label can override this. Allowed: 0s to 24h.
      cooldown: 5m
      # Extra label matchers for cAdvisor's series, such as cluster="a". Empty: none.
      selector: ""
    # Updates services when their tag points to a new image in the registry.
    - use: image-updates
      # How often each image is checked in its registry. Allowed: 10s to 720h.
      interval: 5m
      # Maximum number of requests per minute to all registries together. With many images, each
      # image is checked less often. Allowed: 1 to 6000.
      questions_per_minute: 60
      # Logins by registry: {"registry.example:5000": "name:password"}. They are used if a service
      # has none, or if the registry refuses the service's.
      logins: {}
      # Registries that are asked first, by registry: {docker.io: "mirror.example,10.0.0.5:5000"}.
      # Their tags must not be older than the registry's.
      mirrors: {}
      # Registries, mirrors and login servers without TLS, each as host:port. Loopback addresses
      # need no entry.
      plain_http: []
      # PEM file with CA certificates that are trusted in addition to the system's.
      tls_ca: ""
    # Rebalances tasks after nodes return or join.
    - use: rebalancer
      # Move only the tasks of services with the label swarm.rebalance=true. An entry that omits
      # this key means false.
      only_labelled: true
      # How many tasks move at the same time. Allowed: 1 to 1000.
      moves: 2
      # Minimum time between the starts of two moves. Allowed: 1s to 24h.
      pause: 10s
      # How long a node must have been ready before it gets tasks, and how old a task must be before
      # it moves. Allowed: 1s to 24h.
      steady: 1m
      # How long a task may take to start on its new node. After that, the move is abandoned.
      # Allowed: 10s to 24h.
      patience: 10m
      # Nodes whose numbers of tasks differ by less than this count as equally loaded. Allowed: 2 to
      # 1000000.
      difference: 2
    # Keeps the images of a node and shares them within the cluster.
    - use: images
      # When to resolve a tag at its registry. always: whenever a service pulls, but use the
      # cluster's image if the registry fails. missing: only if this node has no such image. never:
      # use only images of this node and of other nodes. One of: always, missing, never.
      pull: always
      # For each registry, the mirrors to try first, separated by commas: {docker.io:
      # "mirror.example.com:5000"}.
      mirrors: {}
      # Registries and mirrors without TLS, as host:port. Those on loopback need not be named.
      plain_http: []
      # PEM files with CAs that sign the certificates of registries, in addition to the system's
      # CAs.
      authorities: []
      # For each registry or mirror, a PEM file with the client certificate and its key.
      client_certificates: {}
      # A config.json of Docker's client with this node's own logins and credential helpers. They
      # are used if a service has no login, or if that is refused. Empty: none.
      docker_config: ""
      # Platform of the images to pull, such as linux/arm/v7. Empty: this machine's.
      platform: ""
      # How many blobs are downloaded at once. Allowed: 1 to 32.
      parallel_downloads: 4
      # Longest wait for a registry's answer, or for the next bytes of a download. Allowed: 1s to
      # 1h.
      timeout: 30s
      # Unused images are removed when the disk is fuller than this percentage. 100: never. Allowed:
      # 1 to 100.
      collect_above: 85
      # Disk usage in percent at which the removal of unused images stops. Allowed: 0 to 100.
      collect_down_to: 80
      # As a manager, also pull the images that other nodes have pulled for their tasks, so that the
      # cluster can run them while their registry is unavailable.
      copy_pulled: true
    # Serves the domains of services with HTTPS on every node.
    - use: gateway
      # Path of HAProxy, 2.6 or later.
      haproxy: /usr/sbin/haproxy
      # The user that the proxy runs as. It cannot be root.
      user: haproxy
      # IP addresses on which the proxy listens on ports 80 and 443. Empty: all addresses of this
      # machine.
      addresses: []
    # # Decides which services may have devices, privileges and folders.
    # - use: admission-policy
      # # Rules that permit privileges, each written as "service=vpn-*
      # # allow=privileged,device:/dev/net/tun". A service gets a privilege if any rule permits it.
      # # Empty: services get only what Docker Swarm allows.
      # rules: []
      # # Privileges that need a rule here, although Docker Swarm allows them to every service:
      # # capability, mount, host-network, security-profile, executor, driver.
      # restrict: []
    # # Places tasks by the affinities and constraints of the classic Docker Swarm.
    # - use: placement-classic
