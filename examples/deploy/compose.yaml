# Two cocache instances that share one Valkey.
name: cocache

x-cocache: &cocache
  build:
    context: ../..
    dockerfile: examples/deploy/Dockerfile
  environment:
    REDIS_ADDRESS: valkey:6379
    APP_TOKEN_SHA256: ${APP_TOKEN_SHA256:?set it in .env to a digest from cocache-run token new}
    MONITORING_TOKEN_SHA256: ${MONITORING_TOKEN_SHA256:?set it in .env to a digest from cocache-run token new}
  volumes:
    - ./config.yaml:/etc/cocache/config.yaml:ro
  read_only: true
  tmpfs:
    - /tmp # sockets of process plug-ins
    - /home/nonroot:uid=65532,mode=0700 # compiled Wasm modules
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  mem_limit: 1g
  stop_grace_period: 45s
  restart: unless-stopped
  depends_on:
    valkey: { condition: service_healthy }

services:
  cocache-1:
    <<: *cocache
    ports: ["127.0.0.1:8081:8080", "127.0.0.1:9091:9090"]

  cocache-2:
    <<: *cocache
    ports: ["127.0.0.1:8082:8080", "127.0.0.1:9092:9090"]

  valkey:
    image: valkey/valkey:8
    # It evicts nothing, and refuses writes when it is full. Stores, deployments and tenants also need persistence.
    command: [valkey-server, --save, "", --maxmemory, 256mb, --maxmemory-policy, noeviction]
    restart: unless-stopped
    healthcheck:
      test: [CMD, valkey-cli, ping]
      interval: 5s
