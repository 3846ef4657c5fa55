# A photo gallery: three programs that share what they keep.
version: "3.8"
services:
  gallery:
    image: photos/gallery:5
    volumes: &shared ["photos:/photos", "thumbnails:/thumbnails"]
    ports: ["2342:2342"]
    networks: {default: {aliases: [photos]}}
  thumbnails:
    image: photos/thumbnails:5
    volumes: *shared
    deploy: {replicas: 2, resources: {reservations: {cpus: "0.25"}}}
  import:
    image: photos/import:5
    volumes: *shared
    deploy: {replicas: 0}
volumes: {photos: , thumbnails: }
