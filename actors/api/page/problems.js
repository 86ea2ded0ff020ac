// The list of problems, and the reference entry of each kind.
import {ask, ownTenant} from "./api.js";
import {docsLink} from "./docs.js";
import {el, empty, facts, notice, to, withCode} from "./dom.js";
import {action, reloading, repeat} from "./manage.js";
import {sorted} from "./order.js";
import {clientName, plural, time} from "./words.js";

const kMuteTimes = [["1h", "an hour"], ["12h", "12 hours"], ["1d", "a day"], ["7d", "a week"]];

const titleOf = (kind) => kind[0].toUpperCase() + kind.slice(1).replaceAll("_", " ");
export const colourOf = (severity) => (severity === "error" ? "bad" : "warn");

function muteButton({kind, tenant, subject, muted_until_ms: until}) {
  if (ownTenant()) return null;
  const title = `${until ? "Unmute" : "Mute"} ${kind} of ${subject}`;
  const form = until ? {request: () => ["unmute", {kind, tenant, subject}]} : {
    text: "It stays in the list and in the journal, but alarms nobody.",
    fields: [{name: "for", title: "For", options: kMuteTimes}],
    request: (values) => ["mute", {...values, kind, tenant, subject}]};
  return action(until ? "Unmute" : "Mute", {title, ...form}, () => {});
}

function subjectLine(one) {
  const when = [`since ${time(one.since_ms)}`, one.count > 1 && `${plural(one.count, "case")}, the last at ${time(one.last_ms)}`,
    one.muted_until_ms && `muted until ${time(one.muted_until_ms)}`].filter(Boolean).join(", ");
  const name = clientName({tenant: ownTenant() ? "" : one.tenant, id: one.subject});
  return el("div.subject", el("span", el("strong", name), `: ${one.detail} `, el("small", when)), muteButton(one));
}

/** Takes the answer of `problems`. The problems of one kind share a box. */
function problemList({problems, more}) {
  if (!problems.length) return notice("No known problems.", "good");
  const boxes = new Map();
  for (const one of problems) {
    const key = `${one.kind} ${Boolean(one.muted_until_ms)}`;
    boxes.set(key, [...boxes.get(key) ?? [], one]);
  }
  return el("ul.problems", [...boxes.values()].map(([first, ...rest]) =>
    el("li", {class: first.muted_until_ms ? "muted" : colourOf(first.severity)},
      el("p", el("a", {href: to("problem", {kind: first.kind})}, `${titleOf(first.kind)} (${first.severity})`), ` ${first.effect}`),
      sorted([first, ...rest], (one) => one.subject).map(subjectLine),
      el("p.advice", withCode(first.advice), " ", docsLink("problem", "Read more", first.kind)))),
  more && el("li", withCode("There are more; `skald ctl problems --limit 1000` lists them.")));
}

/** A list that keeps itself current. It asks by itself, because other questions may wait for a node that hangs. */
export function problemBox(signal) {
  const box = el("div", empty("Asking the nodes …"));
  repeat(2000, signal, box, async () => {
    const list = problemList(await ask("problems", {}, signal));
    if (!list.isEqualNode(box.firstChild)) box.replaceChildren(list);  // keeps a selection
  });
  return box;
}

export function show(page, {kind}, signal) {
  reloading(page, signal, async () => (await ask("explain", {kind}, signal)).kinds.flatMap((one) => [
    el("p.back", el("a", {href: "#/"}, "All problems")), el("h1", titleOf(one.kind)),
    el("p", `This ${one.severity} is listed ${one.listed}. Its subject is ${one.subject}. `, docsLink("problem", "Read more", one.kind)),
    facts([["What users notice", one.effect], ["How to confirm it", withCode(one.check)], ["What to do", withCode(one.advice)]])]));
}
