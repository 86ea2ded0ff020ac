// The journal: what has happened on all nodes, and who has changed what.
import {ask} from "./api.js";
import {el, empty, table, tabs, to} from "./dom.js";
import {reloading} from "./manage.js";
import {colourOf} from "./problems.js";
import {time} from "./words.js";

const kKinds = {"": "Events", problem: "Problems", command: "Commands", read: "Reads", refusal: "Refusals",
  election: "Elections", node: "Nodes"};
const kPagesMax = 20;

export const textOf = ({text, by, count}) => text + (by && ` by ${by}`) + (count > 1 ? ` (${count} times)` : "");
export const colourOfEntry = ({kind, text}) =>
  ({problem: colourOf(text.split(" ")[0]), resolved: "good", gap: "warn"}[kind] ?? "soft");

/** The newest entries first: at least `wanted`, if there are as many. `next` is set if more may follow.
    Reads of payloads come only on request, because this page causes many. */
export async function readJournal({after, ...query}, wanted, signal) {
  const entries = [];
  for (let pages = 0; pages < kPagesMax && entries.length < wanted && (after || !pages); ++pages) {
    const page = await ask("journal", {...query, after, newest_first: true, limit: pages ? "" : wanted}, signal);
    entries.push(...page.entries.filter((one) => query.kind || one.kind !== "read"));
    after = page.more ? page.next : "";
  }
  return {entries: entries.sort((one, other) => other.at_ms - one.at_ms), next: after};
}

export function show(page, {kind = "", until = "", after}, signal) {
  page.append(el("h1", until ? `Journal until ${time(Date.parse(until))}` : "Journal"),
    tabs(kKinds, kind, (one) => to("journal", {kind: one, until})));
  reloading(page, signal, async () => {
    const {entries, next} = await readJournal({since: "31d", until, kind, after}, 100, signal);
    return [!entries.length ? empty("The journal has no such entry.") : table([
      ["Time", (one) => time(one.at_ms), "time"],
      ["Node", (one) => one.node, "time"],
      ["Kind", (one) => el(`span.state.${colourOfEntry(one)}`, one.kind)],
      ["What", textOf, "whole"],
    ], entries, {label: "Journal"}),
    next && el("p.count", el("a", {href: to("journal", {kind, until, after: next})}, "Older entries"))];
  });
}
