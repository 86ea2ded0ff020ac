#!/usr/bin/env bash
# Sparkplug B between Python and Node.js: a UInt32 from pysparkplug 0.6.1 is null for
# sparkplug-payload 1.0.3 (npm, from the Eclipse Tahu project), and an Int16 of -1 is 65535. In the
# other direction pysparkplug raises OverflowError for a negative Int8 or Int16.
#
# Both use the same protobuf schema, and name the data type in the message. One expects that to be
# enough. But the schema has one field of 32 bits and one of 64 for all integers. The libraries
# disagree about which of them holds a UInt32, and whether a negative Int16 fills 16 or 32 bits.
# Int32, Int64 and UInt64 pass in both directions.
#
# Seen with Python 3.11 and Node.js 20:
#
#   pysparkplug to sparkplug-payload:
#   UInt32 7 -> null
#   Int16 -1 -> 65535
#   Int32 -1 -> -1
#   sparkplug-payload to pysparkplug:
#   UInt32 7 -> 7
#   Int16 -1 -> OverflowError
#   Int32 -1 -> -1
set -euo pipefail

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
python3 -m venv venv
venv/bin/pip --quiet --disable-pip-version-check install pysparkplug==0.6.1
npm install --silent --no-audit --no-fund --prefix "$folder" sparkplug-payload@1.0.3

# Each program writes birth messages, one a line: data type, value, payload in hex. With the
# argument "read" it reads such lines.
cat >try.py <<'PYTHON'
import sys

from pysparkplug import DataType, DBirth, Metric

if "read" in sys.argv:
    for line in sys.stdin:
        kind, value, payload = line.split()
        try:
            result = DBirth.decode(bytes.fromhex(payload)).metrics[0].value
        except OverflowError:
            result = "OverflowError"
        print(kind, value, "->", result)
else:
    for kind, value in ("UInt32", 7), ("Int16", -1), ("Int32", -1):
        metric = Metric(timestamp=1, name="a", datatype=DataType[kind.upper()], value=value)
        print(kind, value, DBirth(timestamp=1, seq=1, metrics=(metric,)).encode().hex())
PYTHON

cat >try.js <<'JS'
const sparkplug = require("sparkplug-payload").get("spBv1.0");

if (process.argv.includes("read")) {
  for (const line of require("fs").readFileSync(0, "utf8").trim().split("\n")) {
    const [type, value, payload] = line.split(" ");
    const metric = sparkplug.decodePayload(Buffer.from(payload, "hex")).metrics[0];
    console.log(`${type} ${value} -> ${metric.value}`);
  }
} else {
  for (const [type, value] of [["UInt32", 7], ["Int16", -1], ["Int32", -1]]) {
    const metric = { name: "a", timestamp: 1, type, value };
    const payload = sparkplug.encodePayload({ timestamp: 1, seq: 1, metrics: [metric] });
    console.log(`${type} ${value} ${Buffer.from(payload).toString("hex")}`);
  }
}
JS

seen=$(
  echo "pysparkplug to sparkplug-payload:"
  venv/bin/python try.py | node try.js read
  echo "sparkplug-payload to pysparkplug:"
  node try.js | venv/bin/python try.py read
)
expected='pysparkplug to sparkplug-payload:
UInt32 7 -> null
Int16 -1 -> 65535
Int32 -1 -> -1
sparkplug-payload to pysparkplug:
UInt32 7 -> 7
Int16 -1 -> OverflowError
Int32 -1 -> -1'
echo "$seen"
if [ "$seen" != "$expected" ]; then
  echo "pysparkplug 0.6.1 or sparkplug-payload 1.0.3 behaves differently now; expected:" >&2
  echo "$expected" >&2
  exit 1
fi
