/* `mbedtls PORT IDENTITY KEY [SUITE]`: sends its input by a pre-shared key, and prints the answer. */
#include <mbedtls/ctr_drbg.h>
#include <mbedtls/entropy.h>
#include <mbedtls/net_sockets.h>
#include <mbedtls/ssl.h>
#include <mbedtls/version.h>
#include <stdio.h>
#include <string.h>

/* Zeros are the initial state of these. */
static mbedtls_ssl_config config;
static mbedtls_ssl_context tls;

int main(int count, char** words) {
  mbedtls_entropy_context entropy;
  mbedtls_ctr_drbg_context random;
  mbedtls_net_context net;
  mbedtls_entropy_init(&entropy);
  mbedtls_ctr_drbg_init(&random);
  mbedtls_net_init(&net);
  if (count < 4 || mbedtls_ctr_drbg_seed(&random, mbedtls_entropy_func, &entropy, NULL, 0) ||
      mbedtls_ssl_config_defaults(&config, MBEDTLS_SSL_IS_CLIENT, MBEDTLS_SSL_TRANSPORT_STREAM,
                                  MBEDTLS_SSL_PRESET_DEFAULT) ||
      mbedtls_ssl_conf_psk(&config, (unsigned char*)words[3], strlen(words[3]),
                           (unsigned char*)words[2], strlen(words[2]))) {
    return 2;
  }
  const int suites[] = {count > 4 ? mbedtls_ssl_get_ciphersuite_id(words[4]) : 0, 0};
  if (count > 4) mbedtls_ssl_conf_ciphersuites(&config, suites);
  mbedtls_ssl_conf_authmode(&config, MBEDTLS_SSL_VERIFY_NONE);
  mbedtls_ssl_conf_rng(&config, mbedtls_ctr_drbg_random, &random);
  if (mbedtls_ssl_setup(&tls, &config) ||
      mbedtls_net_connect(&net, "127.0.0.1", words[1], MBEDTLS_NET_PROTO_TCP)) {
    return 2;
  }
  mbedtls_ssl_set_bio(&tls, &net, mbedtls_net_send, mbedtls_net_recv, NULL);
  unsigned char bytes[256];
  if (mbedtls_ssl_handshake(&tls)) return 1;
  mbedtls_ssl_write(&tls, bytes, fread(bytes, 1, sizeof bytes, stdin));
  if (mbedtls_ssl_read(&tls, bytes, 4) != 4) return 1;
  printf("mbed TLS %s, %s, CONNACK %d\n", MBEDTLS_VERSION_STRING, mbedtls_ssl_get_ciphersuite(&tls),
         bytes[3]);
  return 0;
}
