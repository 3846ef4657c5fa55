# nginx must start before its upstream is healthy, and also reaches it through the host.
services:
  front:
    image: example/servers:1
    container_name: Dashboard
    command: nginx -c /etc/nginx.conf
    ports: ["8005:80"]
    volumes: ["./nginx.conf:/etc/nginx.conf:ro"]
    extra_hosts: ["host.docker.internal:host-gateway"]
    depends_on: [status]
  status:
    image: example/servers:1
    command: sh -c 'echo "all is well for $$(id -un)" > /tmp/index.html; exec httpd -f -h /tmp'
    user: nobody
    init: true
    ports: ["8015:80"]
    healthcheck: {test: "nc -w 1 Dashboard 80 -e true", interval: 2s, retries: 100}
