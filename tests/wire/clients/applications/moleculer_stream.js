// Two nodes of Moleculer with its default settings: QoS 0, and JSON. One streams 5 MiB from memory
// to a service of the other. They share a process, so the receiver reads nothing while the sender
// encodes. Arguments: the port of each.
const { randomBytes } = require('crypto')
const { Readable } = require('stream')
const { ServiceBroker } = require('moleculer')

const pieces = Array.from({ length: 80 }, () => randomBytes(64 * 1024))
const [sender, receiver] = process.argv.slice(2).map((port, number) => new ServiceBroker(
  { nodeID: `node${number}`, transporter: `mqtt://127.0.0.1:${port}`, logLevel: 'warn' }))

async function save ({ stream }) {
  const got = []
  let count = 0
  for await (const piece of stream) {
    got.push(piece)
    console.log(`got ${count += piece.length / pieces[0].length} of ${pieces.length} pieces`)
  }
  return Buffer.concat(got).equals(Buffer.concat(pieces))
}

async function main () {
  receiver.createService({ name: 'files', actions: { save } })
  await receiver.start()
  await sender.start()
  await sender.waitForServices('files')
  const stream = Readable.from(pieces, { objectMode: false })
  const isEqual = await sender.call('files.save', {}, { stream })
  console.log(`result: ${isEqual ? 'equal' : 'different'}`)
}

main()
