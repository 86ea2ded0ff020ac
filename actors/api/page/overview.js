// What needs attention, how much passes, and the nodes.
import {ask} from "./api.js";
import {colour, el, empty, notice, paint, table, to} from "./dom.js";
import {count, duration, kStores, nodeName, plural, rate, size, withRemoteText} from "./words.js";

const kEveryMs = 2000;
const kStepMs = 10000;  // between two points of a chart
const kSpans = [[60, 15], [300, 60], [900, 300], [3600, 900]];  // seconds that a chart shows, and between its lines
const kCounters = ["received", "sent", "dropped", "failed_logins"];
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

/** [text, link] of everything that an operator should look at, the worst first. */
function troubles(status, stats, waits, sinks) {
  const found = [];
  const name = (id) => nodeName(status, id);
  const alive = new Set(status.nodes.filter((node) => node.connected || node.id === status.self).map((n) => n.id));
  for (const why of status.waits) found.push(["bad", `${name(status.self)} does not serve its clients: ${why}`]);
  for (const node of status.nodes) {
    if (alive.has(node.id) || node.leaves || node.edge) continue;
    const copies = status.ranges.filter((range) => range.voters.includes(node.id)).length;
    const less = copies ? ` ${plural(copies, "range")} ${copies === 1 ? "has" : "have"} one copy less until it returns.` : "";
    found.push(["bad", `${name(node.id)} has not answered for ${duration(node.silent_ms / 1000)}.${less}`, to("ranges")]);
  }
  for (const one of status.room.filter(({free_bytes: free, full_tenants: full}) => !free || full.length)) {
    const tenants = one.free_bytes ? one.full_tenants.join(", ") + (one.more ? " and more" : "") : "all tenants";
    found.push(["bad", `The ${one.budget.replace("_", " ")} of ${one.node} is full for ${tenants}. ` +
      "Publishes that need storing are refused.", to("usage")]);
  }
  for (const [state, kind] of [["expired", "bad"], ["expiring", "warn"]]) {
    for (const what of status[state]) found.push([kind, `${name(status.self)}: ${what}.`]);
    for (const node of status.nodes.filter((one) => one.id !== status.self && one.certificates === state)) {
      found.push([kind, `${name(node.id)} has an ${state} certificate or revocation list. Its log names the file.`]);
    }
  }
  if (status.nodes.length > 1 && status.may_fail === 0) {
    found.push(["warn", "No further node may fail or restart: that would stop some or all service. " +
      "Add a node, or remove those that are gone for good.", to("ranges")]);
  }
  for (const [store, {title}] of Object.entries(kStores)) {
    const ranges = status.ranges.filter((range) => range.store === store);
    const headless = ranges.filter((range) => !range.leader).length;
    if (headless) found.push(["bad", `${title}: ${plural(headless, "range")} without a leader. Clients wait.`, to("ranges")]);
    for (const range of ranges.filter((one) => one.halted)) {
      found.push(["bad", `${title}: the copy on ${name(status.self)} is halted: ${range.halted}`, to("ranges")]);
    }
  }
  for (const node of stats.nodes) {
    if (node.speed.dropped > 0) {
      found.push(["warn", `${name(node.node)} drops ${rate(node.speed.dropped)} messages, because their receivers ` +
        "are too slow or away for too long."]);
    }
  }
  for (const wait of waits.waits) {
    const link = wait.what === "client" ? to("clients", {prefix: wait.name}) : undefined;
    found.push(["warn", `${wait.name} has waited for ${duration(wait.waits_ms / 1000)}: ${wait.reason}`, link]);
  }
  const denying = status.nodes.filter((node) => node.denies).map((node) => name(node.id));
  if (denying.length) {
    found.push(["warn", `Publishes or subscriptions were denied in the last 10 minutes, on ${denying.join(", ")}. ` +
      "MQTT 3 publishers do not notice that.", to("users", {list: "denials"})]);
  }
  for (const warning of status.role_warnings) found.push(["warn", `Roles: ${warning}`, to("users", {list: "roles"})]);
  for (const trouble of status.bridge_troubles) found.push(["warn", `Bridge ${trouble}`]);
  for (const sink of sinks.filter((one) => !["running", "starting"].includes(one.state))) {
    const why = sink.state === "failing" ? withRemoteText(sink.last_error, sink) : "no node runs it";
    found.push(["warn", `Sink ${sink.name} is ${plural(sink.lag_messages, "message")} behind: ${why}`, to("nodes")]);
  }
  for (const balancer of status.balancers_off) found.push(["note", `The balancer ${balancer} is switched off.`]);
  return found;
}

function attention(found) {
  if (!found.length) return notice("Everything works.", "good");
  return el("ul.troubles", found.map(([kind, text, link]) =>
    el("li", {class: kind}, link ? el("a", {href: link}, text) : text)));
}

function tile(title, value, about) {
  return el("div.tile", el("span.title", title), el("strong", value), about && el("small", about));
}

