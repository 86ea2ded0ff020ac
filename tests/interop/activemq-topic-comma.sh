#!/usr/bin/env bash
# ActiveMQ Classic 6.3.3: a publish to a topic with a comma arrives as two messages, on two other
# topics. From a question mark on, the topic is cut off. The publisher gets its PUBACK either way.
#
# Both characters are ordinary in MQTT, and common in topics made of coordinates, names of
# directories (LDAP) or nodes (OPC UA). One expects the topic to arrive as it was sent. ActiveMQ
# reads it as the name of a JMS destination, where a comma lists several destinations and a
# question mark starts options. ActiveMQ Artemis 2.57.0 does not.
#
# Seen with Java 17, at QoS 1, by a subscriber of "#":
#
#   position/52.5,13.4 -> 13.4 position/52.5
#   door/open? -> door/open
#   door/open -> door/open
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
      <groupId>org.apache.activemq</groupId>
      <artifactId>activemq-mqtt</artifactId>
      <version>6.3.3</version>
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
import java.util.TreeSet;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.activemq.broker.BrokerService;
import org.eclipse.paho.client.mqttv3.MqttClient;
import org.eclipse.paho.client.mqttv3.persist.MemoryPersistence;

public class Try {
    public static void main(String[] args) throws Exception {
        BrokerService broker = new BrokerService();
        broker.setPersistent(false);
        broker.setUseJmx(false);
        broker.setAdvisorySupport(false);
        int port = broker.addConnector("mqtt://127.0.0.1:0").getConnectUri().getPort();
        broker.start();

        BlockingQueue<String> received = new LinkedBlockingQueue<>();
        MqttClient client =
                new MqttClient("tcp://127.0.0.1:" + port, "finding", new MemoryPersistence());
        client.connect();
        client.subscribe("#", 1, (topic, message) -> received.add(topic));
        for (String sent : new String[] {"position/52.5,13.4", "door/open?", "door/open"}) {
            client.publish(sent, "x".getBytes(), 1, false);
            client.publish("end", "x".getBytes(), 1, false);
            TreeSet<String> topics = new TreeSet<>();
            String topic = received.poll(30, TimeUnit.SECONDS);
            while (topic != null && !topic.equals("end")) {
                topics.add(topic);
                topic = received.poll(30, TimeUnit.SECONDS);
            }
            System.out.println(sent + " -> " + String.join(" ", topics));
        }
        System.exit(0);
    }
}
JAVA

seen=$(timeout 600 java -cp 'lib/*' Try.java 2>log) || { cat log >&2; exit 1; }
expected='position/52.5,13.4 -> 13.4 position/52.5
door/open? -> door/open
door/open -> door/open'
echo "$seen"
if [ "$seen" != "$expected" ]; then
  echo "ActiveMQ 6.3.3 behaves differently now; expected:" >&2
  echo "$expected" >&2
  exit 1
fi
