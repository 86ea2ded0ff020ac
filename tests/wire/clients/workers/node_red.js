// Node-RED as a worker, without its editor: `mqtt in`, and a function that does one job at a time.
// Arguments: port, keep-alive. Its files go to the current folder. With a filter and the settings
// of a session as further arguments, it only prints what it gets.
const RED = require('node-red')

const [port, keepalive, filter, session = '{}'] = process.argv.slice(2)
const work = `
  const before = context.get('jobs') || Promise.resolve()
  const job = before.then(() => global.get('handle')(msg.payload))
  context.set('jobs', job.catch(() => {}))
  await job`
require('fs').writeFileSync('flows.json', JSON.stringify([
  { id: 'flow', type: 'tab' },
  { id: 'skald', type: 'mqtt-broker', broker: '127.0.0.1', port, keepalive, protocolVersion: '5',
    cleansession: true, ...JSON.parse(session) },
  { id: 'in', z: 'flow', type: 'mqtt in', broker: 'skald', topic: filter ?? '$share/jobs/jobs/#',
    qos: '1', datatype: 'utf8', wires: [['work']] },
  { id: 'work', z: 'flow', type: 'function', func: work, wires: [] }
]))
RED.init({
  userDir: process.cwd(),
  flowFile: 'flows.json',
  credentialSecret: false,
  httpAdminRoot: false,
  httpNodeRoot: false,
  telemetry: { enabled: false },
  functionGlobalContext: {
    handle: filter ? async (text) => console.log('got', text) : require('./handler.js')
  }
})
RED.start()