function tiles(nodes) {
  return el("div.tiles",
    tile("Clients", count(sum(nodes, (n) => n.clients)), "connected now"),
    tile("Received", rate(sum(nodes, (n) => n.speed.received)), "messages from clients"),
    tile("Sent", rate(sum(nodes, (n) => n.speed.sent)), "messages to clients"),
    tile("Waiting", count(sum(nodes, (n) => n.queued + n.in_queues)), `messages in ${plural(sum(nodes, (n) => n.sessions),
      "persistent session")}, and ${count(sum(nodes, (n) => n.in_queues))} in queues`),
    tile("Retained", count(Math.max(0, ...nodes.map((n) => n.retained))), "topics with a retained message"),
    tile("Dropped", count(ofLastHour("dropped")), "messages in the last hour"),
    tile("Denied", count(ofLastHour("denied_publishes") + ofLastHour("denied_subscriptions")),
      "publishes and subscriptions in the last hour"),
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
  ], status.nodes, {label: "Nodes"});
}

/** lines: [[title, colour, field of the history]]. */
function chart(title, lines) {
  const canvas = el("canvas", {role: "img", "aria-label": title});
  const ago = (seconds) => (seconds === 0 ? "now" : duration(-seconds));
  const made = new window.Chart(canvas, {
    type: "line",
    data: {datasets: lines.map(([label]) => ({label, data: [], borderWidth: 2, pointRadius: 0, tension: 0}))},
    options: {
      animation: false, maintainAspectRatio: false, interaction: {mode: "index", intersect: false},
      scales: {
        x: {type: "linear", max: 0, ticks: {callback: ago, maxRotation: 0}},
        y: {beginAtZero: true, suggestedMax: 5, ticks: {maxTicksLimit: 5, precision: 0}},
      },
      plugins: {legend: {display: lines.length > 1, align: "end", labels: {boxWidth: 12, boxHeight: 2}},
        tooltip: {callbacks: {title: ([one]) => `${duration(-one.parsed.x)} ago`}}},
    },
  });
  const draw = (history) => {
    const seen = history.at(-1)?.ago ?? 0;
    const [shown, step] = kSpans.find(([span]) => span >= seen) ?? kSpans.at(-1);
    made.options.scales.x.min = -shown;
    made.options.scales.x.ticks.stepSize = step;
    made.data.datasets.forEach((set, i) => {
      set.data = history.map((one) => ({x: -one.ago, y: one[lines[i][2]]}));
      set.borderColor = set.backgroundColor = colour(lines[i][1]);
    });
    paint(made);
  };
  return {box: el("figure", el("figcaption", title), el("div.canvas", canvas)), draw, end: () => made.destroy()};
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
  const from = newest() - kSpans.at(-1)[0] * 1000 - kStepMs;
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
      found[step] ??= {ago: step * kStepMs / 1000, clients: 0, ...Object.fromEntries(kCounters.map((name) => [name, 0]))};
      const now = kept[last];
      if (Math.abs(now.measured_ms - at) > 1.5 * kStepMs) continue;  // the node was silent
      let first = Math.max(0, last - 1);
      while (first > 0 && kept[first].measured_ms > at - kStepMs) --first;
      found[step].clients += now.clients;
      const seconds = (now.measured_ms - kept[first].measured_ms) / 1000 || 1;
      for (const name of kCounters) found[step][name] += growth(kept[first], now, name) / seconds;
    }
  }
  return found;
}

export function show(page, _, signal) {
  const parts = {top: el("div"), numbers: el("div"), nodes: el("div")};
  const charts = [
    chart("Messages a second", [["received", "--one", "received"], ["sent", "--two", "sent"]]),
    chart("Connected clients", [["clients", "--one", "clients"]]),
    chart("Dropped messages a second", [["dropped", "--two", "dropped"]]),
    chart("Failed logins a second", [["failed logins", "--two", "failed_logins"]]),
  ];
  page.append(el("h1", "Overview"), parts.top, parts.numbers, el("div.charts", charts.map((one) => one.box)),
    el("h2", "Nodes"), parts.nodes);
  parts.top.append(empty("Asking the nodes …"));
  let timer;
  let askedAt = -Infinity;
  const look = async () => {
    try {
      const history = Date.now() - askedAt > 2 * kStepMs;  // also after the browser has slept
      const [status, stats, waits, {sinks}] = await Promise.all([ask("status", {}, signal),
        ifItServes(ask("stats", {history}, signal), {nodes: []}),
        ifItServes(ask("waits", {limit: 5}, signal), {waits: []}), ifItServes(ask("sinks", {}, signal), {sinks: []})]);
      askedAt = Date.now();
      stats.nodes = remember(stats.nodes);
      speeds(stats.nodes);
      parts.top.replaceChildren(attention(troubles(status, stats, waits, sinks)));
      parts.numbers.replaceChildren(tiles(stats.nodes));
      parts.nodes.replaceChildren(nodeTable(status, stats));
      const shown = points();
      for (const one of charts) one.draw(shown);
    } catch (error) {
      if (signal.aborted) return;
      parts.top.replaceChildren(notice(error.message, "bad"));
    }
    if (!signal.aborted) timer = setTimeout(look, document.hidden ? 5 * kEveryMs : kEveryMs);
  };
  signal.addEventListener("abort", () => {
    clearTimeout(timer);
    for (const one of charts) one.end();
  });
  look();
}

