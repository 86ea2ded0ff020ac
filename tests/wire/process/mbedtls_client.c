/* Makes a TLS handshake as a device does: `mbedtls_client HOST PORT CA_FILE CERTIFICATE KEY`.
 * It dials 127.0.0.1, expects HOST in the server's certificate, and prints why it refuses that. */
#include <mbedtls/ctr_drbg.h>
#include <mbedtls/entropy.h>
#include <mbedtls/net_sockets.h>
#include <mbedtls/ssl.h>
#include <mbedtls/version.h>
#include <stdio.h>

/* Zeros are the initial state of these. */
static mbedtls_x509_crt trusted, own;
static mbedtls_pk_context key;
static mbedtls_ssl_config config;
static mbedtls_ssl_context tls;

int main(int count, char** words) {
  mbedtls_entropy_context entropy;
  mbedtls_ctr_drbg_context random;
  mbedtls_net_context net;
  mbedtls_entropy_init(&entropy);
  mbedtls_ctr_drbg_init(&random);
  mbedtls_net_init(&net);
  if (count != 6 || mbedtls_ctr_drbg_seed(&random, mbedtls_entropy_func, &entropy, NULL, 0) ||
      mbedtls_x509_crt_parse_file(&trusted, words[3]) ||
      mbedtls_x509_crt_parse_file(&own, words[4]) ||
#if MBEDTLS_VERSION_MAJOR < 3
      mbedtls_pk_parse_keyfile(&key, words[5], NULL) ||
#else
      mbedtls_pk_parse_keyfile(&key, words[5], NULL, mbedtls_ctr_drbg_random, &random) ||
#endif
      mbedtls_ssl_config_defaults(&config, MBEDTLS_SSL_IS_CLIENT, MBEDTLS_SSL_TRANSPORT_STREAM,
                                  MBEDTLS_SSL_PRESET_DEFAULT)) {
    return 2;
  }
  mbedtls_ssl_conf_rng(&config, mbedtls_ctr_drbg_random, &random);
  mbedtls_ssl_conf_ca_chain(&config, &trusted, NULL);
  if (mbedtls_ssl_conf_own_cert(&config, &own, &key) || mbedtls_ssl_setup(&tls, &config) ||
      mbedtls_ssl_set_hostname(&tls, words[1]) ||
      mbedtls_net_connect(&net, "127.0.0.1", words[2], MBEDTLS_NET_PROTO_TCP)) {
    return 2;
  }
  mbedtls_ssl_set_bio(&tls, &net, mbedtls_net_send, mbedtls_net_recv, NULL);
  const int error = mbedtls_ssl_handshake(&tls);
  if (error == 0) return 0;
  char why[512] = "";
  mbedtls_x509_crt_verify_info(why, sizeof why, "", mbedtls_ssl_get_verify_result(&tls));
  printf("error -0x%x: %s", -error, why);
  return 1;
}
