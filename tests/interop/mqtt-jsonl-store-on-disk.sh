#!/usr/bin/env bash
# mqtt-jsonl-store 0.2.1 (npm): a message that MQTT.js has handed to this store on disk is lost if
# the program is killed within the next minute. The store reports it as stored at once.
#
# MQTT.js keeps unacknowledged messages in a store, and waits for its callback before it sends one.
# Its default store loses them with the process, so the reason to choose one on disk is to have them
# after a crash or a power cut. One expects the message to be in the file when the callback comes.
# This store writes once every 60 seconds, and when it is closed. The shortest time that it accepts
# is one second: `throttleFS: { intervalMs: 1000 }`. Version 0.3.1 does the same.
#
# Seen with Node.js 20:
#
#   stored, then closed: 1 message in the store
#   stored, killed 5 seconds later: 0 messages in the store
set -euo pipefail

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --no-audit --no-fund --prefix "$folder" mqtt-jsonl-store@0.2.1

cat >try.js <<'JS'
const { Manager } = require("mqtt-jsonl-store");

const [path, action] = process.argv.slice(2);
const packet = { cmd: "publish", topic: "a", payload: "x", qos: 1, messageId: 1 };

async function main() {
  const manager = new Manager(path);
  await manager.open();
  if (action === "count") {
    const packets = await manager.outgoing.createStream().toArray();
    console.log(packets.length);
  } else {
    await new Promise((stored) => manager.outgoing.put(packet, stored));
  }
  if (action === "kill") {
    setTimeout(() => process.kill(process.pid, "SIGKILL"), 5000);
  } else {
    await manager.close();
  }
}

main();
JS

mkdir closed killed
node try.js closed close
{ node try.js killed kill || [ $? = 137 ]; } 2>/dev/null
seen="stored, then closed: $(node try.js closed count) message in the store
stored, killed 5 seconds later: $(node try.js killed count) messages in the store"
expected='stored, then closed: 1 message in the store
stored, killed 5 seconds later: 0 messages in the store'
echo "$seen"
if [ "$seen" != "$expected" ]; then
  echo "mqtt-jsonl-store 0.2.1 behaves differently now; expected:" >&2
  echo "$expected" >&2
  exit 1
fi
