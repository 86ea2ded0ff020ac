"""device.py SDK PORT ARGUMENT...: a cloud's own SDK logs in, and publishes `{"by": SDK}`.

The arguments are the server's authority, a certificate and its key, and perhaps a user name and a
password; for ThingsBoard, an access token.
"""
import json
import sys
import threading

SDK, PORT = sys.argv[1], int(sys.argv[2])
TOPIC, PAYLOAD = f"$aws/things/{SDK}/state", json.dumps({"by": SDK})


def options_of(authority, certificate, key, *login):
    return {"endpoint": "localhost", "port": PORT, "client_id": SDK, "ca_filepath": authority,
            "cert_filepath": certificate, "pri_key_filepath": key,
            **dict(zip(("username", "password"), login))}


def awsiotsdk3(*arguments):
    from awscrt.mqtt import QoS
    from awsiot.mqtt_connection_builder import mtls_from_path
    link = mtls_from_path(**options_of(*arguments))
    link.connect().result(20)
    link.publish(TOPIC, PAYLOAD, QoS.AT_LEAST_ONCE)[0].result(20)
    link.disconnect().result(20)


def awsiotsdk5(*arguments):
    from awscrt.mqtt5 import PublishPacket, QoS
    from awsiot.mqtt5_client_builder import mtls_from_path
    answered, stopped, failures = threading.Event(), threading.Event(), []
    client = mtls_from_path(
        **options_of(*arguments), on_lifecycle_stopped=lambda _: stopped.set(),
        on_lifecycle_connection_success=lambda _: answered.set(),
        on_lifecycle_connection_failure=lambda why: (failures.append(why), answered.set()))
    client.start()
    if not answered.wait(20) or failures:
        sys.exit("refused")
    client.publish(PublishPacket(topic=TOPIC, payload=PAYLOAD, qos=QoS.AT_LEAST_ONCE)).result(20)
    client.stop()
    stopped.wait(20)


def AWSIoTPythonSDK(authority, certificate, key, *login):
    from AWSIoTPythonSDK.MQTTLib import AWSIoTMQTTClient
    client = AWSIoTMQTTClient(SDK)
    client.configureEndpoint("localhost", PORT)
    client.configureCredentials(authority, key, certificate)
    client.configureOfflinePublishQueueing(0)
    if login:
        client.configureUsernamePassword(*login)
    client.connect()
    client.publish(TOPIC, PAYLOAD, 1)
    client.disconnect()


def thingsboard(token):
    from tb_device_mqtt import TBDeviceMqttClient
    client = TBDeviceMqttClient("127.0.0.1", PORT, username=token)
    client.connect()
    client.send_attributes({"by": SDK}).get()
    client.stop()


globals()[SDK](*sys.argv[3:])
