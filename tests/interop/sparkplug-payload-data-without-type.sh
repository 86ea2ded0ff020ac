#!/usr/bin/env bash
# sparkplug-payload 1.0.3 (npm, from the Eclipse Tahu project): every metric of a data message
# reads as null when the sender follows the Sparkplug 3.0 specification.
#
# The specification says that only birth messages name the data type of a metric; NDATA and DDATA
# should leave it out. The value is in the message, in a field of its own. One expects the library
# to return it. It returns null, which in Sparkplug means that the sender has no value now, and
# keeps nothing else of it, so an application cannot add the type that it knows from the birth
# message. Client.publish() of pysparkplug 0.6.1 sends such messages unless told otherwise.
#
# Seen with Node.js 20, for the same metric in a birth and in a data message:
#
#   DBIRTH: a = 21 (Int32)
#   DDATA: a = null (undefined)
set -euo pipefail

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --no-audit --no-fund --prefix "$folder" sparkplug-payload@1.0.3

cat >try.js <<'JS'
const sparkplug = require("sparkplug-payload").get("spBv1.0");

// Fields of a payload: 1 timestamp, 2 metric, 3 seq. Fields of a metric: 1 name, 3 timestamp,
// 4 datatype (3 is Int32), 10 int_value.
const messages = {
  DBIRTH: "08 01  12 09  0a 01 61  18 01  20 03  50 15  18 01",
  DDATA: "08 01  12 07  0a 01 61  18 01  50 15  18 02",
};
for (const [kind, hex] of Object.entries(messages)) {
  const payload = sparkplug.decodePayload(Buffer.from(hex.replaceAll(" ", ""), "hex"));
  const { name, value, type } = payload.metrics[0];
  console.log(`${kind}: ${name} = ${value} (${type})`);
}
JS

seen=$(node try.js)
expected='DBIRTH: a = 21 (Int32)
DDATA: a = null (undefined)'
echo "$seen"
if [ "$seen" != "$expected" ]; then
  echo "sparkplug-payload 1.0.3 behaves differently now; expected:" >&2
  echo "$expected" >&2
  exit 1
fi
