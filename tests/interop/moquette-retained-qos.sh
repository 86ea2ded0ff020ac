#!/usr/bin/env bash
# Moquette 0.17 (Java broker): a retained message with QoS 0 deletes the retained value, instead of
# replacing it.
#
# One expects a new subscriber to get the last value, with whichever QoS it was published. MQTT
# 3.1.1 (3.3.1.3) makes a server discard the old value, and says that it should store the new one.
# Moquette does the first half. QoS 0 is the default of mosquitto_pub and of most libraries. Its
# retained messages also arrive without the retain flag, so that a client takes them for new ones.
#
# Seen with Java 17, for a door that is closed with QoS 1, and opened:
#
#   opened with QoS 1: a new subscriber gets open, retain flag false
#   opened with QoS 0: a new subscriber gets nothing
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
      <groupId>io.moquette</groupId>
      <artifactId>moquette-broker</artifactId>
      <version>0.17</version>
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
import io.moquette.broker.Server;
import io.moquette.broker.config.MemoryConfig;
import java.util.Properties;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.eclipse.paho.client.mqttv3.MqttClient;
import org.eclipse.paho.client.mqttv3.persist.MemoryPersistence;

public class Try {
    static String url;

    static MqttClient connect(String name) throws Exception {
        MqttClient client = new MqttClient(url, name, new MemoryPersistence());
        client.connect();
        return client;
    }

    public static void main(String[] args) throws Exception {
        Properties settings = new Properties();
        settings.setProperty("host", "127.0.0.1");
        settings.setProperty("port", "0");
        settings.setProperty("persistence_enabled", "false");
        settings.setProperty("telemetry_enabled", "false");
        Server broker = new Server();
        broker.startServer(new MemoryConfig(settings));
        while (broker.getPort() == 0) {
            Thread.sleep(10);
        }
        url = "tcp://127.0.0.1:" + broker.getPort();

        MqttClient door = connect("door");
        for (int qos = 1; qos >= 0; qos--) {
            door.publish("door", "closed".getBytes(), 1, true);
            door.publish("door", "open".getBytes(), qos, true);
            door.publish("end", "".getBytes(), 1, false); // the broker has read all of the above

            BlockingQueue<String> received = new LinkedBlockingQueue<>();
            MqttClient subscriber = connect("subscriber " + qos);
            subscriber.subscribe("door", 1, (topic, message) ->
                    received.add(message + ", retain flag " + message.isRetained()));
            String first = received.poll(3, TimeUnit.SECONDS);
            System.out.printf("opened with QoS %d: a new subscriber gets %s%n",
                    qos, first == null ? "nothing" : first);
            subscriber.disconnect();
        }
        System.exit(0);
    }
}
JAVA

seen=$(timeout 60 java -cp 'lib/*' Try.java 2>log) || { cat log >&2; exit 1; }
expected='opened with QoS 1: a new subscriber gets open, retain flag false
opened with QoS 0: a new subscriber gets nothing'
echo "$seen"
if [ "$seen" != "$expected" ]; then
  echo "Moquette 0.17 behaves differently now; expected:" >&2
  echo "$expected" >&2
  exit 1
fi
