#!/usr/bin/env bash
# NestJS 12.6.3 (@nestjs/microservices): of a JSON message that has a field named "data", the
# handler gets that field alone. The other fields are lost.
#
# One expects an event handler to get the whole message, as it does for all other JSON. Nest sends
# its own messages as {"pattern": ..., "data": ...}, and takes each message with a field "data" for
# one of its own. Uplinks of the LoRaWAN server ChirpStack have one: the raw bytes, beside the
# decoded values and the name of the device. The other way round, a device that waits for "on" gets
# Nest's envelope. The options `deserializer` of the server and `serializer` of the client help.
#
# Seen with Node.js 20 and Aedes 1.2.0 as the broker, for an uplink without and with "data", and for
# emit("lamp", "on"):
#
#   the handler gets {"device":"roof","object":{"temperature":21.5}}
#   the handler gets "AQI="
#   the lamp gets {"pattern":"lamp","data":"on"}
set -euo pipefail

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --no-audit --no-fund --prefix "$folder" \
  @nestjs/common@12.7.2 @nestjs/core@12.7.0 @nestjs/microservices@12.6.3 \
  reflect-metadata@0.2.2 rxjs@7.8.2 aedes@1.2.0 mqtt@5.17.0

cat >try.js <<'JS'
require("reflect-metadata");
const { once } = require("events");
const net = require("net");
const { Aedes } = require("aedes");
const mqtt = require("mqtt");
const { Controller, Module } = require("@nestjs/common");
const { NestFactory } = require("@nestjs/core");
const nest = require("@nestjs/microservices");
const { lastValueFrom } = require("rxjs");

// The decorators are called as functions, which saves a compiler.
let handled;
class Uplinks {
  handle(message) {
    handled(message);
  }
}
const method = Object.getOwnPropertyDescriptor(Uplinks.prototype, "handle");
nest.EventPattern("uplink")(Uplinks.prototype, "handle", method);
nest.Payload()(Uplinks.prototype, "handle", 0);
Controller()(Uplinks);
class Application {}
Module({ controllers: [Uplinks] })(Application);

async function main() {
  const broker = await Aedes.createBroker();
  const server = net.createServer(broker.handle);
  await once(server.listen(0, "127.0.0.1"), "listening");
  const url = `mqtt://127.0.0.1:${server.address().port}`;
  const transport = { transport: nest.Transport.MQTT, options: { url } };
  const application = await NestFactory.createMicroservice(Application, {
    ...transport,
    logger: false,
  });
  await application.listen();

  const device = await mqtt.connectAsync(url);
  const uplink = { device: "roof", object: { temperature: 21.5 } };
  for (const message of [uplink, { ...uplink, data: "AQI=" }]) {
    const result = new Promise((resolve) => (handled = resolve));
    await device.publishAsync("uplink", JSON.stringify(message));
    console.log(`the handler gets ${JSON.stringify(await result)}`);
  }

  await device.subscribeAsync("lamp");
  const command = once(device, "message");
  const client = nest.ClientProxyFactory.create(transport);
  await lastValueFrom(client.emit("lamp", "on"), { defaultValue: null });
  console.log(`the lamp gets ${(await command)[1]}`);
  process.exit(0);
}

setTimeout(() => process.exit(1), 60000);
main();
JS

seen=$(node try.js)
expected='the handler gets {"device":"roof","object":{"temperature":21.5}}
the handler gets "AQI="
the lamp gets {"pattern":"lamp","data":"on"}'
echo "$seen"
if [ "$seen" != "$expected" ]; then
  echo "NestJS 12.6.3 behaves differently now; expected:" >&2
  echo "$expected" >&2
  exit 1
fi
