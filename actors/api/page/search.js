// One search for clients, topics and flows. Each part shows its first hits, and says what it has left out.
import {ask, askNodes, mayWatch, ownTenant} from "./api.js";
import {askClients, clientTable, listed, missing} from "./clients.js";
import {el, empty, notice, table, to} from "./dom.js";
import {flowLink, kKinds, sharedAsks, visibleKinds} from "./flows.js";
import {kBatch, kSmallBatch, sorted} from "./order.js";
import {payload} from "./payload.js";
import {clientName, count, time} from "./words.js";

const kFirst = 5;  // hits of each part, and kMore with each click
const kMore = 100;
const kTenants = 8;  // topics are searched tenant by tenant

/* Each part resolves to {hits, draw, isCut, scopes, notes}. A hit has a `tenant` and a `name`. */

async function clients(text, tenant, signal) {
  const answer = await askClients({contains: text, tenant}, signal);
  // The client with exactly this id may lie beyond the batch.
  const exact = answer.more ? (await ask("clients", {prefix: text, tenant, limit: 1}, signal)).clients : [];
  const all = new Map(listed([...exact, ...answer.clients], text).map((row) => [JSON.stringify(row.name), row]));
  return {hits: [...all.values()].map((row) => ({tenant: row.name.tenant, name: row.name.id, row})), isCut: answer.more, scopes: [answer.scope],
    draw: (hits, status) => clientTable(hits.map((one) => one.row), status)};
}

async function topics(text, only, signal) {
  const known = only ? {tenants: [{name: only}]} : await ask("tenants", {limit: kBatch}, signal);
  const all = [...new Set(sorted(known.tenants.map(({name}) => ({tenant: name, name}))).map((one) => one.name))];
  const found = {hits: [], scopes: [], notes: []};
  const unread = [];
  for (const tenant of all.slice(0, kTenants)) {
    const [recent, retained] = await Promise.all([ask("latest", {contains: text, tenant, by: "name", limit: kBatch}, signal),
      ask("retained", {tenant, limit: kBatch}, signal)]);
    const messages = [...retained.messages.filter((one) => one.topic.includes(text)), ...recent.messages];
    found.hits.push(...new Map(messages.map((one) => [one.topic, {...one, tenant, name: one.topic}])).values());
    found.scopes.push(recent.scope);
    found.isCut ||= recent.more;
    if (retained.more) unread.push(tenant);
  }
  if (unread.length) found.notes.push(`The retained topics of ${unread.join(", ")} are too many to search in full. One that was not used in the last hour may be missing.`);
  if (all.length > kTenants) found.notes.push(`Only the topics of these tenants were searched: ${all.slice(0, kTenants).join(", ")}. Enter another tenant above.`);
  return {...found, draw: (hits) => table([
    ["Topic", ({tenant, name}) => el("a", {href: to("topics", {topic: name, tenant})}, clientName({tenant, id: name}))],
    mayWatch() && ["Last payload", (one) => payload(one), "whole"], ["Received", (one) => time(one.received_ms), "time"],
  ].filter(Boolean), hits, {label: "Topics"})};
}

async function flows(text, tenant, signal) {
  const asks = sharedAsks(signal);
  const kinds = visibleKinds();
  const answers = await Promise.all(kinds.map((kind) => kKinds[kind].read(asks, {tenant, limit: kBatch})));
  const hits = answers.flatMap(({rows}, i) => rows.map((row) => ({...row, kind: kinds[i], topics: row.filter ?? row.keys?.topics?.join(", ") ?? ""})))
    .filter((one) => (!tenant || one.tenant === tenant) && (one.name.includes(text) || one.topics.includes(text)));
  return {hits, scopes: answers.map((one) => one.scope),
    notes: kinds.filter((_, i) => answers[i].more).map((kind) => `Only the first ${count(kBatch)} ${kind}s were searched.`),
    draw: (some) => table([["Name", (one) => flowLink(one.kind, one)], ["Kind", (one) => one.kind],
      ["Topics", (one) => (one.topics ? el("code", one.topics) : "–")]], some, {label: "Flows"})};
}

function results({hits, draw, isCut, scopes, notes = []}, text, status, nothing) {
  const rank = ({name}) => (name === text ? 0 : 1);
  const all = sorted(hits).sort((one, other) => rank(one) - rank(other));
  const box = el("div");
  const fill = (most) => box.replaceChildren(el("div",
    missing({silent: [...new Set(scopes.flatMap((one) => one.silent))]}, status),
    all.length ? draw(all.slice(0, most), status) : empty(nothing),
    (all.length > most || isCut) && el("p.count", `${count(Math.min(most, all.length))} of ${isCut ? "more than " : ""}${count([kBatch, kSmallBatch].find((size) => isCut && size <= all.length) ?? all.length)}. `,
      isCut && "The results are cut; type more of the name. ",
      all.length > most && el("button.link", {type: "button", onclick: () => fill(most + kMore)}, "Show more")),
    notes.map((one) => el("p.count", one))));
  fill(kFirst);
  return box;
}

export function show(page, {q: text = "", tenant = ownTenant()}, signal) {
  page.append(el("h1.name", text ? `Search for “${text}”` : "Search"),
    el("p.hint", "Finds the client ids, topics and flows that contain this text. Upper and lower case differ."));
  if (!text) return;
  const owner = el("input", {type: "search", id: "tenant", value: tenant, placeholder: "all", spellcheck: "false", autocapitalize: "off",
    onchange: () => location.assign(to("search", {q: text, tenant: owner.value}))});
  if (!ownTenant()) page.append(el("div.filters", el("label", "Tenant", owner)));
  if (/[/+#]/.test(text)) page.append(el("p", el("a", {href: to("topics", {topic: text, tenant})}, "Open it as a topic or filter")));
  const status = askNodes(signal)?.catch(() => null);
  for (const [title, find, nothing] of [["Clients", clients, "No client id has this text."],
    ["Topics", topics, "No retained topic, and none of the last hour, has this text."], ["Flows", flows, "No flow has this text in its name or topics."]]) {
    const box = el("div", {"aria-live": "polite"}, empty("Searching …"));
    page.append(el("section.found", el("h2", title), box));
    find(text, tenant, signal).then(async (found) => results(found, text, await status, nothing))
      .catch((error) => notice(error.message, "bad")).then((shown) => box.replaceChildren(shown));
  }
}
