services:
  limited:
    image: node-exporter:1
    hostname: box
    domainname: shop.test
    runtime: ${RUNTIME:-runc}
    cpuset: "0"
    cpu_period: 50000
    cpu_quota: 25000
    cpu_shares: 512
    ipc: none
    cgroup: private
    userns_mode: host
    security_opt: ["label=type:container_t"]
    volumes: ["/srv:/project:ro,z"]
    restart: always
  open:
    image: node-exporter:1
    ipc: host
    uts: host
    cgroup: host
    shm_size: 1g
    restart: always
