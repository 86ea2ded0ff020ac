// Declared queues and shared groups, and one of them with its consumers and first messages.
import {ask, askNodes, command, mayOperate} from "./api.js";
import {confirm, el, empty, facts, notice, table, to} from "./dom.js";
import {clientName, count, duration, nodeName, plural, rate, size, time} from "./words.js";
import {messages, missing} from "./clients.js";

const kEveryMs = 2000;

const title = ({tenant, name}) => clientName({tenant, id: name});
const oldest = (one) => (one.waiting + one.claimed ? duration(one.oldest_age_s) : "–");
const counted = (counts) => Object.entries(counts).filter(([, value]) => value)
  .map(([name, value]) => `${count(value)} ${name.replace("_", " ")}`).join(", ") || "–";

/** Returns a function that gives each queue its `rates` since the call before. */
function meter() {
  let before = new Map();
  let beforeMs = 0;
  return (queues) => {
    const seconds = (performance.now() - beforeMs) / 1000;
    for (const one of queues) {
      const old = before.get(title(one));
      const of = (name) => rate(old && Math.max(0, one.counts[name] - old[name]) / seconds);
      one.rates = {in: of("appended"), out: of("settled")};
    }
    before = new Map(queues.map((one) => [title(one), one.counts]));
    beforeMs = performance.now();
  };
}

function all(answer) {
  const last = answer.queues.at(-1);
  if (!last) return [empty("There is no declared queue and no shared group.")];
  return [table([
    ["Queue", (one) => el("a", {href: to("queues", {tenant: one.tenant, name: one.name})}, title(one))],
    ["Waiting", (one) => count(one.waiting), "number"],
    ["Claimed", (one) => count(one.claimed), "number"],
    ["Size", (one) => size(one.bytes), "number"],
    ["Oldest", oldest, "number"],
    ["Consumers", (one) => count(one.consumers), "number"],
    ["In", (one) => one.rates.in, "number"],
    ["Out", (one) => one.rates.out, "number"],
    ["Dropped", (one) => counted(one.dropped)],
  ], answer.queues, {label: "Queues"}),
  answer.more && el("p.count", el("a", {href: to("queues", {after_tenant: last.tenant, after: last.name})}, "Next page"))];
}

/** The further columns of a queue's messages. `button` is null for a user who may only look. */
function columns(queue, button) {
  const act = (one, operation, word, text) => button("button", operation, word, `Message ${one.seq} ${text}`
    + (one.held_by ? ` Its worker ${one.held_by} is disconnected.` : ""), {number: one.seq});
  const state = (one) => [one.held_by && `held by ${one.held_by}`, one.tries && `${plural(one.tries, "failed try", "failed tries")}`,
    one.client_id && `from ${one.client_id}${one.user && ` (user ${one.user})`}`,
    one.due_ms && `due ${time(one.due_ms)}`, one.dead_letter_reason && `dead letter: ${one.dead_letter_reason}`];
  return [["State", (one) => state(one).filter(Boolean).join(", ") || "–"],
    button && ["Actions", (one) => el("div.actions", act(one, "drop", "Drop", "is dropped."),
      queue.dead_letters && act(one, "reject", "Reject", `moves to ${queue.dead_letters}.`),
      one.dead_letter_reason && act(one, "retry", "Retry", "returns to its queue."))]];
}

