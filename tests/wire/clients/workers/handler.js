// The work of the JavaScript workers. workers_test.py describes the jobs.
module.exports = async function handle (job) {
  const [kind, , milliseconds] = job.split(' ')
  console.log(`began ${job}`)
  await new Promise(resolve => setTimeout(resolve, Number(milliseconds)))
  if (kind === 'fatal') process.exit(1)
  if (kind === 'bad') throw new Error('a bad job')
  console.log(`done ${job}`)
}
