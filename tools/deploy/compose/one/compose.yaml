# One node. See docs/guides/containers.md.
#   docker compose up -d
#   docker compose exec skald skald ctl user add alice
name: skald

services:
  skald:
    image: ${SKALD_IMAGE:-localhost/skald}
    restart: unless-stopped
    ports: ["1883:1883"]
    volumes:
      - data:/var/lib/skald
      # A folder, because a file that is mounted by itself misses the changes of most editors.
      - ./config:/etc/skald:ro,z
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]

volumes:
  data:
