/* `paho PORT IDENTITY KEY`: connects by a pre-shared key with Paho C. */
#include <MQTTClient.h>
#include <stdio.h>

static unsigned give_key(const char* hint, char* identity, unsigned identity_room,
                         unsigned char* key, unsigned key_room, void* context) {
  char** words = context;
  snprintf(identity, identity_room, "%s", words[2]);
  return snprintf((char*)key, key_room, "%s", words[3]);
}

int main(int count, char** words) {
  if (count != 4) return 2;
  char url[64];
  snprintf(url, sizeof url, "ssl://127.0.0.1:%s", words[1]);
  MQTTClient client;
  if (MQTTClient_create(&client, url, "c", MQTTCLIENT_PERSISTENCE_NONE, NULL)) return 2;
  MQTTClient_SSLOptions tls = MQTTClient_SSLOptions_initializer;
  tls.ssl_psk_cb = give_key;
  tls.ssl_psk_context = words;
  MQTTClient_connectOptions options = MQTTClient_connectOptions_initializer;
  options.ssl = &tls;
  printf("Paho C %s, CONNACK %d\n", MQTTClient_getVersionInfo()[1].value,
         MQTTClient_connect(client, &options));
  return 0;
}
