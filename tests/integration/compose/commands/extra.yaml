services:
  cache:
    image: registry.test/box:1
    environment: {SERVICE: cache}
