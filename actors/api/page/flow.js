// One stream, rule, sink, queue or bridge: its figures, its commands, and the form that makes or changes it.
import {ask, mayOperate, ownTenant} from "./api.js";
import {el, empty, notice, to, update} from "./dom.js";
import {flowTable, kKinds, sharedAsks} from "./flows.js";
import {Field} from "./form.js";
import {action, meter, repeat} from "./manage.js";
import {seenOf, Sender} from "./plan.js";
import {trial} from "./trial.js";
import {clientName, sentence} from "./words.js";

/** The keys that a form shows at once, besides those that are set. */
const kFirst = {
  stream: ["name", "filter", "max_age_s", "max_bytes"],
  queue: ["name", "filter", "ordered", "max_deliveries", "dead_letters"],
  rule: ["name", "filter", "select"],
  sink: ["name", "filter", "type", "url", "user", "password", "token", "table", "topic", "measurement", "tags", "select"],
  bridge: ["name", "addresses", "topics", "user", "password", "tls"],
};
const kFixed = ["name", "tenant", "partitions", "key_levels"];
const kExamples = {filter: "sensors/#", addresses: "broker.example.org:1883", topics: "sensors/# out 1"};
const kUrls = {http: "http://localhost:8080/hook", postgresql: "postgresql://skald@localhost/iot", kafka: "kafka://localhost:9092",
  influxdb: "http://localhost:8086/write?db=iot"};
const kFirstRule = "SELECT 'copy/' || topic AS topic, payload\nFROM messages";

const sectionOf = (kind) => (kind === "rule" ? "sink" : kind);
const namesOf = (fields) => fields.map((one) => one.key.name);
const valuesOf = (fields) => Object.fromEntries(fields.map((one) => [one.key.name, one.value]));

/** Returns [operation, parameters]. A field that `isForeign` belongs to other types of sinks. */
function requestOf(kind, fields, row) {
  const own = fields.filter((one) => !one.isForeign);
  if (!row) return [kind === "queue" ? "declare" : `${sectionOf(kind)}-add`, valuesOf(own.filter((one) => !one.isDefault || one.key.name === "type"))];
  const changed = fields.filter((one) => (one.isForeign ? one.key.name in row.keys : one.isChanged));
  const unset = changed.filter((one) => kind !== "stream" && (one.isForeign || one.isDefault));
  return [`${sectionOf(kind)}-set`, {...valuesOf(changed.filter((one) => !unset.includes(one))), ...(unset.length && {unset: namesOf(unset)}),
    name: row.name, ...(kKinds[kind].isOfTenants && {tenant: row.tenant}),
    seen: seenOf(namesOf(changed), Object.fromEntries(changed.map((one) => [one.key.name, one.shown])))}];
}

function fieldsOf(kind, keys, row, given) {
  const values = row ? {...row.keys, name: [row.name]} : {filter: [given.filter ?? ""], tenant: [given.tenant ?? ""],
    name: [/^[\w.-]*/.exec(given.filter ?? "")[0].replace(/.+/, (level) => (kind === "stream" ? level : `${level}-${kind}`))],
    ...(kind === "rule" && {type: ["mqtt"], select: [kFirstRule]})};
  if (values.tenant?.[0] === "default") delete values.tenant;
  return keys.filter((key) => key.name !== "paused").map((key) => {
    const {name} = key;
    const field = new Field({...key, choices: key.choices.filter((one) => name !== "type" || (one === "mqtt") === (kind === "rule"))}, values[name]);
    field.input.disabled = !mayOperate() || Boolean(row && kFixed.includes(name));
    field.input.required = ["name", "addresses", "topics"].includes(name) || (name === "filter" && kind !== "queue");
    if (name in kExamples) field.input.placeholder = kExamples[name];
    field.isImplied = Boolean({name: row, type: kind === "rule", tenant: row || ownTenant()}[name]);
    return field;
  });
}

