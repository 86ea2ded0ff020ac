#!/usr/bin/env bash
# micropython-senml 0.1.1 (Python): of the messages that it writes itself, it reads neither the
# times nor the units.
#
# A SenML message holds several measurements, each with its own time. The library promises to create
# and to parse them, and its records have attributes for both fields. One expects them back. But
# `from_json` fills in the names and the values only. In SenML a missing time means "now", so the
# measurements of an hour are stored as if they had all been made when the message arrived.
#
# Seen with Python 3.11:
#
#   written: 21.5 Cel, time 1700000060
#   message: [{"n": "t", "v": 21.5, "t": 60, "u": "Cel", "bn": "roof", "bt": 1700000000}]
#   read: 21.5 None, time None
set -euo pipefail

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
python3 -m pip --quiet --disable-pip-version-check install --target "$folder/python" \
  micropython-senml==0.1.1
export PYTHONPATH="$folder/python"

cat >"$folder/try.py" <<'PYTHON'
from senml import SenmlPack, SenmlRecord


def show(action, record):
    print(f"{action}: {record.value} {record.unit}, time {record.time}")


record = SenmlRecord("t", value=21.5, unit="Cel", time=1700000060)
pack = SenmlPack("roof")
pack.base_time = 1700000000
pack.add(record)
show("written", record)

message = pack.to_json()
print("message:", message)
SenmlPack("roof", lambda record, device: show("read", record)).from_json(message)
PYTHON

seen=$(python3 "$folder/try.py")
expected='written: 21.5 Cel, time 1700000060
message: [{"n": "t", "v": 21.5, "t": 60, "u": "Cel", "bn": "roof", "bt": 1700000000}]
read: 21.5 None, time None'
echo "$seen"
if [ "$seen" != "$expected" ]; then
  echo "micropython-senml 0.1.1 behaves differently now; expected:" >&2
  echo "$expected" >&2
  exit 1
fi
