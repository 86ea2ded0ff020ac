// The problems, how much passes, and the nodes.
import {ask} from "./api.js";
import {el, explained, table, tabs, to, update} from "./dom.js";
import {repeat} from "./manage.js";
import {sorted} from "./order.js";
import {problemBox} from "./problems.js";
import {chart, kCounters, readPast} from "./timeline.js";
import {count, duration, nodeName, rate, size} from "./words.js";

const kEveryMs = 2000;
const kStepMs = 10000;  // between two points of a chart
const kHourS = 3600;
const kSpans = {[kHourS]: "Hour", [24 * kHourS]: "Day", [168 * kHourS]: "Week"};
const readings = new Map();  // of each node, of the last hour
let before = new Map();  // the last stats of each node

/** Messages a second and so on, from two readings of a node's counters. */
function speeds(nodes) {
  const result = new Map();
  for (const now of nodes) {
    const old = before.get(now.node);
    const ms = old ? now.measured_ms - old.measured_ms : 0;
    if (old && ms <= 0) {
      result.set(now.node, old.speed);
      now.speed = old.speed;
      now.measured_ms = old.measured_ms;
      continue;
    }
    const grown = (name) => (old && now[name] >= old[name] ? (now[name] - old[name]) * 1000 / ms : null);
    now.speed = {received: grown("received"), sent: grown("sent"), dropped: grown("dropped"),
      cpu: grown("cpu_ms") === null ? null : grown("cpu_ms") / 10};
    result.set(now.node, now.speed);
  }
  before = new Map(nodes.map((node) => [node.node, node]));
  return result;
}

const sum = (nodes, value) => nodes.reduce((all, node) => all + (value(node) ?? 0), 0);

function tile(title, value, about) {
  return el("div.tile", el("span.title", explained("Overview", title)), el("strong", value), about && el("small", about));
}

function tiles(nodes) {
  return el("div.tiles",
    tile("Clients", count(sum(nodes, (n) => n.clients)), "connected now"),
    tile("Received", rate(sum(nodes, (n) => n.speed.received)), "messages"),
    tile("Sent", rate(sum(nodes, (n) => n.speed.sent)), "messages"),
    tile("Waiting", count(sum(nodes, (n) => n.queued + n.in_queues)), "messages"),
    tile("Retained", count(Math.max(0, ...nodes.map((n) => n.retained))), "topics"),
    tile("Dropped", count(ofLastHour("dropped")), "in the last hour"),
    tile("Denied", count(ofLastHour("denied_publishes") + ofLastHour("denied_subscriptions")), "in the last hour"),
    tile("Failed logins", count(ofLastHour("failed_logins")), "in the last hour"));
}

function nodeTable(status, stats) {
  const by = new Map(stats.nodes.map((node) => [node.node, node]));
  const of = (value) => (node) => (by.has(node.id) ? value(by.get(node.id)) : "–");
  const state = (node) => {
    if (node.leaves) return el("span.state.warn", "leaves");
    if (node.drains) return el("span.state.warn", "draining");
    if (node.connected || node.id === status.self) return el("span.state.good", "up");
    return el("span.state.bad", "silent");
  };
  const led = (node) => count(status.ranges.filter((range) => range.leader === node.id).length);
  return table([
    ["Node", (node) => el("span", {title: node.id}, nodeName(status, node.id))],
    ["State", state],
    ["Clients", of((one) => count(one.clients)), "number"],
    ["Received", of((one) => rate(one.speed.received)), "number"],
    ["Sent", of((one) => rate(one.speed.sent)), "number"],
    ["Leads", (node) => `${led(node)} of ${status.ranges.length}`, "number"],
    ["CPU", of((one) => (one.speed.cpu === null ? "–" : `${one.speed.cpu.toFixed(0)} %`)), "number"],
    ["Memory", of((one) => size(one.memory_bytes)), "number"],
    ["Up for", of((one) => duration(one.uptime_s)), "number"],
  ], sorted(status.nodes), {label: "Nodes"});
}

/** A node that waits for its cluster knows its status only. */
const ifItServes = (answer, nothing) => answer.catch((error) => {
  if (error.code === "refused") return nothing;
  throw error;
});

/** Keeps the readings; returns the newest of each node. */
function remember(rows) {
  for (const row of rows) {
    const kept = readings.get(row.node) ?? [];
    if (!(row.measured_ms <= kept.at(-1)?.measured_ms)) kept.push(row);
    readings.set(row.node, kept);
  }
  const from = newest() - kHourS * 1000 - kStepMs;
  for (const [node, kept] of readings) readings.set(node, kept.filter((row) => row.measured_ms >= from));
  return [...new Map(rows.map((row) => [row.node, row])).values()];
}

