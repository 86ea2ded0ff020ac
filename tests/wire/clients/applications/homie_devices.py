"""Thermometers of Homie4 with its default settings, which include an empty client id.
Arguments: the port, and a name for each device."""
import signal
import sys

from homie.device_temperature import Device_Temperature

for name in sys.argv[2:]:
    Device_Temperature(name, name,
                       mqtt_settings={"MQTT_BROKER": "127.0.0.1", "MQTT_PORT": int(sys.argv[1])})
signal.pause()
