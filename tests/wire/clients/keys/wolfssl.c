/* `wolfssl PORT IDENTITY KEY [1.2|1.3]`: sends its input by a pre-shared key, and prints the answer. */
#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <wolfssl/options.h>
/* The options must come first. */
#include <wolfssl/ssl.h>

static char** arguments;

static unsigned give_key(WOLFSSL* tls, const char* hint, char* identity, unsigned identity_room,
                         unsigned char* key, unsigned key_room) {
  snprintf(identity, identity_room, "%s", arguments[2]);
  return snprintf((char*)key, key_room, "%s", arguments[3]);
}

int main(int count, char** words) {
  if (count < 4) return 2;
  arguments = words;
  wolfSSL_Init();
  WOLFSSL_CTX* context =
      wolfSSL_CTX_new(count == 4                     ? wolfSSLv23_client_method()
                      : strcmp(words[4], "1.2") == 0 ? wolfTLSv1_2_client_method()
                                                     : wolfTLSv1_3_client_method());
  wolfSSL_CTX_set_psk_client_callback(context, give_key);
  const struct sockaddr_in to = {AF_INET, htons(atoi(words[1])), {htonl(INADDR_LOOPBACK)}};
  const int fd = socket(AF_INET, SOCK_STREAM, 0);
  if (connect(fd, (const struct sockaddr*)&to, sizeof to)) return 2;
  WOLFSSL* tls = wolfSSL_new(context);
  wolfSSL_set_fd(tls, fd);
  unsigned char bytes[256];
  if (wolfSSL_connect(tls) != WOLFSSL_SUCCESS) return 1;
  wolfSSL_write(tls, bytes, fread(bytes, 1, sizeof bytes, stdin));
  if (wolfSSL_read(tls, bytes, 4) != 4) return 1;
  printf("wolfSSL %s, %s, CONNACK %d\n", wolfSSL_lib_version(), wolfSSL_get_cipher_name(tls),
         bytes[3]);
  return 0;
}
