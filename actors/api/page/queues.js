// One declared queue or shared group, with its consumers and first messages.
import {ask, askNodes, mayOperate} from "./api.js";
import {el, empty, facts, notice, table, to} from "./dom.js";
import {clientName, count, counted, duration, kOwnIds, nodeName, ownName, plural, size, time} from "./words.js";
import {clientLink, messages, missing} from "./clients.js";
import {meter, repeat} from "./manage.js";
import {sorted} from "./order.js";
import {confirmed} from "./plan.js";

const kEveryMs = 2000;

const title = ({tenant, name}) => clientName({tenant, id: name});
const shownId = (id) => (id.startsWith(kOwnIds) ? ownName(id) : id);
const oldest = (one) => (one.waiting + one.claimed ? duration(one.oldest_age_s) : "–");

/** The further columns of a queue's messages. `button` is null for a user who may only look. */
function columns(queue, button) {
  const act = (one, operation, word, text) => button("button", operation, word, `Message ${one.seq} ${text}`
    + (one.held_by ? ` Its worker ${one.held_by} is disconnected.` : ""), {number: one.seq});
  const state = (one) => [one.held_by && `held by ${shownId(one.held_by)}`, one.tries && `${plural(one.tries, "failed try", "failed tries")}`,
    one.client_id && `from ${shownId(one.client_id)}${one.user && !one.client_id.startsWith(kOwnIds) ? ` (user ${one.user})` : ""}`,
    one.due_ms && `due ${time(one.due_ms)}`, one.dead_letter_reason && `dead letter: ${one.dead_letter_reason}`];
  return [["State", (one) => state(one).filter(Boolean).join(", ") || "–"],
    button && ["Actions", (one) => el("div.buttons", act(one, "drop", "Drop", "is dropped."),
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
    ["Client", (one) => (one.client ? clientLink(queue.tenant, one.client) : "–")],
    ["State", (one) => one.state],
    ["Node", (one) => nodeName(status, one.node)],
    ["Holds", (one) => count(one.claims), "number"],
    ["May hold", (one) => count(one.credit), "number"],
  ], sorted(answer.consumers, (one) => one.client), {label: "Consumers"}) : empty("None."),
  ...(answer.held.length ? [el("h2", "Held messages"), messages(answer.held, "Held messages", false, more)] : []),
  el("h2", "Waiting messages"),
  answer.messages.length ? messages(answer.messages, "Waiting messages", false, more) : empty("None."),
  answer.more && el("p.count", `${count(answer.messages.length)} of ${count(queue.waiting)}. `,
    el("a", {href: to("queues", {tenant: queue.tenant, name: queue.name, from: answer.messages.at(-1)?.seq + 1})}, "Next page"))];
}

/** Returns a function that makes a button for a command, whose answer goes into `outcome`. */
function buttons({tenant, name}, outcome) {
  return (kind, operation, word, text, more = {}) => el(kind, {type: "button", onclick: async () => {
    const words = await confirmed(`${word}?`, text, word, operation, {tenant, name, ...more})
      .then((done) => done && notice(done.text), (error) => notice(error.message, "bad"));
    if (words) outcome.replaceChildren(words);
  }}, word);
}

function actions(queue, button) {
  const {name} = queue;
  const declared = queue.declared && name !== "$delayed";
  return el("div.tools",
    declared && !name.includes(":") && el("a.button", {href: to("flow", {kind: "queue", tenant: queue.tenant, name})}, "Settings"),
    declared && button("button", "requeue", "Move dead letters back", `The dead letters in ${name} return to their queues.`),
    button("button.danger", "purge", "Purge", `The messages that wait in ${name} are dropped.`),
    declared && button("button.danger", "undeclare", "Delete", `${name} is deleted with its messages, unless it has members.`));
}

export function show(page, parameters, signal) {
  if (!parameters.name) return location.replace(to("flows", {kind: "queue"}));
  const result = el("div", empty("Asking the nodes …"));
  const commands = el("div");
  const outcome = el("div");
  page.append(el("p.back", el("a", {href: to("flows")}, "All flows")), el("h1.name", title(parameters)), commands, outcome, result);
  const speed = meter();
  repeat(kEveryMs, signal, result, async () => {
    const [answer, status] = await Promise.all([ask("peek", parameters, signal), askNodes(signal)]);
    const [queue] = answer.queue;
    if (queue) queue.rates = {in: speed("in", queue.counts.appended), out: speed("out", queue.counts.settled)};
    const button = queue && mayOperate() ? buttons(queue, outcome) : null;
    const focused = result.querySelector("a:focus")?.href;
    result.replaceChildren(...[missing(answer.scope, status), ...single(answer, status, button)].filter(Boolean));
    [...result.querySelectorAll("a")].find((link) => link.href === focused)?.focus({preventScroll: true});
    if (button && !commands.firstChild) commands.append(actions(queue, button));
  });
}
