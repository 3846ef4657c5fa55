# An S3 store with its own network addresses.
version: "3.8"
services:
  store:
    image: minio/minio:latest
    entrypoint: ["/usr/bin/minio"]
    command: server /data --console-address ":9001"
    ports: ["9000-9001:9000-9001"]
    networks:
      storage: {aliases: [s3, minio]}
    volumes:
      - {type: volume, source: objects, target: /data, volume: {nocopy: true}}
    secrets:
      - {source: root_password, target: minio, uid: "1000", gid: "1000", mode: 0400}
networks:
  storage:
    driver: overlay
    attachable: true
    driver_opts: {encrypted: "true"}
    ipam: {config: [{subnet: 10.91.0.0/24}]}
volumes:
  objects: {name: all-objects}
secrets:
  root_password: {file: ./password.txt, labels: {owner: storage}}
