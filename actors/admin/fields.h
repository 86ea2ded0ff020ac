// The fields of questions and answers, each named once: codec.cc reads, writes and prints them by
// this list.
//
// New fields go to the end of a struct, together with a new kVersion (codec.cc).
#pragma once

#include "actors/admin/answers.h"

namespace skald::admin {

template <class Visitor>
void fields(Visitor& visit, ClientName& it) {
  visit("tenant", it.tenant);
  visit("id", it.id);
}

template <class Visitor>
void fields(Visitor&, Look&) {}

template <class Visitor>
void fields(Visitor& visit, ListClients& it) {
  visit("tenant", it.tenant);
  visit("prefix", it.prefix);
  visit("address", it.address);
  visit("after", it.after);
  visit("limit", it.limit);
}

template <class Visitor>
void fields(Visitor& visit, ShowClient& it) {
  visit("name", it.name);
  visit("after", it.after);
  visit("limit", it.limit);
}

template <class Visitor>
void fields(Visitor& visit, ShowQueue& it) {
  visit("name", it.name);
  visit("after", it.after);
  visit("limit", it.limit);
}

template <class Visitor>
void fields(Visitor& visit, ShowRoute& it) {
  visit("tenant", it.tenant);
  visit("topic", it.topic);
  visit("limit", it.limit);
}

template <class Visitor>
void fields(Visitor& visit, ListRetained& it) {
  visit("tenant", it.tenant);
  visit("filter", it.filter);
  visit("after", it.after);
  visit("limit", it.limit);
}

template <class Visitor>
void fields(Visitor& visit, ListActors& it) {
  visit("node", it.node);
}

template <class Visitor>
void fields(Visitor&, ListBalancers&) {}

template <class Visitor>
void fields(Visitor& visit, ListWaits& it) {
  visit("limit", it.limit);
}

template <class Visitor>
void fields(Visitor&, ListFigures&) {}

template <class Visitor>
void fields(Visitor& visit, FollowTopic& it) {
  visit("tenant", it.tenant);
  visit("filter", it.filter);
}

template <class Visitor>
void fields(Visitor& visit, ReadTrace& it) {
  visit("name", it.name);
  visit("filter", it.filter);
  visit("after", it.after);
}

template <class Visitor>
void fields(Visitor& visit, RemoveNode& it) {
  visit("node", it.node);
}

template <class Visitor>
void fields(Visitor& visit, DrainNode& it) {
  visit("node", it.node);
  visit("on", it.on);
  visit("rate", it.rate);
}

template <class Visitor>
void fields(Visitor& visit, ListLimits& it) {
  visit("tenant", it.tenant);
}

template <class Visitor>
void fields(Visitor& visit, SetLimit& it) {
  visit("tenant", it.tenant);
  visit("name", it.name);
  visit("value", it.value);
}

template <class Visitor>
void fields(Visitor& visit, SwitchBalancer& it) {
  visit("balancer", it.balancer);
  visit("on", it.on);
}

template <class Visitor>
void fields(Visitor& visit, TuneBalancer& it) {
  visit("balancer", it.balancer);
  visit("setting", it.setting);
  visit("value", it.value);
}

template <class Visitor>
void fields(Visitor& visit, SetFailPoints& it) {
  visit("points", it.points);
}

template <class Visitor>
void fields(Visitor& visit, TransferLeader& it) {
  visit("store", it.store);
  visit("range", it.range);
  visit("conf_ver", it.conf_ver);
  visit("boundary_ver", it.boundary_ver);
  visit("node", it.node);
}

template <class Visitor>
void fields(Visitor& visit, SplitRange& it) {
  visit("store", it.store);
  visit("range", it.range);
  visit("conf_ver", it.conf_ver);
  visit("boundary_ver", it.boundary_ver);
}

template <class Visitor>
void fields(Visitor& visit, RecoverRange& it) {
  visit("store", it.store);
  visit("range", it.range);
  visit("node", it.node);
}

template <class Visitor>
void fields(Visitor& visit, SkipEntry& it) {
  visit("store", it.store);
  visit("range", it.range);
  visit("entry", it.entry);
}

template <class Visitor>
void fields(Visitor& visit, Disconnect& it) {
  visit("name", it.name);
}

template <class Visitor>
void fields(Visitor& visit, EndSession& it) {
  visit("name", it.name);
}

template <class Visitor>
void fields(Visitor& visit, Publish& it) {
  visit("tenant", it.tenant);
  visit("topic", it.topic);
  visit("payload", it.payload);
  visit("qos", it.qos);
  visit("retain", it.retain);
}

template <class Visitor>
void fields(Visitor& visit, SetLogLevel& it) {
  visit("level", it.level);
}

template <class Visitor>
void fields(Visitor&, OpenConsole&) {}

template <class Visitor>
void fields(Visitor& visit, OpenClient& it) {
  visit("tenant", it.tenant);
}

template <class Visitor>
void fields(Visitor& visit, CopyRange& it) {
  visit("node", it.node);
  visit("store", it.store);
  visit("range", it.range);
  visit("copy", it.copy);
  visit("from", it.from);
  visit("max_bytes", it.max_bytes);
  visit("closes", it.closes);
}

template <class Visitor>
void fields(Visitor&, ListCopies&) {}

template <class Visitor>
void fields(Visitor& visit, CopySeen& it) {
  visit("node", it.node);
  visit("store", it.store);
  visit("range", it.range);
  visit("led", it.led);
  visit("conf_ver", it.conf_ver);
  visit("term", it.term);
  visit("last", it.last);
}

template <class Visitor>
void fields(Visitor& visit, Copies& it) {
  visit("scope", it.scope);
  visit("copies", it.copies);
}

template <class Visitor>
void fields(Visitor& visit, RangeCopy& it) {
  visit("open", it.open);
  visit("stamp_us", it.stamp_us);
  visit("level", it.level);
  visit("start", it.start);
  visit("bounded", it.bounded);
  visit("end", it.end);
  visit("records", it.records);
  visit("next", it.next);
}

template <class Visitor>
void fields(Visitor& visit, LimitSeen& it) {
  visit("tenant", it.tenant);
  visit("name", it.name);
  visit("value", it.value);
  visit("configured", it.configured);
  visit("changed", it.changed);
  visit("counted", it.counted);
  visit("used", it.used);
}

template <class Visitor>
void fields(Visitor& visit, Limits& it) {
  visit("asked", it.asked);
  visit("limits", it.limits);
  visit("more", it.more);
}

template <class Visitor>
void fields(Visitor& visit, Scope& it) {
  visit("asked", it.asked);
  visit("silent", it.silent);
}

template <class Visitor>
void fields(Visitor& visit, NodeSeen& it) {
  visit("id", it.id);
  visit("name", it.name);
  visit("address", it.address);
  visit("connected", it.connected);
  visit("silent_ms", it.silent_ms);
  visit("life", it.life);
  visit("leaves", it.leaves);
  visit("drains", it.drains);
}

template <class Visitor>
void fields(Visitor& visit, RangeSeen& it) {
  visit("store", it.store);
  visit("id", it.id);
  visit("conf_ver", it.conf_ver);
  visit("boundary_ver", it.boundary_ver);
  visit("leader", it.leader);
  visit("voters", it.voters);
  visit("learners", it.learners);
  visit("changing", it.changing);
  visit("here", it.here);
  visit("applied", it.applied);
  visit("last", it.last);
  visit("bytes", it.bytes);
  visit("halted", it.halted);
  visit("start", it.start);
}

template <class Visitor>
void fields(Visitor& visit, Picture& it) {
  visit("self", it.self);
  visit("version", it.version);
  visit("uptime_s", it.uptime_s);
  visit("cluster", it.cluster);
  visit("waits", it.waits);
  visit("nodes", it.nodes);
  visit("ranges", it.ranges);
  visit("balancers_off", it.balancers_off);
  visit("bridge_troubles", it.bridge_troubles);
}

template <class Visitor>
void fields(Visitor& visit, ClientSeen& it) {
  visit("name", it.name);
  visit("user", it.user);
  visit("connected", it.connected);
  visit("node", it.node);
  visit("address", it.address);
  visit("version", it.version);
  visit("keep_alive_s", it.keep_alive_s);
  visit("silent_ms", it.silent_ms);
  visit("unsent_bytes", it.unsent_bytes);
  visit("in_flight", it.in_flight);
  visit("state", it.state);
  visit("persistent", it.persistent);
  visit("expires_s", it.expires_s);
  visit("subscriptions", it.subscriptions);
  visit("queued", it.queued);
  visit("queued_bytes", it.queued_bytes);
}

template <class Visitor>
void fields(Visitor& visit, Clients& it) {
  visit("scope", it.scope);
  visit("clients", it.clients);
  visit("more", it.more);
}

template <class Visitor>
void fields(Visitor& visit, SubscriptionSeen& it) {
  visit("filter", it.filter);
  visit("qos", it.qos);
  visit("id", it.id);
  visit("no_local", it.no_local);
  visit("retain_as_published", it.retain_as_published);
}

template <class Visitor>
void fields(Visitor& visit, ClientDetail& it) {
  visit("scope", it.scope);
  visit("client", it.client);
  visit("subscriptions", it.subscriptions);
  visit("more", it.more);
}

template <class Visitor>
void fields(Visitor& visit, QueuedMessage& it) {
  visit("seq", it.seq);
  visit("topic", it.topic);
  visit("qos", it.qos);
  visit("bytes", it.bytes);
  visit("payload", it.payload);
  visit("received_ms", it.received_ms);
  visit("expires_ms", it.expires_ms);
}

template <class Visitor>
void fields(Visitor& visit, Queue& it) {
  visit("scope", it.scope);
  visit("found", it.found);
  visit("messages", it.messages);
  visit("more", it.more);
}

template <class Visitor>
void fields(Visitor& visit, ReceiverSeen& it) {
  visit("client", it.client);
  visit("filter", it.filter);
  visit("group", it.group);
  visit("way", it.way);
  visit("node", it.node);
  visit("qos", it.qos);
  visit("no_local", it.no_local);
}

template <class Visitor>
void fields(Visitor& visit, Route& it) {
  visit("scope", it.scope);
  visit("receivers", it.receivers);
  visit("more", it.more);
}

template <class Visitor>
void fields(Visitor& visit, RetainedMessage& it) {
  visit("tenant", it.tenant);
  visit("topic", it.topic);
  visit("qos", it.qos);
  visit("bytes", it.bytes);
  visit("payload", it.payload);
  visit("received_ms", it.received_ms);
  visit("expires_ms", it.expires_ms);
}

template <class Visitor>
void fields(Visitor& visit, Retained& it) {
  visit("asked", it.asked);
  visit("messages", it.messages);
  visit("more", it.more);
}

template <class Visitor>
void fields(Visitor& visit, ActorSeen& it) {
  visit("node", it.node);
  visit("kind", it.kind);
  visit("thread", it.thread);
  visit("waiting", it.waiting);
  visit("handled", it.handled);
  visit("state", it.state);
}

template <class Visitor>
void fields(Visitor& visit, Actors& it) {
  visit("scope", it.scope);
  visit("actors", it.actors);
}

template <class Visitor>
void fields(Visitor& visit, BalancerSeen& it) {
  visit("name", it.name);
  visit("node", it.node);
  visit("on", it.on);
  visit("decided_ms", it.decided_ms);
  visit("decision", it.decision);
  visit("outcome", it.outcome);
}

template <class Visitor>
void fields(Visitor& visit, Balancers& it) {
  visit("scope", it.scope);
  visit("balancers", it.balancers);
}

template <class Visitor>
void fields(Visitor& visit, WaitSeen& it) {
  visit("node", it.node);
  visit("what", it.what);
  visit("name", it.name);
  visit("waits_ms", it.waits_ms);
  visit("reason", it.reason);
}

template <class Visitor>
void fields(Visitor& visit, Waits& it) {
  visit("scope", it.scope);
  visit("waits", it.waits);
  visit("more", it.more);
}

template <class Visitor>
void fields(Visitor& visit, NodeFigures& it) {
  visit("node", it.node);
  visit("measured_ms", it.measured_ms);
  visit("uptime_s", it.uptime_s);
  visit("clients", it.clients);
  visit("sessions", it.sessions);
  visit("queued", it.queued);
  visit("retained", it.retained);
  visit("received", it.received);
  visit("sent", it.sent);
  visit("dropped", it.dropped);
  visit("received_bytes", it.received_bytes);
  visit("sent_bytes", it.sent_bytes);
  visit("cpu_ms", it.cpu_ms);
  visit("memory_bytes", it.memory_bytes);
}

template <class Visitor>
void fields(Visitor& visit, Figures& it) {
  visit("scope", it.scope);
  visit("nodes", it.nodes);
}

template <class Visitor>
void fields(Visitor& visit, ConsoleOpen& it) {
  visit("port", it.port);
  visit("certificate", it.certificate);
}

template <class Visitor>
void fields(Visitor& visit, TraceLine& it) {
  visit("at_ms", it.at_ms);
  visit("node", it.node);
  visit("client", it.client);
  visit("event", it.event);
  visit("packet", it.packet);
  visit("packet_id", it.packet_id);
  visit("topic", it.topic);
  visit("qos", it.qos);
  visit("bytes", it.bytes);
  visit("reason", it.reason);
}

template <class Visitor>
void fields(Visitor& visit, Trace& it) {
  visit("scope", it.scope);
  visit("lines", it.lines);
  visit("left_out", it.left_out);
  visit("next", it.next);
  visit("more", it.more);
  visit("busy", it.busy);
}

template <class Visitor>
void fields(Visitor& visit, Refused& it) {
  visit("reason", it.reason);
}

template <class Visitor>
void fields(Visitor& visit, Done& it) {
  visit("text", it.text);
}

}  // namespace skald::admin
