# The recipe of gluetun and its peers: the application has no network but that of the VPN's client.
services:
  vpn:
    image: debian:vpn
    container_name: gateway
    cap_add: [NET_ADMIN]
    devices: [/dev/net/tun]
    ports: ["8080:80"]
    extra_hosts: ["outside.test:198.51.100.1"]
    environment: {RELEASE: "${VPN_RELEASE:-1}"}
    restart: unless-stopped
    init: true
    volumes: ["./key:/key:ro"]
    healthcheck: {test: busybox ping -c1 -W1 10.8.0.1, interval: 2s, retries: 30}
    command:
      - sh
      - -ec
      - |
        iptables -P OUTPUT DROP
        iptables -A OUTPUT -o lo -j ACCEPT
        iptables -A OUTPUT -o tun0 -j ACCEPT
        iptables -A OUTPUT -d 10.0.0.0/8 -j ACCEPT
        # Like wg-quick, these commands fail if they find what an earlier run has added.
        ip tuntap add tun0 mode tun
        ip rule add to 192.0.2.0/24 table 51820 priority 101
        echo "# release $$RELEASE" >> /etc/resolv.conf
        exec openvpn --dev tun0 --remote 10.0.0.100 --ifconfig 10.8.0.2 10.8.0.1 --secret /key \
          --cipher AES-256-CBC --redirect-gateway def1
  app:
    image: debian:vpn
    network_mode: service:vpn
    environment: {RELEASE: "${APP_RELEASE:-1}"}
    restart: unless-stopped
    init: true
    command:
      - sh
      - -c
      - |
        cd /tmp; echo "app $$RELEASE" > index.html
        while :; do timeout 1 busybox wget -qO- outside.test:8000/app; sleep 0.1; done > /dev/null 2>&1 &
        exec busybox httpd -f
