#!/usr/bin/env bash
# mica-mqtt 2.5.10 (Java broker): messages of one client on one topic arrive in another order than
# they were sent. A subscriber can end up with "open" for a door that was opened and closed.
#
# MQTT 3.1.1 (4.6) demands the order of sending for messages with the same QoS on one topic, so one
# expects that the last message is the last value. This broker hands each message to the next free
# thread. Messages that come seconds apart keep their order, so a small test does not show it. With
# an executor of one thread, all of them do.
#
# Seen with Java 17, for the numbers 0 to 4999, published with QoS 1:
#
#   default: 5000 received, in order: false
#   one thread: 5000 received, in order: true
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
      <groupId>org.dromara.mica-mqtt</groupId>
      <artifactId>mica-mqtt-server</artifactId>
      <version>2.5.10</version>
    </dependency>
    <dependency>
      <groupId>com.google.code.gson</groupId>
      <artifactId>gson</artifactId>
      <version>2.11.0</version>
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
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.dromara.mica.mqtt.core.server.MqttServer;
import org.dromara.mica.mqtt.core.server.MqttServerCreator;
import org.eclipse.paho.client.mqttv3.MqttAsyncClient;
import org.eclipse.paho.client.mqttv3.MqttClient;
import org.eclipse.paho.client.mqttv3.MqttConnectOptions;
import org.eclipse.paho.client.mqttv3.persist.MemoryPersistence;

public class Try {
    static final int COUNT = 5000;

    static int freePort() throws Exception {
        try (ServerSocket socket = new ServerSocket(0)) {
            return socket.getLocalPort();
        }
    }

    static void attempt(String name, MqttServerCreator broker) throws Exception {
        int port = freePort();
        broker.enableMqtt(port).start();
        String url = "tcp://127.0.0.1:" + port;

        BlockingQueue<Integer> received = new LinkedBlockingQueue<>();
        MqttClient subscriber = new MqttClient(url, "subscriber", new MemoryPersistence());
        subscriber.connect();
        subscriber.subscribe("a", 1, (topic, message) ->
                received.add(Integer.valueOf(message.toString())));

        MqttAsyncClient publisher = new MqttAsyncClient(url, "publisher", new MemoryPersistence());
        MqttConnectOptions options = new MqttConnectOptions();
        options.setMaxInflight(COUNT);
        publisher.connect(options).waitForCompletion();
        for (int i = 0; i < COUNT; i++) {
            publisher.publish("a", Integer.toString(i).getBytes(), 1, false);
        }

        List<Integer> numbers = new ArrayList<>();
        while (numbers.size() < COUNT) {
            Integer number = received.poll(10, TimeUnit.SECONDS);
            if (number == null) {
                break;
            }
            numbers.add(number);
        }
        boolean inOrder = numbers.equals(IntStream.range(0, COUNT).boxed().toList());
        System.out.printf("%s: %d received, in order: %b%n", name, numbers.size(), inOrder);
    }

    public static void main(String[] args) throws Exception {
        attempt("default", MqttServer.create());
        ExecutorService thread = Executors.newSingleThreadExecutor();
        attempt("one thread", MqttServer.create().mqttExecutor(thread));
        System.exit(0);
    }
}
JAVA

seen=$(timeout 60 java -cp 'lib/*' Try.java 2>log | grep 'in order') ||
  { cat log >&2; exit 1; }
expected='default: 5000 received, in order: false
one thread: 5000 received, in order: true'
echo "$seen"
if [ "$seen" != "$expected" ]; then
  echo "mica-mqtt 2.5.10 behaves differently now; expected:" >&2
  echo "$expected" >&2
  exit 1
fi
