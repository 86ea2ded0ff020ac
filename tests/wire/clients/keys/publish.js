// `node publish.js PORT IDENTITY KEY`: publishes by a pre-shared key with MQTT.js.
const [port, identity, key] = process.argv.slice(2);
const client = require('mqtt').connect(`mqtts://127.0.0.1:${port}`, {
  reconnectPeriod: 0,
  pskCallback: () => ({ identity, psk: Buffer.from(key) }),
});
client.on('error', (error) => { throw error; });
client.on('connect', () => {
  console.log(`MQTT.js ${require('mqtt/package.json').version}, ${client.stream.getProtocol()}`);
  client.publish('t', 'hello', { qos: 1 }, () => client.end());
});
