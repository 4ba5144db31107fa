# Two cocache instances that share one Valkey, with the configuration of the Helm chart.
name: cocache

x-cocache: &cocache
  build:
    context: ../..
    dockerfile: examples/deploy/Dockerfile
  environment:
    REDIS_ADDRESS: valkey:6379
    REDIS_PASSWORD: &password ${REDIS_PASSWORD:?set it in .env to the output of openssl rand -hex 32}
    DEPLOY_KEY: ${DEPLOY_KEY:?set it in .env to the output of openssl rand -hex 32}
    OPERATOR_TOKEN_SHA256: ${OPERATOR_TOKEN_SHA256:?set it in .env to a digest from cocache-run token new}
    MONITORING_TOKEN_SHA256: ${MONITORING_TOKEN_SHA256:?set it in .env to a digest from cocache-run token new}
    STATE_DIRECTORY: /home/nonroot/state
  read_only: true
  tmpfs: [/tmp] # sockets of process plug-ins; uploads that are being compiled
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  cpus: 2
  mem_limit: 2g
  stop_grace_period: 45s
  restart: unless-stopped
  depends_on:
    valkey: { condition: service_healthy }

# The image's home directory belongs to its user, and so does a volume there.
# The volume keeps deploy.dir, the compiled Wasm modules and the large responses of routes.
services:
  cocache-1:
    <<: *cocache
    ports: ["127.0.0.1:8081:8080", "127.0.0.1:6381:6380", "127.0.0.1:8001:8000", "127.0.0.1:9091:9090"]
    volumes: ["./chart/config.yaml:/etc/cocache/config.yaml:ro", "cocache-1:/home/nonroot"]

  cocache-2:
    <<: *cocache
    ports: ["127.0.0.1:8082:8080", "127.0.0.1:6382:6380", "127.0.0.1:8002:8000", "127.0.0.1:9092:9090"]
    volumes: ["./chart/config.yaml:/etc/cocache/config.yaml:ro", "cocache-2:/home/nonroot"]

  valkey:
    image: valkey/valkey:9
    command: [valkey-server, /etc/valkey/valkey.conf, --dir, /data, --requirepass, *password]
    environment: { REDISCLI_AUTH: *password }
    volumes: ["./valkey.conf:/etc/valkey/valkey.conf:ro", "valkey:/data"]
    mem_limit: 2g
    restart: unless-stopped
    healthcheck:
      test: [CMD-SHELL, valkey-cli ping | grep -q PONG]
      interval: 5s

volumes:
  cocache-1:
  cocache-2:
  valkey:
