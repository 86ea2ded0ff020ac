// Clients with search, and one client with its session.
import {ask, command, mayOperate, mayWatch} from "./api.js";
import {banButton} from "./bans.js";
import {confirm, el, empty, facts, notice, table, to} from "./dom.js";
import {clientName, count, duration, nodeName, plural, size, time} from "./words.js";

const kNever = 4294967295;  // ClientSeen::expires_s

export function show(page, parameters, signal, name) {
  return name === "client" ? showOne(page, parameters, signal) : showAll(page, parameters, signal);
}

const link = (client) =>
  el("a", {href: to("client", {tenant: client.name.tenant, id: client.name.id})}, clientName(client.name));

function state(client) {
  if (!client.connected) return el("span.state", "away");
  return client.state ? el("span.state.warn", client.state) : el("span.state.good", "connected");
}

/** What nodes that did not answer would have known is missing. */
export function missing(scope, status) {
  if (!scope.silent.length) return null;
  return notice(`Without ${scope.silent.map((id) => nodeName(status, id)).join(", ")}: no answer in time.`, "warn");
}

function showAll(page, parameters, signal) {
  const field = el("input", {type: "search", id: "prefix", value: parameters.prefix ?? "", spellcheck: "false",
    placeholder: "begins with …"});
  const address = el("input", {type: "search", id: "address", value: parameters.address ?? "", spellcheck: "false",
    placeholder: "begins with …"});
  const search = el("form.search", {role: "search", onsubmit: (event) => {
    event.preventDefault();
    const wanted = {prefix: field.value, address: address.value};
    const next = to("clients", Object.fromEntries(Object.entries(wanted).filter(([, value]) => value)));
    if (next === location.hash) list(true);
    else location.hash = next;
  }},
  el("label", {for: "prefix"}, "Client id"), field, el("label", {for: "address"}, "Address"), address,
  el("button.primary", {type: "submit"}, "Search"));
  const result = el("div", {"aria-live": "polite"});
  page.append(el("h1", "Clients"), search, result);
  let rows = [];

  const draw = (answer, status) => {
    const more = answer.more && el("button", {type: "button", onclick: () => list(false)}, "Show more");
    const columns = [
      ["Client", link],
      ["State", state],
      ["Node", (one) => nodeName(status, one.node)],
      ["Address", (one) => one.address || "–"],
      rows.some((one) => one.user) && ["User", (one) => one.user || "–"],
      ["Subscriptions", (one) => count(one.subscriptions), "number"],
      ["Waiting", (one) => count(one.queued), "number"],
    ].filter(Boolean);
    result.replaceChildren(...[
      missing(answer.scope, status),
      rows.length ? table(columns, rows, {label: "Clients"}) : empty("No client fits."),
      rows.length ? el("p.count", answer.more ? `The first ${count(rows.length)}` : plural(rows.length, "client")) : null,
      more].filter(Boolean));
  };
  const list = async (fresh) => {
    const last = fresh ? undefined : rows.at(-1)?.name;
    try {
      const [answer, status] = await Promise.all([
        ask("clients", {...parameters, limit: 50, after_tenant: last?.tenant, after_id: last?.id}, signal),
        ask("status", {}, signal)]);
      rows = fresh ? answer.clients : rows.concat(answer.clients);
      draw(answer, status);
    } catch (error) {
      if (!signal.aborted) result.replaceChildren(notice(error.message, "bad"));
    }
  };
  list(true);
}

function details(client, status) {
  const ends = !client.persistent ? "with its connection" :
    client.expires_s === kNever ? "never" : `${duration(client.expires_s)} after its connection`;
  return facts([
    ["State", state(client)],
    client.connected && ["Node", nodeName(status, client.node)],
    client.connected && ["Address", client.address],
    ["User", client.user || "anonymous"],
    client.connected && ["Protocol", `MQTT ${client.version}`],
    client.connected && ["Last packet", `${duration(client.silent_ms / 1000)} ago` +
      (client.keep_alive_s ? `, expected every ${duration(client.keep_alive_s)}` : "")],
    client.connected && ["On the way", `${plural(client.in_flight, "message")} not acknowledged, ` +
      `${size(client.unsent_bytes)} not sent`],
    ["Session ends", ends],
    ["Waiting", `${plural(client.queued, "message")}, ${size(client.queued_bytes)}`],
  ]);
}

function subscriptions(answer) {
  const options = (one) => [one.no_local && "not its own messages", one.retain_as_published && "keeps the retain flag"]
    .filter(Boolean).join(", ") || "–";
  if (!answer.subscriptions.length) return empty("No subscriptions.");
  return table([
    ["Topic filter", (one) => el("code", one.filter)],
    ["QoS", (one) => one.qos, "number"],
    ["Options", options],
  ], answer.subscriptions, {label: "Subscriptions"});
}

/** `live`: followed with QoS 0, whatever they were published with. */
export function messages(rows, label, live = false) {
  return table([
    ["Topic", (one) => el("code", one.topic)],
    mayWatch() && ["Payload", (one) => el("code.payload", one.payload + (one.bytes > 256 ? " …" : ""))],
    ["Size", (one) => size(one.bytes), "number"],
    !live && ["QoS", (one) => one.qos, "number"],
    ["Received", (one) => time(one.received_ms), "time"],
  ].filter(Boolean), rows, {label});
}

function actions(client, status, reload, fail) {
  const {tenant, id} = client.name;
  const act = (operation, title, text, word) => async () => {
    if (!await confirm(title, text, word)) return;
    command(operation, {tenant, id}).then(reload, fail);
  };
  const name = clientName(client.name);
  return el("div.actions",
    banButton(client),
    client.connected && el("button", {type: "button", onclick: act("disconnect", "Disconnect the client?",
      `The connection of ${name} is closed. ${client.persistent ? "Its session stays, and it" : "It"} may connect again at once.`, "Disconnect")},
    "Disconnect"),
    el("button.danger", {type: "button", onclick: act("end", "End the session?",
      `${name} loses its subscriptions and ${plural(client.queued, "waiting message")}.`, "End session")}, "End session"));
}

function showOne(page, {tenant, id = ""}, signal) {
  const result = el("div", empty("Asking the nodes …"));
  page.append(el("p.back", el("a", {href: "#/clients"}, "All clients")), el("h1.name", clientName({tenant, id})), result);
  const fail = (error) => {
    if (!signal.aborted) result.prepend(notice(error.message, "bad"));
  };
  const load = async () => {
    const [answer, queue, status] = await Promise.all([
      ask("client", {tenant, id, limit: 200}, signal), ask("queue", {tenant, id, limit: 20}, signal),
      ask("status", {}, signal)]);
    const [client] = answer.client;
    if (!client) {
      result.replaceChildren(...[missing(answer.scope, status), empty("This client is not connected and has no session.")]
        .filter(Boolean));
      return;
    }
    result.replaceChildren(...[
      missing(answer.scope, status),
      details(client, status),
      mayOperate() && actions(client, status, load, fail),
      el("h2", "Subscriptions"), subscriptions(answer),
      answer.more && el("p.count", "There are more: see skald ctl."),
      el("h2", "Waiting messages"),
      queue.messages.length ? messages(queue.messages, "Waiting messages") : empty("None."),
      queue.more && el("p.count", `The first ${count(queue.messages.length)} of ${count(client.queued)}.`),
    ].filter(Boolean));
  };
  load().catch(fail);
}
