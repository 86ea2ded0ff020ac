#!/usr/bin/env bash
# ActiveMQ Artemis 2.57.0: a QoS 1 message whose topic has two colons in a row is acknowledged, and
# reaches no subscriber. That is how IPv6 addresses are written. Each backslash arrives as four.
#
# Neither character has a meaning in MQTT. One expects the topics to arrive as they were sent.
# Artemis takes the topic as the name of an address, where two colons separate the address from one
# of its queues. ActiveMQ Classic 6.3.3 passes these topics on unchanged.
#
# Seen with Java 17, at QoS 1, by a subscriber of "#":
#
#   network/fe80:0:0:0:0:0:0:1/up -> network/fe80:0:0:0:0:0:0:1/up
#   network/fe80::1/up ->
#   pc/C:\temp -> pc/C:\\\\temp
set -euo pipefail

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"

cat >pom.xml <<'XML'
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>finding</groupId>
  <artifactId>finding</artifactId>
  <version>1</version>
  <dependencies>
    <dependency>
      <groupId>org.apache.artemis</groupId>
      <artifactId>artemis-mqtt-protocol</artifactId>
      <version>2.57.0</version>
    </dependency>
    <dependency>
      <groupId>org.eclipse.paho</groupId>
      <artifactId>org.eclipse.paho.client.mqttv3</artifactId>
      <version>1.2.5</version>
    </dependency>
  </dependencies>
</project>
XML
mvn --quiet --batch-mode dependency:copy-dependencies -DoutputDirectory=lib

cat >Try.java <<'JAVA'
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.activemq.artemis.core.config.impl.ConfigurationImpl;
import org.apache.activemq.artemis.core.server.embedded.EmbeddedActiveMQ;
import org.eclipse.paho.client.mqttv3.MqttClient;
import org.eclipse.paho.client.mqttv3.persist.MemoryPersistence;

public class Try {
    public static void main(String[] args) throws Exception {
        int port;
        try (ServerSocket free = new ServerSocket(0)) {
            port = free.getLocalPort();
        }
        ConfigurationImpl configuration = new ConfigurationImpl();
        configuration.setPersistenceEnabled(false);
        configuration.setSecurityEnabled(false);
        configuration.addAcceptorConfiguration(
                "mqtt", "tcp://127.0.0.1:" + port + "?protocols=MQTT");
        EmbeddedActiveMQ broker = new EmbeddedActiveMQ();
        broker.setConfiguration(configuration);
        broker.start();

        BlockingQueue<String> received = new LinkedBlockingQueue<>();
        MqttClient client =
                new MqttClient("tcp://127.0.0.1:" + port, "finding", new MemoryPersistence());
        client.connect();
        client.subscribe("#", 1, (topic, message) -> received.add(topic));
        String[] topics = {
            "network/fe80:0:0:0:0:0:0:1/up", "network/fe80::1/up", "pc/C:\\temp"
        };
        for (String sent : topics) {
            client.publish(sent, "x".getBytes(), 1, false); // returns after the PUBACK
            client.publish("end", "x".getBytes(), 1, false);
            List<String> seen = new ArrayList<>();
            String topic = received.poll(30, TimeUnit.SECONDS);
            while (topic != null && !topic.equals("end")) {
                seen.add(topic);
                topic = received.poll(30, TimeUnit.SECONDS);
            }
            System.out.println((sent + " -> " + String.join(" ", seen)).strip());
        }
        System.exit(0);
    }
}
JAVA

seen=$(timeout 600 java -cp 'lib/*' Try.java 2>log) || { cat log >&2; exit 1; }
expected='network/fe80:0:0:0:0:0:0:1/up -> network/fe80:0:0:0:0:0:0:1/up
network/fe80::1/up ->
pc/C:\temp -> pc/C:\\\\temp'
echo "$seen"
if [ "$seen" != "$expected" ]; then
  echo "Artemis 2.57.0 behaves differently now; expected:" >&2
  echo "$expected" >&2
  exit 1
fi
