# Three nodes behind HAProxy. See docs/guides/containers.md.
#   docker compose up -d
#   docker compose exec node1 skald ctl user add alice --roles all
name: skald-cluster

x-container: &container
  logging: {driver: json-file, options: {max-size: 10m, max-file: "5"}}
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-skald: &skald
  <<: *container
  image: ${SKALD_IMAGE:-localhost/skald}

x-node: &node
  <<: *skald
  restart: unless-stopped
  stop_grace_period: 35s
  # The image has the same check, but Podman ignores that one, and `up --wait` would not wait.
  healthcheck:
    test: [CMD, skald, ctl, health]
    interval: 10s
    timeout: 5s
    start_period: 300s
  depends_on:
    certificates: {condition: service_completed_successfully}

services:
  # Makes the certificates between the nodes, once.
  certificates:
    <<: *skald
    entrypoint: [sh, -ec]
    command:
      - |
        test -d nodes && exit
        rm -rf new
        skald cert --dir new --env Prod node1 node2 node3 >/dev/null
        rm new/authority.key
        mv new nodes
    volumes: ["certificates:/var/lib/skald"]
    healthcheck: {disable: true}

  node1:
    <<: *node
    environment: {SKALD_NODE__NAME: node1, SKALD_SUPERVISED: "1"}
    volumes: ["data1:/var/lib/skald", "backups:/var/backups/skald",
              "./config:/etc/skald:ro,z", "certificates:/certificates:ro"]
  node2:
    <<: *node
    environment: {SKALD_NODE__NAME: node2, SKALD_SUPERVISED: "1"}
    volumes: ["data2:/var/lib/skald", "backups:/var/backups/skald",
              "./config:/etc/skald:ro,z", "certificates:/certificates:ro"]
  node3:
    <<: *node
    environment: {SKALD_NODE__NAME: node3, SKALD_SUPERVISED: "1"}
    volumes: ["data3:/var/lib/skald", "backups:/var/backups/skald",
              "./config:/etc/skald:ro,z", "certificates:/certificates:ro"]

  haproxy:
    <<: *container
    image: haproxy:lts
    restart: unless-stopped
    ports: ["1883:1883"]
    volumes: ["./haproxy.cfg:/usr/local/etc/haproxy/haproxy.cfg:ro,z"]

volumes:
  backups:
  certificates:
  data1:
  data2:
  data3:
