"""Encodes each line of sparkplug.py with pysparkplug, and prints it in hexadecimal digits."""
import base64
import datetime
import json
import sys

import pysparkplug


def value_of(kind, value):
    if kind.endswith("Array"):
        return tuple(value_of(kind.removesuffix("Array"), one) for one in value)
    if kind == "DateTime":
        return datetime.datetime.fromtimestamp(value / 1000, datetime.timezone.utc)
    return base64.b64decode(value) if kind in ("Bytes", "File") else value


for message in map(json.loads, sys.stdin):
    metrics = tuple(pysparkplug.Metric(
        message["time"], one["name"] if message["birth"] else None,
        pysparkplug.DataType[one["type"].upper().replace("ARRAY", "_ARRAY")],
        value=value_of(one["type"], one["value"]), alias=one["alias"])
        for one in message["metrics"])
    payload = pysparkplug.NBirth if message["birth"] else pysparkplug.NData
    print(payload(message["time"], message["seq"], metrics).encode().hex())
