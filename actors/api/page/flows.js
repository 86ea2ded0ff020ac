// Where messages go: streams, rules, sinks, queues and bridges, with their rates and lags.
import {ask, askNodes, mayOperate, ownTenant} from "./api.js";
import {missing, topicLink} from "./clients.js";
import {docsLink} from "./docs.js";
import {el, notice, table, to, update} from "./dom.js";
import {meter, repeat} from "./manage.js";
import {kPage, kSmallBatch, paged, sorted} from "./order.js";
import {clientName, count, counted, duration, kOwnIds, sentence, size, time, withRemoteText} from "./words.js";

const kEveryMs = 2000;
const kFew = 10;  // of each kind, while all kinds are shown
const kColours = {running: "good", up: "good", failing: "bad", down: "bad", paused: "soft"};

const number = (title, content) => [title, content, "number"];
const lag = (messages, seconds) => (messages && seconds ? `${count(messages)} · ${duration(seconds)}` : count(messages));
const kTopics = ["Topics", (one) => (!one.filter || one.filter.startsWith("$") ? el("code", one.filter || "–") : topicLink(one.tenant, one.filter))];
const kState = ["State", (one) => el(`span.state.${kColours[one.state] ?? "warn"}`, one.state)];
const queueLink = (one, prefix, text) => (text === "0" ? text : el("a", {href: to("queues", {tenant: one.tenant, name: prefix + one.name})}, text));

/** The keys of a stream or queue are fields of its row. */
const withKeys = (row) => ({...row, keys: Object.fromEntries(Object.entries(row).map(([name, value]) => [name, [String(value)]]))});

async function keysByName(kind, asks) {
  const {definitions} = await asks.once("definitions");
  return new Map(definitions.filter((one) => one.kind === kind)
    .map(({name, keys}) => [name, Object.fromEntries(keys.map((key) => [key.name, key.value]))]));
}

async function readStreams(asks, page) {
  const answer = await asks.now("streams", page);
  return {...answer, last: answer.streams.at(-1), rows: answer.streams.map(withKeys)};
}

async function readQueues(asks, page) {
  const answer = await asks.now("queues", page);
  // A tenant sees no sinks, but may deal with their dead letters.
  const isListed = (one) => !/^(sink|dead):/.test(one.name) || (ownTenant() && one.name.startsWith("dead:") && one.waiting > 0);
  return {...answer, last: answer.queues.at(-1), rows: answer.queues.filter(isListed).map(withKeys)};
}

function troubleOfSink(one) {
  if (one.state === "removed") return "It was deleted, but its queue still has messages.";
  if (one.blocked_id) return `A message on ${one.blocked_topic} blocks it: ${withRemoteText(one.last_error, one)}`;
  return one.last_error && `Last error at ${time(one.last_error_ms)}: ${withRemoteText(one.last_error, one)}`;
}

async function readSinks(asks, wantsRules) {
  const [{sinks, scope}, keys, ...lists] = await Promise.all([asks.now("sinks"), keysByName("sink", asks),
    ...["sink:", "dead:"].map((prefix) => asks.now("queues", {prefix}))]);
  return {scope, rows: sinks.filter((one) => (one.type === "mqtt") === wantsRules).map((one) => {
    const [queue, dead] = lists.map(({queues}) => queues.find(({tenant, name}) => tenant === one.tenant && name.split(":")[1] === one.name));
    return {...one, keys: keys.get(one.name), filter: queue?.filter, counts: queue?.counts, dead: dead?.waiting ?? 0, trouble: troubleOfSink(one)};
  })};
}

/** Each node reports each bridge, and one of them runs it. */
async function readBridges(asks) {
  const [{bridges, scope}, keys] = await Promise.all([asks.now("bridges"), keysByName("bridge", asks)]);
  const {clients} = bridges.length ? await asks.now("clients", {prefix: kOwnIds, limit: 1000}) : {};
  return {scope, rows: [...new Set(bridges.map((one) => one.name))].map((name) => {
    const reports = bridges.filter((one) => one.name === name);
    const one = reports.find(({up}) => up) ?? reports.find(({troubles}) => troubles.length) ?? reports[0];
    const session = clients.find((client) => client.name.id === kOwnIds + name);
    return {...one, keys: keys.get(name), tenant: session?.name.tenant, queued: session?.queued ?? 0,
      state: one.up ? "up" : one.paused ? "paused" : one.troubles.length ? "down" : "connecting",
      trouble: [...one.troubles, one.remote_text && `the other broker last said: ${one.remote_text}`].filter(Boolean).join("; ")};
  })};
}

const sinkColumns = (speed) => [kState, speed("In", (one) => one.counts?.appended), speed("Done", (one) => one.counts?.settled),
  number("Lag", (one) => queueLink(one, "sink:", lag(one.lag_messages, one.lag_s))),
  number("No row", (one) => count(one.without_rows)),
  number("Dead letters", (one) => queueLink(one, "dead:", count(one.dead)))];

