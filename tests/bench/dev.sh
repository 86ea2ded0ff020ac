# shellcheck shell=bash
# Commands of ./dev: the benchmarks.

#: ./dev bench         measures Skald beside Mosquitto (--quick, --only WORD, --help), or beside an
#:                     earlier build of itself (--against OLD_BINARY)
#: ./dev bench bounds [WORD]  the bounds of time, CPU and memory that the tests only note (--help)
#: ./dev bench tls     the same for TLS: handshakes, idle connections, messages
#: ./dev bench shapes  what fleets really do: devices on all nodes, at random moments (--against
#:                     OLD)
#: ./dev bench cluster what messages and connections cost on one node and on three (--against OLD)
#: ./dev bench peers   three nodes beside three of nats-server and of RabbitMQ, which it installs by
#:                     go and micromamba; --write puts its tables and plot into the documents
#:                     (--help)
#: ./dev bench distance  thin links, far nodes and lost sites, under real TCP (--against OLD,
#:                     --help)
#: ./dev bench drain   a returning client's backlog, near and at 30 ms (--against OLD, --help)
#: ./dev bench queues  workers that die, a long backlog, and the CPU of groups (--help)
#: ./dev bench receipts  10,000 commands to devices that come and go, with kills: are the receipts
#:                     true?
#: ./dev bench streams storing, replaying and searching ten million messages (--help)
#: ./dev bench many    thousands of tenants, queues, streams and readers (--against OLD, --help)
#: ./dev bench rights  ten times the users and rules; the memory of users that have left (--help)
#: ./dev bench large   gigabytes through streams, queues, a session and retained messages
#:                     (--against OLD, --help)
#: ./dev bench delayed delayed messages: their memory, their timeliness, and kills (--help)
#: ./dev bench noisy   five noisy devices among 10,000: the time until `busiest` names them
#: ./dev bench operations  all operations at their greatest sizes: the wait of a bystander (--help)
#: ./dev bench api     publishing by HTTP: 256 clients, and its CPU (--against OLD)
#: ./dev bench fleet   300,000 persistent sessions: memory, a start, one message to all (--help)
#: ./dev bench expired a million expired messages: their disk, and the wait of a bystander (--help)
#: ./dev bench scale   the busiest of three nodes and of nine; growth; edge nodes (--help)
#: ./dev bench ended   300,000 sessions end in bulk: the wait of a bystander (--help)
#: ./dev bench sizing  memory, disk and CPU for each connection, session, route and message
#: ./dev bench storm   10,000 clients that come back at once over TLS
#: ./dev bench logins  10,000 devices of a database come back at once, while it is killed (--help)
#: ./dev bench weather a cluster with slow readers, a slow disk, replacements and overload (--help)
#: ./dev bench instructions OLD_BINARY  instructions for a message, beside an earlier build of
#:                     itself
#: ./dev bench kv [DIR]  commits, splits and idle ranges of the replicated core, on the disk of DIR
cmd_bench() {
  if [ "${1:-}" = kv ]; then
    build_tools tests/bench/kv_bench
    exec build/tests/bench/kv_bench "${@:2}"
  fi
  need @bench
  build_node
  case "${1:-}" in
    bounds) need @test-all; build_tools all ;;
    shapes) build_tools tests/wire/slow_disk.so tests/bench/allocations.so ;;
    weather) build_tools tests/wire/slow_disk.so ;;
    storm | tls) need haproxy openssl ;;
    instructions) need valgrind ;;
    logins) need @test ;;
    distance | drain) need iproute2 ;;
  esac
  exec python3 -m tests.bench "$@"
}

#: ./dev zones [loss|rollout]  six nodes in three zones: the loss of a zone; restarts and rebalance
cmd_zones() {
  cmd_build
  python3 -m tests.bench zones "$@"
}
