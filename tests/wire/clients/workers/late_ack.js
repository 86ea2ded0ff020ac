// MQTT.js loses its connection during the job "second", and ends that work only while it holds the
// job "third" of its next connection. It never acknowledges "third". Argument: the port.
const client = require('mqtt').connect(`mqtt://127.0.0.1:${process.argv[2]}`, { reconnectPeriod: 50 })
client.subscribe('$share/jobs/jobs/#', { qos: 1 })

let late, hasEnded
client.handleMessage = (message, done) => {
  const job = message.payload.toString()
  if (job === 'second' && !late) {
    late = done
    return client.stream.end()
  }
  if (job !== 'third') return done()
  done(new Error('no ack'))
  if (hasEnded) return
  hasEnded = true
  client.once('packetsend', packet => console.log(`late ${packet.cmd}`))
  late()
  client.publish('other', '', { qos: 1 }, () => process.exit(0))  // the broker has read the ack
}
