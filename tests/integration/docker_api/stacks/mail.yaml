# Mail in one container, with many ports.
version: "3.8"
services:
  mail:
    image: mail/server:12
    hostname: mail.example.org
    ports: ["25:25", "143:143", "587:587", "993:993"]
    extra_hosts: ["relay:10.0.0.25"]
    volumes: ["spool:/var/mail", "state:/var/mail-state"]
    healthcheck:
      test: ss --listening --tcp | grep -q smtp
      timeout: 3s
      start_period: 1m
    stop_grace_period: 90s
volumes: {spool: {}, state: {}}