function single(answer, status, button) {
  const [queue] = answer.queue;
  if (!queue) return [empty("There is no such queue.")];
  const more = columns(queue, button);
  return [queue.advice && notice(queue.advice, "bad"), facts([
    ["Topic filter", el("code", queue.filter)],
    ["Kind", (queue.declared ? "declared queue" : "shared group") + (queue.ordered ? ", ordered" : "")],
    ["Messages", `${count(queue.waiting)} waiting, ${count(queue.claimed)} claimed, ${size(queue.bytes)}`],
    ["Oldest", oldest(queue)],
    ["Rates", `${queue.rates.in} in, ${queue.rates.out} out`],
    ["So far", counted(queue.counts)],
    ["Dropped", counted(queue.dropped)],
    queue.max_bytes && ["Full at", `${size(queue.max_bytes)}: ${queue.when_full.replace("_", " ")}`],
    queue.max_age_s && ["Keeps messages for", duration(queue.max_age_s)],
    queue.max_deliveries && [`After ${plural(queue.max_deliveries, "delivery", "deliveries")}`,
      queue.dead_letters ? `to ${queue.dead_letters}` : "dropped"],
    queue.prefetch && ["A worker holds", `up to ${plural(queue.prefetch, "message")}`],
    ["Led by", nodeName(status, queue.node)],
  ]),
  el("h2", "Consumers"),
  answer.consumers.length ? table([
    ["Client", (one) => (one.client ? el("a", {href: to("client", {tenant: queue.tenant, id: one.client})}, one.client) : "–")],
    ["State", (one) => one.state],
    ["Node", (one) => nodeName(status, one.node)],
    ["Holds", (one) => count(one.claims), "number"],
    ["May hold", (one) => count(one.credit), "number"],
  ], answer.consumers, {label: "Consumers"}) : empty("None."),
  ...(answer.held.length ? [el("h2", "Held messages"), messages(answer.held, "Held messages", false, more)] : []),
  el("h2", "Waiting messages"),
  answer.messages.length ? messages(answer.messages, "Waiting messages", false, more) : empty("None."),
  answer.more && el("p.count", `${count(answer.messages.length)} of ${count(queue.waiting)}. `,
    el("a", {href: to("queues", {tenant: queue.tenant, name: queue.name, from: answer.messages.at(-1)?.seq + 1})}, "Next page"))];
}

/** Returns a function that makes a button for a command, whose answer goes into `outcome`. */
function buttons({tenant, name}, outcome) {
  return (kind, operation, word, text, more = {}) => el(kind, {type: "button", onclick: async () => {
    if (!await confirm(`${word}?`, text, word)) return;
    outcome.replaceChildren(await command(operation, {tenant, name, ...more})
      .then((done) => notice(done.text), (error) => notice(error.message, "bad")));
  }}, word);
}

function actions(queue, button) {
  const {name} = queue;
  const declared = queue.declared && name !== "$delayed";
  return el("div.actions",
    declared && button("button", "requeue", "Move dead letters back", `The dead letters in ${name} return to their queues.`),
    button("button.danger", "purge", "Purge", `The messages that wait in ${name} are dropped.`),
    declared && button("button.danger", "undeclare", "Delete", `${name} is deleted with its messages, unless it has members.`));
}

export function show(page, parameters, signal) {
  const {name} = parameters;
  const result = el("div", empty("Asking the nodes …"));
  const commands = el("div");
  const outcome = el("div");
  if (name) page.append(el("p.back", el("a", {href: "#/queues"}, "All queues")));
  page.append(name ? el("h1.name", title(parameters)) : el("h1", "Queues"), result, commands, outcome);
  const measure = meter();
  const load = async () => {
    const [answer, status] = await Promise.all([ask(name ? "peek" : "queues", parameters, signal), askNodes(signal)]);
    measure(answer.queue ?? answer.queues);
    const button = answer.queue?.length && mayOperate() ? buttons(answer.queue[0], outcome) : null;
    const focused = result.querySelector("a:focus")?.href;
    result.replaceChildren(...[missing(answer.scope, status), ...(name ? single : all)(answer, status, button)].filter(Boolean));
    [...result.querySelectorAll("a")].find((link) => link.href === focused)?.focus({preventScroll: true});
    if (button && !commands.firstChild) commands.append(actions(answer.queue[0], button));
  };
  const repeat = async () => {
    await load().catch((error) => result.replaceChildren(notice(error.message, "bad")));
    if (!signal.aborted) setTimeout(repeat, kEveryMs);
  };
  repeat();
}
