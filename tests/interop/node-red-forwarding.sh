#!/usr/bin/env bash
# Node-RED 5.0.7: a flow that only passes messages on, from "mqtt in" to "mqtt out", changes some of
# them. The id 4821e25 becomes 4.821e+28, and the number of a SIM card loses its last digits.
#
# The help of "mqtt in" promises a string unless the payload is binary, and its default output is
# called "auto-detect (parsed JSON object, string or buffer)". One expects plain text to pass. But
# the node parses all valid JSON, and a number alone is valid JSON. A hexadecimal id is hit only if
# its one letter is an "e" between digits, so a test with a few devices never shows it. The text
# "null" becomes an empty message. The output "a String" leaves all of them as they are.
#
# The server below is a script. Seen with Node.js 20:
#
#   4821a25 -> 4821a25
#   4821e25 -> 4.821e+28
#   8949020000123456789 -> 8949020000123457000
#   21.50 -> 21.5
#   null ->
set -euo pipefail

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --no-audit --no-fund --omit=optional --prefix "$folder" node-red@5.0.7

cat >try.js <<'JS'
const { once } = require("events");
const fs = require("fs");
const http = require("http");
const net = require("net");
const red = require("node-red");

const payloads = ["4821a25", "4821e25", "8949020000123456789", "21.50", "null"];
const CONNACK = Buffer.from("20020000", "hex");

// A broker for one client. It answers SUBSCRIBE with all payloads on the topic "a", and prints what
// the client publishes. All packets are short: their length takes one byte.
function serve(socket) {
  let input = Buffer.alloc(0);
  let received = 0;
  socket.on("data", (data) => {
    input = Buffer.concat([input, data]);
    while (input.length > 1 && input.length >= 2 + input[1]) {
      const type = input[0] >> 4;
      const body = input.subarray(2, 2 + input[1]);
      input = input.subarray(2 + input[1]);
      if (type === 1) {
        socket.write(CONNACK);
      } else if (type === 8) {
        socket.write(Buffer.from([0x90, 3, body[0], body[1], 0])); // SUBACK
        for (const payload of payloads) {
          const start = Buffer.from([0x30, 3 + payload.length, 0, 1, 0x61]); // PUBLISH
          socket.write(Buffer.concat([start, Buffer.from(payload)]));
        }
      } else if (type === 3) {
        console.log(`${payloads[received]} -> ${body.subarray(3)}`.trim());
        received += 1;
        if (received === payloads.length) process.exit(0);
      }
    }
  });
}

async function main() {
  const server = net.createServer(serve);
  await once(server.listen(0, "127.0.0.1"), "listening");
  const broker = {
    id: "broker",
    type: "mqtt-broker",
    broker: "127.0.0.1",
    port: server.address().port,
    autoConnect: true,
    protocolVersion: "4",
    keepalive: "60",
    cleansession: true,
  };
  const node = { z: "tab", broker: "broker", qos: "0" };
  const flow = [
    { id: "tab", type: "tab" },
    broker,
    { ...node, id: "in", type: "mqtt in", topic: "a", datatype: "auto-detect", wires: [["out"]] },
    { ...node, id: "out", type: "mqtt out", topic: "b", wires: [] },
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

setTimeout(() => process.exit(1), 60000);
main();
JS

seen=$(node try.js)
expected='4821a25 -> 4821a25
4821e25 -> 4.821e+28
8949020000123456789 -> 8949020000123457000
21.50 -> 21.5
null ->'
echo "$seen"
if [ "$seen" != "$expected" ]; then
  echo "Node-RED 5.0.7 behaves differently now; expected:" >&2
  echo "$expected" >&2
  exit 1
fi
