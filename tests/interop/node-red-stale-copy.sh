#!/usr/bin/env bash
# Node-RED 5.0.7: a flow that copies a retained topic, from "mqtt in" to "mqtt out", leaves an old
# value in the copy. New subscribers get the state from when Node-RED connected, not the last one.
#
# One expects the copies of all messages to be retained, or none. "mqtt out" with its "Retain" left
# blank takes the flag from the message that came in. A broker sets the flag only in messages that
# it had stored before the subscription, and clears it in all later ones. So the first value is
# retained, and the later ones do not replace it. Clients that are already subscribed to the copy
# get every change, which hides the fault. With "Retain: true" in "mqtt out" the copy is right.
#
# A door is closed, Node-RED starts, the door is opened. Both messages are retained. Seen with
# Node.js 20 and Aedes 1.2.0 as the broker:
#
#   a subscriber of the copy gets: closed, open
#   a new subscriber of the original gets: open
#   a new subscriber of the copy gets: closed
set -euo pipefail

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --no-audit --no-fund --omit=optional --prefix "$folder" \
  node-red@5.0.7 aedes@1.2.0 mqtt@5.17.0

cat >try.js <<'JS'
const { once } = require("events");
const fs = require("fs");
const http = require("http");
const net = require("net");
const { Aedes } = require("aedes");
const mqtt = require("mqtt");
const red = require("node-red");

async function startNodeRed(port) {
  const broker = {
    id: "broker",
    type: "mqtt-broker",
    broker: "127.0.0.1",
    port,
    autoConnect: true,
    protocolVersion: "4",
    keepalive: "60",
    cleansession: true,
  };
  const node = { z: "tab", broker: "broker" };
  const flow = [
    { id: "tab", type: "tab" },
    broker,
    { ...node, id: "in", type: "mqtt in", topic: "door", qos: "2", wires: [["out"]] },
    { ...node, id: "out", type: "mqtt out", topic: "copy", qos: "", retain: "", wires: [] },
  ];
  fs.writeFileSync("flow.json", JSON.stringify(flow));
  red.init(http.createServer(), {
    userDir: __dirname,
    flowFile: "flow.json",
    httpAdminRoot: false,
    httpNodeRoot: false,
    logging: { console: { level: "off" } },
  });
  await red.start();
}

async function main() {
  const broker = await Aedes.createBroker();
  const server = net.createServer(broker.handle);
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address();
  const url = `mqtt://127.0.0.1:${port}`;

  const door = await mqtt.connectAsync(url);
  const watcher = await mqtt.connectAsync(url);
  await watcher.subscribeAsync("copy");

  await door.publishAsync("door", "closed", { qos: 1, retain: true });
  let copied = once(watcher, "message");
  await startNodeRed(port);
  const seen = [(await copied)[1]];
  copied = once(watcher, "message");
  await door.publishAsync("door", "open", { qos: 1, retain: true });
  seen.push((await copied)[1]);
  console.log(`a subscriber of the copy gets: ${seen.join(", ")}`);

  for (const [name, topic] of [["original", "door"], ["copy", "copy"]]) {
    const client = mqtt.connect(url);
    const message = once(client, "message");
    client.subscribe(topic);
    console.log(`a new subscriber of the ${name} gets: ${(await message)[1]}`);
  }
  process.exit(0);
}

setTimeout(() => process.exit(1), 60000);
main();
JS

seen=$(node try.js)
expected='a subscriber of the copy gets: closed, open
a new subscriber of the original gets: open
a new subscriber of the copy gets: closed'
echo "$seen"
if [ "$seen" != "$expected" ]; then
  echo "Node-RED 5.0.7 behaves differently now; expected:" >&2
  echo "$expected" >&2
  exit 1
fi