/** `read` resolves to {rows, scope, more, last}; the next batch begins after `last`. The `keys` of a row are its definition: a list of texts for each key. */
export const kKinds = {
  stream: {about: "A stream keeps the past of topics, for charts and replays.", read: readStreams, isOfTenants: true,
    columns: (speed) => [kTopics, speed("In", (one) => one.appended), number("Messages", (one) => count(one.messages)),
      number("Size", (one) => `${size(one.bytes)} of ${size(one.max_bytes)}`),
      number("Goes back", (one) => (one.messages ? duration(one.oldest_age_s) : "–")), number("No room", (one) => count(one.refused + one.dropped))]},
  rule: {about: "A rule filters or reshapes messages with SQL, and publishes the result.", read: (asks) => readSinks(asks, true),
    columns: (speed) => [kTopics, ...sinkColumns(speed)]},
  sink: {about: "A sink takes messages to PostgreSQL, InfluxDB, Kafka or a web service.", read: (asks) => readSinks(asks, false),
    columns: (speed) => [kTopics, ["To", (one) => el("span", {title: one.keys?.url?.[0]}, one.type || "–")], ...sinkColumns(speed)]},
  queue: {about: "A queue keeps each job until one of its workers has done it.", read: readQueues, isOfTenants: true,
    columns: (speed) => [kTopics, speed("In", (one) => one.counts.appended), speed("Done", (one) => one.counts.settled),
      number("Lag", (one) => lag(one.waiting + one.claimed, one.oldest_age_s)), number("Workers", (one) => count(one.consumers)),
      number("Dropped", (one) => counted(one.dropped))]},
  bridge: {about: "A bridge exchanges topics with another broker.", read: readBridges,
    columns: (speed) => [["Topics", (one) => el("code", one.keys?.topics?.join(", ") ?? "–")], ["To", (one) => one.keys?.addresses?.join(", ") ?? "–"],
      kState, speed("Out", (one) => one.sent), speed("In", (one) => one.received),
      number("Lag", (one) => count(one.queued)), number("Dropped", (one) => count(one.dropped))]},
};

/** Lets the kinds share answers: now() asks once until next(), and once() only once. */
export function sharedAsks(signal) {
  const [round, view] = [new Map(), new Map()];
  const from = (answers) => (...question) => {
    const key = JSON.stringify(question);
    if (!answers.has(key)) {
      answers.set(key, ask(question[0], question[1], signal));
      answers.get(key).catch(() => answers.delete(key));
    }
    return answers.get(key);
  };
  return {now: from(round), once: from(view), next: () => round.clear()};
}

/** The kinds that the token may see. */
export const visibleKinds = () => Object.keys(kKinds).filter((kind) => !ownTenant() || kKinds[kind].isOfTenants);

export const flowLink = (kind, {tenant, name}) =>
  el("a", {href: kind === "queue" ? to("queues", {tenant, name}) : to("flow", {kind, tenant, name})}, clientName({tenant, id: name}));

/** The table of some rows of one kind, and their troubles. `rateOf` is a meter(). */
export function flowTable(kind, rows, rateOf) {
  const nameOf = ({tenant, name}) => clientName({tenant, id: name});
  const speed = (title, counter) => number(title, (one) => rateOf(`${kind} ${title} ${nameOf(one)}`, counter(one)));
  return [table([["Name", (one) => flowLink(kind, one)], ...kKinds[kind].columns(speed)], rows, {label: `${sentence(kind)}s`}),
    ...rows.filter((one) => one.trouble || one.advice).map((one) =>
      el(kColours[one.state] === "good" ? "p.count" : "p.notice.warn", `${nameOf(one)}: ${one.trouble || one.advice}`))];
}

export function show(page, {kind: only, after, after_tenant, from}, signal) {
  const kinds = visibleKinds().filter((kind) => !only || kind === only);
  const boxes = kinds.map(() => el("div"));
  const above = el("div");
  page.append(el("h1", "Flows"), above, ...kinds.map((kind, i) => el("section.flows",
    el("div.heading", el("div", el("h2", `${sentence(kind)}s`), el("p.hint", kKinds[kind].about, " ", docsLink(kind))),
      mayOperate() && el("a.button", {href: to("flow", {kind})}, `New ${kind}`)), boxes[i])));
  const asks = sharedAsks(signal);
  const rateOf = meter();
  repeat(kEveryMs, signal, above, async () => {
    asks.next();
    const silent = new Set();
    await Promise.all(kinds.map((kind, i) => kKinds[kind].read(asks, {after, after_tenant, limit: only ? kSmallBatch : kPage}).then(({rows: all, more, last, scope}) => {
      for (const node of scope.silent) silent.add(node);
      const [rows, pages] = only ? paged(sorted(all), {noun: kind, from, next: more && {after_tenant: last?.tenant, after: last?.name},
        isLater: after, link: (next) => to("flows", {kind, after, after_tenant, ...next})}) :
        [sorted(all).slice(0, kFew), (more || all.length > kFew) && el("p.count", el("a", {href: to("flows", {kind})}, `All ${kind}s`))];
      update(boxes[i], rows.length ? flowTable(kind, rows, rateOf) : el("p.none", `No ${kind} yet.`), pages);
    }, (error) => update(boxes[i], notice(error.message, "bad")))));
    update(above, silent.size && missing({silent: [...silent]}, await askNodes(signal)));
  });
}
