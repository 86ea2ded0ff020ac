#!/usr/bin/env bash
# Mosquitto 2.0.20: adding a `password_file` locks out all users of a plug-in that has version 4 of
# the interface, as mosquitto-go-auth does.
#
# The manual says that a plug-in's checks run after the built-in ones. So one expects that a name
# which the file lacks goes on to the plug-in, as when one adds a file for an operator beside a
# database. Mosquitto refuses that name itself, and never asks the plug-in.
#
# Seen with a plug-in that knows "bob", and a file that knows "alice":
#
#   plug-in alone: bob is admitted; calls of the plug-in: 1
#   with the file: alice is admitted; calls of the plug-in: 0
#   with the file: bob is refused; calls of the plug-in: 0
set -euo pipefail

folder=$(mktemp -d)
brokers=()
trap '[ ${#brokers[@]} = 0 ] || kill "${brokers[@]}"; rm -rf "$folder"' EXIT
cd "$folder"
micromamba create --quiet --yes --prefix "$folder/root" --channel conda-forge mosquitto=2.0.20

cat >plugin.c <<'C'
#include <mosquitto.h>
#include <stdio.h>
#include <string.h>

int mosquitto_auth_plugin_version(void) { return 4; }
int mosquitto_auth_plugin_init() { return MOSQ_ERR_SUCCESS; }
int mosquitto_auth_plugin_cleanup() { return MOSQ_ERR_SUCCESS; }
int mosquitto_auth_security_init() { return MOSQ_ERR_SUCCESS; }
int mosquitto_auth_security_cleanup() { return MOSQ_ERR_SUCCESS; }
int mosquitto_auth_acl_check() { return MOSQ_ERR_SUCCESS; }
int mosquitto_auth_unpwd_check(void* own, void* client, const char* name, const char* password) {
  fputs("the plug-in is asked\n", stderr);
  const int knows = name && password && !strcmp(name, "bob") && !strcmp(password, "sesame");
  return knows ? MOSQ_ERR_SUCCESS : MOSQ_ERR_AUTH;
}
C
cc -shared -fPIC -Iroot/include plugin.c -o plugin.so
root/bin/mosquitto_passwd -c -b passwords alice sesame

# Takes a title, a further line of the configuration, and a user.
attempt() {
  port=$(python3 -c 'import socket; print(socket.create_server(("", 0)).getsockname()[1])')
  printf 'user root\nlistener %s 127.0.0.1\nplugin %s/plugin.so\n%s\n' "$port" "$folder" "$2" \
    >"$port.conf"
  root/sbin/mosquitto -c "$port.conf" 2>"$port.log" &
  brokers+=($!)
  for _ in $(seq 100); do
    if (exec 3<>"/dev/tcp/127.0.0.1/$port") 2>/dev/null; then break; fi
    sleep 0.2
  done
  outcome=admitted
  root/bin/mosquitto_pub -h 127.0.0.1 -p "$port" -u "$3" -P sesame -t a -n 2>/dev/null ||
    outcome=refused
  echo "$1: $3 is $outcome; calls of the plug-in: $(grep -c 'is asked' "$port.log")" >>seen
}

attempt "plug-in alone" "" bob
attempt "with the file" "password_file passwords" alice
attempt "with the file" "password_file passwords" bob

expected='plug-in alone: bob is admitted; calls of the plug-in: 1
with the file: alice is admitted; calls of the plug-in: 0
with the file: bob is refused; calls of the plug-in: 0'
cat seen
if [ "$(cat seen)" != "$expected" ]; then
  echo "Mosquitto 2.0.20 behaves differently now; expected:" >&2
  echo "$expected" >&2
  exit 1
fi