/** By the clocks of the nodes: the browser's may differ. */
const newest = () => Math.max(0, ...[...readings.values()].map((kept) => kept.at(-1)?.measured_ms ?? 0));

/** Of a counter, which begins at 0 with each start of its node. */
const growth = (old, now, name) => now[name] - (now.uptime_s < old.uptime_s || now[name] < old[name] ? 0 : old[name]);

function ofLastHour(name) {
  const isFirst = (row) => row.uptime_s * 1000 < kStepMs;
  return sum([...readings.values()], (kept) =>
    kept.reduce((all, row, i) => all + (i ? growth(kept[i - 1], row, name) : isFirst(row) ? row[name] : 0), 0));
}

/** For the charts, the newest first: clients and rates of all nodes together. */
function points() {
  const found = [];
  const end = newest();
  for (const kept of readings.values()) {
    let last = kept.length - 1;
    for (let step = 0; last > 0; ++step) {
      const at = end - step * kStepMs;
      while (last > 0 && kept[last - 1].measured_ms >= at) --last;
      if (last === 0 && step > 1) break;
      found[step] ??= {ms: at, nodes: 0, clients: 0, ...Object.fromEntries(kCounters.map((name) => [name, 0]))};
      const now = kept[last];
      if (Math.abs(now.measured_ms - at) > 1.5 * kStepMs) continue;  // the node was silent
      let first = Math.max(0, last - 1);
      while (first > 0 && kept[first].measured_ms > at - kStepMs) --first;
      ++found[step].nodes;
      found[step].clients += now.clients;
      const seconds = (now.measured_ms - kept[first].measured_ms) / 1000 || 1;
      for (const name of kCounters) found[step][name] += growth(kept[first], now, name) / seconds;
    }
  }
  return found;
}

const welcome = () => el("div.card.welcome", {hidden: true}, el("h2", "Skald runs, and waits for its first message"),
  el("p", "Connect any MQTT client, or try it right here."),
  el("a.button.primary", {href: to("topics")}, "Publish a message"));

export function show(page, {span}, signal) {
  const seconds = span in kSpans ? Number(span) : kHourS;
  const parts = {note: el("div"), numbers: el("div"), nodes: el("div"), welcome: welcome()};
  const charts = [
    chart("Messages a second", [["received", "--one", "received"], ["sent", "--two", "sent"]]),
    chart("Connected clients", [["clients", "--one", "clients"]]),
    chart("Dropped messages a second", [["dropped", "--two", "dropped"]]),
    chart("Failed logins a second", [["failed logins", "--two", "failed_logins"]]),
  ];
  page.append(el("h1", "Overview"), problemBox(signal), parts.welcome, parts.numbers, tabs(kSpans, String(seconds), (one) => to("", {span: one})),
    el("div.charts", charts.map((one) => one.box)), parts.note, el("h2", "Nodes"), parts.nodes);
  signal.addEventListener("abort", () => charts.forEach((one) => one.end()));
  let past = {points: [], events: [], stepMs: 60000};
  const draw = () => {
    const fine = points().slice(0, seconds === kHourS ? Infinity : 1);
    for (const one of charts) one.draw(fine, past, seconds);
  };
  repeat(seconds === kHourS ? kStepMs : 12 * kStepMs, signal, parts.note, async () => {
    past = await readPast(`${seconds}s`, signal).catch((error) => ({...past, note: `No journal: ${error.message}`}));
    parts.note.replaceChildren(el("p.count", past.note || "Triangles mark the events of the journal."));
    if (!signal.aborted) draw();
  });
  let askedAt = -Infinity;
  repeat(kEveryMs, signal, parts.nodes, async () => {
    const history = Date.now() - askedAt > 2 * kStepMs;  // also after the browser has slept
    const [status, stats] = await Promise.all([ask("status", {}, signal),
      ifItServes(ask("stats", {history}, signal), {nodes: []})]);
    askedAt = Date.now();
    stats.nodes = remember(stats.nodes);
    speeds(stats.nodes);
    update(parts.numbers, tiles(stats.nodes));
    parts.welcome.hidden = !stats.nodes.length || sum(stats.nodes, (n) => n.clients + n.received + n.retained + n.sessions) > 0;
    update(parts.nodes, nodeTable(status, stats));
    draw();
  });
}
