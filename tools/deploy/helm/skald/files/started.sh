# DNS caches keep the old addresses of pods for a while, so two pods that have restarted one after
# the other may reach each other only by way of a third. A rollout must not stop that one yet.
# After a minute the caches have expired, and the other probes take over in any case.
has() { curl -s -m 3 --noproxy '*' http://127.0.0.1:9883/metrics | awk "$1 {n++} END {exit !n}"; }
has '/^skald_uptime_seconds/ && $NF >= 60' && exit
has '/^skald_ready[{ ]/ && $NF == 1' && sleep 2 && ! has '/^skald_peer_by_relay/ && $NF == 1'
