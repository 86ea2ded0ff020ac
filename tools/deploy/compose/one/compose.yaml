# One node. See docs/guides/containers.md.
#   docker compose up -d
#   docker compose exec skald skald ctl user add alice --roles all
name: skald

services:
  skald:
    image: ${SKALD_IMAGE:-localhost/skald}
    restart: unless-stopped
    environment: {SKALD_SUPERVISED: "1"}
    ports: ["1883:1883"]
    volumes:
      - data:/var/lib/skald
      - backups:/var/backups/skald
      # A folder, because a file that is mounted by itself misses the changes of most editors.
      - ./config:/etc/skald:ro,z
    # The image has the same check, but Podman ignores that one, and `up --wait` would not wait.
    healthcheck:
      test: [CMD, skald, ctl, health]
      interval: 10s
      timeout: 5s
      start_period: 300s
    logging: {driver: json-file, options: {max-size: 10m, max-file: "5"}}
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]

volumes:
  backups:
  data:
