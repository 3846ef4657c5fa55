# Every swarm module of community.docker. A second run of the play should change nothing.
- hosts: localhost
  connection: local
  gather_facts: false
  module_defaults:
    group/docker: {docker_host: "{{ socket }}", timeout: 120}
  tasks:
    - name: swarm
      community.docker.docker_swarm:
        {state: present, advertise_addr: "{{ address }}", task_history_retention_limit: 3}
    - name: swarm info
      community.docker.docker_swarm_info: {nodes: true, services: true}
      register: swarm
    - name: node
      community.docker.docker_node: {hostname: "{{ swarm.nodes[0].ID }}", labels: {zone: a}}
    - name: node info
      community.docker.docker_node_info: {self: true}
    - name: secret
      community.docker.docker_secret: {name: password, data: hunter2}
    - name: config
      community.docker.docker_config: {name: settings, data: text}
    - name: overlay
      community.docker.docker_network: {name: back, driver: overlay, attachable: true}
    - name: bridge
      community.docker.docker_network: {name: local}
    - name: service
      community.docker.docker_swarm_service:
        name: web
        image: busybox:latest
        command: [sleep, "600"]
        stop_grace_period: 1s
        replicas: 2
        endpoint_mode: dnsrr
        env: {A: "1"}
        secrets: [{secret_name: password}]
        configs: [{config_name: settings}]
        placement: {constraints: [node.labels.zone==a]}
        limits: {memory: 64M}
    - name: service info
      community.docker.docker_swarm_service_info: {name: web}
    - name: container on the overlay
      community.docker.docker_container:
        {name: plain, image: "busybox:latest", command: [sleep, "600"], init: true, networks: [{name: back}]}
    - name: prune
      community.docker.docker_prune: {networks: true, networks_filters: {until: 24h}}
    - name: no container
      community.docker.docker_container: {name: plain, state: absent, force_kill: true}
      tags: [never, remove]
    - name: no service
      community.docker.docker_swarm_service: {name: web, state: absent}
      tags: [never, remove]
    - name: no swarm
      community.docker.docker_swarm: {state: absent, force: true}
      tags: [never, remove]
