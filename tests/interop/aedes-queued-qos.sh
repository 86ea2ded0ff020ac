#!/usr/bin/env bash
# Aedes 1.2.0 (Node.js broker): a client that subscribed with QoS 1 gets messages of QoS 2, but
# only those that were published while it was away.
#
# A subscription's QoS is an upper limit, so one expects QoS 1 in both cases. Aedes lowers the QoS
# when it sends a message at once, and queues the message as the publisher sent it. This hits small
# clients that leave out QoS 2 because they never ask for it: umqtt.simple 1.8.0 fails at such a
# message, so it works until the first reconnect that finds one.
#
# Seen with Node.js 20 and MQTT.js 5.17.0:
#
#   published while connected: QoS 1
#   published while away: QoS 2
set -euo pipefail

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --no-audit --no-fund --prefix "$folder" aedes@1.2.0 mqtt@5.17.0

cat >try.js <<'JS'
const { once } = require("events");
const { Aedes } = require("aedes");
const mqtt = require("mqtt");

async function main() {
  const broker = await Aedes.createBroker();
  const server = require("net").createServer(broker.handle);
  await once(server.listen(0, "127.0.0.1"), "listening");
  const url = `mqtt://127.0.0.1:${server.address().port}`;
  const device = { clientId: "device", clean: false };
  const publisher = await mqtt.connectAsync(url);

  let client = await mqtt.connectAsync(url, device);
  await client.subscribeAsync("a", { qos: 1 });
  let message = once(client, "message");
  await publisher.publishAsync("a", "1", { qos: 2 });
  console.log(`published while connected: QoS ${(await message)[2].qos}`);
  await client.endAsync();

  await publisher.publishAsync("a", "2", { qos: 2 });
  client = mqtt.connect(url, device);
  message = once(client, "message");
  console.log(`published while away: QoS ${(await message)[2].qos}`);
  process.exit(0);
}

setTimeout(() => process.exit(1), 60000);
main();
JS

seen=$(node try.js)
expected='published while connected: QoS 1
published while away: QoS 2'
echo "$seen"
if [ "$seen" != "$expected" ]; then
  echo "Aedes 1.2.0 behaves differently now; expected:" >&2
  echo "$expected" >&2
  exit 1
fi