/** `then` gets the answer and the values of the form. */
function editor(kind, fields, row, signal, then) {
  const named = (name) => fields.find((one) => one.key.name === name);
  const first = [...new Set([...kFirst[kind].map(named), ...fields.filter((one) => !one.isDefault)])];
  const tried = sectionOf(kind) === "sink" && mayOperate() && trial(signal);
  const follow = () => {
    const type = named("type")?.text;
    for (const one of fields) {
      one.isForeign = one.key.sink_types.length > 0 && !one.key.sink_types.includes(type);
      one.box.hidden = one.isForeign || one.isImplied;
    }
    if (kind === "sink") named("url").input.placeholder = kUrls[type] ?? "";
    if (tried) tried.change(valuesOf(fields.filter((one) => !one.isForeign && !one.isDefault && !one.key.secret)));
  };
  const word = row ? "Save" : `Create ${kind}`;
  const button = el("button.primary", {type: "submit"}, word);
  const outcome = el("div");
  const sender = new Sender(outcome, word);
  const submit = async (event) => {
    event.preventDefault();
    button.disabled = true;
    update(outcome, el("p.hint", "Waiting for the nodes …"));
    try {
      const {name, tenant} = valuesOf(fields);
      const done = await sender.send(...requestOf(kind, fields, row));
      if (done && !signal.aborted) then(done, {name, tenant});
    } catch (error) {
      update(outcome, notice(error.message, "bad"));
    }
    button.disabled = false;
  };
  follow();
  return el("form.editor", {oninput: follow, onsubmit: submit},
    el("div.card", first.map((one) => one.box),
      el("details", el("summary", "More settings"), fields.filter((one) => !first.includes(one)).map((one) => one.box))),
    tried && tried.box,
    mayOperate() && el("div", outcome, el("div.actions", button, el("a.button", {href: to("flows")}, "Cancel"))));
}

function commands(kind, {name, tenant, state, filter, blocked_id: blocked}, then) {
  const gone = () => location.assign(to("flows"));
  const button = (word, text, operation, parameters, after = then) => action(word,
    {title: `${word}: ${name}`, text, kind: ["Delete", "Purge"].includes(word) ? "danger" : "", request: () => [operation, {name, ...parameters}]}, after);
  if (kind === "queue") return [el("a.button", {href: to("queues", {tenant, name})}, "Messages and workers")];
  if (kind === "stream") {
    return [el("a.button", {href: to("topics", {tenant, topic: filter})}, "Chart and history"),
      button("Purge", "All its messages are erased.", "stream-purge", {tenant}),
      button("Delete", "The stream is deleted with all its messages.", "stream-delete", {tenant}, gone)];
  }
  const section = sectionOf(kind);
  return [kind === "sink" && button("Test the target", "This node tries to reach the target, with the saved settings.", "sink"),
    Boolean(blocked) && button("Skip the message", "The message that blocks it becomes a dead letter.", "sink", {action: "skip"}),
    state === "paused" ? button("Resume", "It goes on with the messages that have waited.", `${section}-resume`) :
      button("Pause", "Its messages wait until you resume it.", `${section}-pause`),
    button("Delete", "Messages that it has not sent yet are kept.", `${section}-remove`, {}, gone)];
}

async function find(kind, {name, tenant}, asks) {
  const {rows} = await kKinds[kind].read(asks, {prefix: name, tenant: tenant || ownTenant() || "default", limit: 1});
  return rows.find((one) => one.name === name);
}

let told = null;  // the answer to the command that has led to this view

export function show(page, {kind, ...given}, signal) {
  if (!Object.hasOwn(kKinds, kind)) return location.replace(to("flows"));
  const [figures, rest] = [el("div.flows"), el("div")];
  page.append(el("p.back", el("a", {href: to("flows")}, "All flows")),
    el("h1.name", given.name ? `${sentence(kind)} ${clientName({tenant: given.tenant, id: given.name})}` : `New ${kind}`),
    el("div", told ? notice(told.text ? sentence(told.text) : "Done.", "good") : el("p.hint", kKinds[kind].about),
      told?.notes?.map((one) => notice(one, "warn"))), figures, rest);
  told = null;
  const then = (done, {name, tenant} = given) => {
    if (given.topic) return location.assign(to("topics", {topic: given.topic, tenant}));
    told = done;
    history.replaceState(null, "", to("flow", {kind, tenant, name}));
    dispatchEvent(new Event("hashchange"));
  };
  const asks = sharedAsks(signal);
  const rateOf = meter();
  const tools = el("div.actions");
  repeat(2000, signal, figures, async () => {
    asks.next();
    const row = given.name ? await find(kind, given, asks) : null;
    if (given.name && !row) return update(figures, empty(`There is no such ${kind}.`));
    update(figures, row && flowTable(kind, [row], rateOf));
    if (row && !row.keys) return update(rest, empty("It has no stored definition: it was deleted."));
    const buttons = el("div.actions", row && commands(kind, row, then));
    if (!buttons.isEqualNode(tools)) tools.replaceChildren(...buttons.children);
    if (tools.isConnected) return;
    const {keys} = await ask("keys", {kind: sectionOf(kind)}, signal);
    rest.replaceChildren(tools, editor(kind, fieldsOf(kind, keys, row, given), row, signal, then));
  });
}
