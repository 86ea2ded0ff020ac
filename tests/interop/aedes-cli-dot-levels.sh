#!/usr/bin/env bash
# aedes-cli 1.0.2 (the broker Aedes as a program): once it has a file of users, no user can publish
# or subscribe to a topic with a level that begins with a dot, such as "gauge/.5" or "fw/.version".
#
# `adduser` without a pattern gives all rights, and MQTT gives a dot no meaning. So one expects every
# topic to work, as it does without users. But rights are matched like file names, and the default
# pattern "**" skips hidden files. The publisher loses its connection.
#
# Seen with Node.js 20, minimatch 10.2.6 and MQTT.js 5.17.0:
#
#   without users, fw/1.2: subscribed, published
#   without users, fw/.version: subscribed, published
#   with users, fw/1.2: subscribed, published
#   with users, fw/.version: refused, disconnected
set -euo pipefail

folder=$(mktemp -d)
brokers=()
trap '[ ${#brokers[@]} = 0 ] || kill "${brokers[@]}"; rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --no-audit --no-fund --prefix "$folder" \
  aedes-cli@1.0.2 minimatch@10.2.6 mqtt@5.17.0

cat >try.js <<'JS'
const { once } = require("events");
const mqtt = require("mqtt");

async function main([what, port]) {
  for (const topic of ["fw/1.2", "fw/.version"]) {
    const client = await mqtt.connectAsync(`mqtt://127.0.0.1:${port}`, {
      username: "ann", password: "sesame", reconnectPeriod: 0 });
    const subscribed = await client.subscribeAsync(topic).then(() => "subscribed", () => "refused");
    const published = await Promise.race([
      client.publishAsync(topic, "x", { qos: 1 }).then(() => "published", () => "disconnected"),
      once(client, "close").then(() => "disconnected")]);
    console.log(`${what}, ${topic}: ${subscribed}, ${published}`);
    client.end(true);
  }
}
main(process.argv.slice(2));
JS

attempt() {
  port=$(python3 -c 'import socket; print(socket.create_server(("", 0)).getsockname()[1])')
  node_modules/.bin/aedes start --port "$port" "${@:2}" >>log 2>&1 &
  brokers+=($!)
  for _ in $(seq 300); do
    if (exec 3<>"/dev/tcp/127.0.0.1/$port") 2>/dev/null; then break; fi
    sleep 0.2
  done
  timeout 60 node try.js "$1" "$port" >>seen
}

node_modules/.bin/aedes adduser ann sesame --credentials users.json >log
attempt "without users"
attempt "with users" --credentials users.json

expected='without users, fw/1.2: subscribed, published
without users, fw/.version: subscribed, published
with users, fw/1.2: subscribed, published
with users, fw/.version: refused, disconnected'
cat seen
if [ "$(cat seen)" != "$expected" ]; then
  echo "aedes-cli 1.0.2 behaves differently now; expected:" >&2
  echo "$expected" >&2
  exit 1
fi
