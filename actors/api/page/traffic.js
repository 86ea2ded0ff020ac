// The busiest clients and topics.
import {ask, askNodes, ownTenant} from "./api.js";
import {clientLink, missing} from "./clients.js";
import {el, empty, table, to} from "./dom.js";
import {reloading} from "./manage.js";
import {clientName, count, hourly, kOwnIds, size, time} from "./words.js";

const kSpans = [["1m", "the last minute"], ["10m", "10 minutes"], ["1h", "an hour"]];

const messages = (one) => hourly(one.messages_per_hour);
const bytes = (one) => `${size(one.bytes_per_hour / 3600)}/s`;
const link = ({tenant, name}) => clientLink(tenant, name);
const topicLink = ({tenant, name}, text) => el("a", {href: to("topics", {topic: name, tenant})}, el("code", text));

function filters({tenant, last, by}) {
  const choice = (id, now, options) => el("select", {id, onchange: () => form.requestSubmit()},
    options.map(([value, title]) => el("option", {value, selected: value === now}, title)));
  const fields = [["Look back", choice("last", last, kSpans)],
    ["Order", choice("by", by, [["messages", "by messages"], ["bytes", "by bytes"]])],
    ["Tenant", el("input", {type: "search", id: "tenant", value: tenant, spellcheck: "false", placeholder: "all",
      readOnly: Boolean(ownTenant())})]];
  const form = el("form.filters", {onsubmit: (event) => {
    event.preventDefault();
    const next = to("traffic", Object.fromEntries(fields.map(([, one]) => [one.id, one.value]).filter(([, value]) => value)));
    if (next === location.hash) dispatchEvent(new Event("hashchange"));
    else location.hash = next;
  }}, fields.map(([title, field]) => el("label", title, field)), el("button.primary", {type: "submit"}, "Show"));
  return form;
}

export function show(page, {tenant = ownTenant(), last = "1m", by = "messages"}, signal) {
  const parameters = {tenant, last, by};
  page.append(el("h1", "Traffic"), filters(parameters));
  reloading(page, signal, async () => {
    const [status, all] = await Promise.all([askNodes(signal), ask("busiest", parameters, signal)]);
    const field = `${by}_per_hour`;
    const busiest = (label, first, rows) => [el("h2", label), !rows.length ? empty("Nothing was published.") : table([
      first, ["Messages", messages, "number"], ["Bytes", bytes, "number"],
      [`Of all ${by}`, (one) => `${count(100 * one[field] / (all[field] || 1))} %`, "number"],
    ], rows, {label})];
    return [missing(all.scope, status),
      el("p.count", `In all ${messages(all)} and ${bytes(all)}. Under a heavy load, these are estimates, and rare topics may be missing.`),
      ...busiest("Busiest clients", ["Client", link], all.clients.filter((one) => !one.name.startsWith(kOwnIds))),
      ...busiest("Busiest topics", ["Topic", (one) => topicLink(one, clientName({tenant: one.tenant, id: one.name}))], all.topics),
      el("h2", "Most reconnects"), !all.reconnects.length ? empty("No client has connected twice.") : table([
        ["Client", link], ["Connects", (one) => count(one.connects), "number"], ["Last", (one) => time(one.last_ms), "time"],
      ], all.reconnects, {label: "Most reconnects"})];
  });
}
