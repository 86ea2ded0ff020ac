// The budgets of each node, their largest tenants and holders, and when they will be full.
import {ask, askNodes} from "./api.js";
import {missing} from "./clients.js";
import {el, empty, table, to} from "./dom.js";
import {reloading} from "./manage.js";
import {clientName, count, duration, nodeName, size} from "./words.js";

const kSoonS = 6 * 3600;

const amount = (title, field) => [title, (one) => (one.unit === "bytes" ? size : count)(one[field]), "number"];

function used(part, whole) {
  const percent = part >= whole ? 100 : Math.floor(100 * part / whole);
  return el("span", `${percent} % `,
    el("meter", {max: "100", low: "75", high: "95", optimum: "0", value: String(percent), "aria-hidden": "true"}));
}

function full(one) {
  const when = one.full ? "now" : one.full_in_s ? `in ${duration(one.full_in_s)}` : "not at this rate";
  if (!one.counts) return el("span.state", `${when} (limits no other node)`);
  return el(`span.state.${one.full ? "bad" : one.full_in_s && one.full_in_s < kSoonS ? "warn" : "good"}`, when);
}

/** A stream is listed by its partitions, as NAME/INDEX. */
function holder({kind, tenant, name}) {
  const queue = to("queues", {tenant, name});
  const href = {queue, births: queue, stream: to("flow", {kind, tenant, name: name.split("/")[0]})}[kind];
  return el("a", {href: href ?? to("client", {tenant, id: name})}, clientName({tenant, id: name}));
}

export function show(page, {tenant}, signal) {
  page.append(el("h1", tenant ? `Usage of ${tenant}` : "Usage"));
  reloading(page, signal, async () => {
    const [status, {scope, budgets, tenants, holders}] =
      await Promise.all([askNodes(signal), ask("usage", {tenant, limit: 10}, signal)]);
    const budget = ["Budget", (one) => one.budget.replace("_", " ")];
    const node = ["Node", (one) => nodeName(status, one.node)];
    return [missing(scope, status), budgets.length && table([
      budget, node, amount("Size", "size"), amount("Free", "free"),
      ["Used", (one) => used(one.size - one.free, one.size), "number"], ["Full", full],
    ], budgets, {label: "Budgets"}),
    el("h2", "Largest shares"), !tenants.length ? empty("Nothing is held.") : table([
      budget, ["Tenant", (one) => (one.tenant ? el("a", {href: to("usage", {tenant: one.tenant})}, one.tenant) : "–")],
      node, amount("Holds", "held"), amount("Share", "share"),
      ["Of share", (one) => used(one.held, one.share), "number"], ["Full", full],
    ], tenants, {label: "Largest shares"}),
    el("h2", "Largest holders"), !holders.length ? empty("No persistent session or queue has messages.") : table([
      ["Holder", holder], ["Kind", (one) => one.kind], ["Messages", (one) => count(one.messages), "number"],
      ["Size", (one) => size(one.bytes), "number"], ["Of limit", (one) => used(one.used_percent, 100), "number"],
      ["Connected", (one) => (one.connected ? "yes" : "no")],
    ], holders, {label: "Largest holders"})];
  });
}
