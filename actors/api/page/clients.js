// Clients with search, and one client with its session.
import {ask, askNodes, mayOperate, mayWatch} from "./api.js";
import {banButton} from "./bans.js";
import {endSessions} from "./cleaning.js";
import {el, empty, facts, notice, table, to} from "./dom.js";
import {kSmallBatch, paged, sorted} from "./order.js";
import {payload} from "./payload.js";
import {confirmed} from "./plan.js";
import {receipts} from "./receipts.js";
import {countsText, reasonText, story} from "./story.js";
import {clientName, count, duration, kOwnIds, nodeName, ownName, plural, size, time, withRemoteText} from "./words.js";

const kNever = 4294967295;  // ClientInfo::expires_s
const kTraceLines = 200;
const kSoonS = 30 * 86400;  // for the end of a certificate

export function show(page, parameters, signal, name) {
  return name === "client" ? showOne(page, parameters, signal) : showAll(page, parameters, signal);
}

export const clientLink = (tenant, id) =>
  (id.startsWith(kOwnIds) ? ownName(id) : el("a", {href: to("client", {tenant, id})}, clientName({tenant, id})));

export const topicLink = (tenant, topic) => el("a", {href: to("topics", {topic, tenant})}, el("code", topic));

function state(client) {
  if (!client.connected) return el("span.state", client.persistent ? "away" : "no session");
  return client.state ? el("span.state.warn", client.state) : el("span.state.good", "connected");
}

/** What nodes that did not answer would have known is missing. */
export function missing(scope, status) {
  if (!scope.silent.length) return null;
  return notice(`Without ${scope.silent.map((id) => nodeName(status, id)).join(", ")}: no answer in time.`, "warn");
}

export const askClients = (parameters, signal) => ask("clients", {...parameters, limit: kSmallBatch}, signal);

/** On a phone, each client takes one line. */
export function clientTable(rows, status) {
  return el("div.brief", table([
    ["Client", ({name}) => el("a", {href: to("client", name)}, clientName(name))],
    ["State", state],
    ["Since", (one) => (one.since_ms ? time(one.since_ms) : "–"), "time"],
    ["Node", (one) => nodeName(status, one.node)],
    ["Address", (one) => one.address || "–"],
    rows.some((one) => one.user) && ["User", (one) => one.user || "–"],
    ["Subscriptions", (one) => count(one.subscriptions), "number"],
    ["Waiting", (one) => count(one.queued), "number"],
  ].filter(Boolean), rows, {label: "Clients"}));
}

/** The node's own clients are listed only for a text that asks for them. */
export const listed = (clients, text = "") => clients.filter(({name}) => text.startsWith(kOwnIds) || !name.id.startsWith(kOwnIds));

function showAll(page, {from, ...parameters}, signal) {
  const text = (id, placeholder = "begins with …") =>
    el("input", {type: "search", id, value: parameters[id] ?? "", spellcheck: "false", placeholder});
  const choice = (id, options) => el("select", {id},
    options.map(([value, title]) => el("option", {value, selected: value === parameters[id]}, title)));
  const fields = [["Start of the id", text("prefix")], ["Part of the id", text("contains", "contains …")],
    ["User", text("user")], ["Address", text("address")],
    ["State", choice("state", [["", "any"], ["connected", "connected"], ["away", "away"]])],
    ["Order", choice("sort", [["", "by client id"], ["queue", "longest queue"]])]];
  const search = el("form.filters", {role: "search", onsubmit: (event) => {
    event.preventDefault();
    const wanted = fields.map(([, field]) => [field.id, field.value]).filter(([, value]) => value);
    const next = to("clients", Object.fromEntries(wanted));
    if (next === location.hash) list();
    else location.hash = next;
  }},
  fields.map(([title, field]) => el("label", title, field)), el("button.primary", {type: "submit"}, "Filter"));
  const result = el("div", {"aria-live": "polite"}, empty("Asking the nodes …"));
  const isFiltered = fields.some(([, field]) => field.value);
  let draw = null;
  const list = async () => {
    try {
      const [status, answer] = await Promise.all([askNodes(signal), askClients(parameters, signal)]);
      const found = listed(answer.clients, parameters.prefix || parameters.contains);
      const last = answer.clients.at(-1)?.name;
      draw = () => {
        const [rows, pages] = paged(parameters.sort ? found : sorted(found, (one) => one.name.id), {noun: "client", from,
          next: answer.more && !parameters.sort && {after_tenant: last?.tenant, after_id: last?.id}, isLater: parameters.after_id,
          link: (more) => to("clients", {...parameters, ...more})});
        result.replaceChildren(el("div", missing(answer.scope, status),
          rows.length ? clientTable(rows, status) : empty(isFiltered ? "No client matches." : "No client is connected, and none has a persistent session."),
          pages ?? (rows.length > 0 && el("p.count", plural(rows.length, "client"))),
          answer.more && parameters.sort && el("p.count", "Clients with shorter queues are left out.")));
      };
      draw();
    } catch (error) {
      if (!signal.aborted) result.replaceChildren(notice(error.message, "bad"));
    }
  };
  page.append(el("h1", "Clients"), el("details.narrowing", {open: isFiltered || innerWidth > 640}, el("summary", "Filter"), search),
    result, el("div.tools", endSessions(parameters.prefix, list)));
  list();
  return ({from: next, ...rest}) => {  // another page of this batch needs no request
    if (!draw || next === undefined || to("clients", rest) !== to("clients", parameters)) return false;
    from = next;
    draw();
    scrollTo(0, 0);
    return true;
  };
}

function certificate({subject, issuer, ends_ms: ends}) {
  const left = (ends - Date.now()) / 1000;
  return [["Certificate", `${subject}, by ${issuer}`], ["Certificate ends",
    el(`span.state.${left <= 0 ? "bad" : left < kSoonS ? "warn" : "good"}`, time(ends) + (left > 0 ? `, in ${duration(left)}` : ""))]];
}

function details(client, certificates, status) {
  const ends = !client.persistent ? "with its connection" :
    client.expires_s === kNever ? "never" : `${duration(client.expires_s)} after its connection`;
  return facts([
    ["State", state(client)],
    client.since_ms && [client.connected ? "Connected since" : "Away since",
      `${time(client.since_ms)}, for ${duration((Date.now() - client.since_ms) / 1000)}`],
    client.last_reason && ["Last connection", reasonText(client.last_reason)],
    client.connected && ["Node", nodeName(status, client.node)],
    client.connected && ["Address", client.address],
    client.listener && ["Listener", `port ${client.listener}`],
    ["User", client.user || "anonymous"],
    client.connected && ["Protocol", `MQTT ${client.version}`],
    client.connected && ["Last packet", `${duration(client.silent_ms / 1000)} ago` +
      (client.keep_alive_s ? `, expected every ${duration(client.keep_alive_s)}` : "")],
    client.connected && ["On the way", `${plural(client.in_flight, "message")} not acknowledged, ` +
      `${size(client.unsent_bytes)} not sent`],
    client.counts.received_bytes && ["Traffic", countsText(client.counts)],
    ...certificates.flatMap(certificate),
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
  ], sorted(answer.subscriptions, (one) => one.filter), {label: "Subscriptions"});
}

/** `live`: followed with QoS 0, whatever they were published with. */
export function messages(rows, label, live = false, more = []) {
  return table([
    ["Topic", (one) => (one.tenant ? topicLink(one.tenant, one.topic) : el("code", one.topic))],
    mayWatch() && ["Payload", (one) => payload(one), "whole"],
    ["Size", (one) => size(one.bytes), "number"],
    !live && ["QoS", (one) => one.qos, "number"],
    ["Received", (one) => time(one.received_ms), "time"],
    ...more,
  ].filter(Boolean), rows, {label});
}

function published(tenant, answer) {
  if (!answer.messages.length) return empty("Nothing was seen in the last hour. Under a heavy load, only a sample is kept.");
  return table([
    ["Topic", (one) => topicLink(tenant, one.topic)],
    mayWatch() && ["Last payload", (one) => payload(one), "whole"],
    ["Received", (one) => time(one.received_ms), "time"],
  ].filter(Boolean), answer.messages, {label: "Published messages"});
}

function actions(client, status, reload, fail) {
  const {tenant, id} = client.name;
  const act = (operation, title, text, word) => () =>
    confirmed(title, text, word, operation, {tenant, id}).then((done) => done && reload(done), fail);
  const name = clientName(client.name);
  return el("div.actions",
    banButton(client),
    client.connected && el("button", {type: "button", onclick: act("disconnect", "Disconnect the client?",
      `The connection of ${name} is closed. ${client.persistent ? "Its session stays, and it" : "It"} may connect again at once.`, "Disconnect")},
    "Disconnect"),
    el("button.danger", {type: "button", onclick: act("end", "End the session?",
      `${name} loses its subscriptions and the messages that wait for it.`, "End session")}, "End session"));
}

/** A button, and below it the packets of the client as they pass, the newest first. */
function trace(name, signal) {
  const result = el("div");
  let running = null;
  const follow = async (mine) => {
    let lines = [];
    let leftOut = 0;
    for (let after = ""; running === mine && !signal.aborted;) {
      const answer = await ask("trace", {...name, after}, signal);
      if (running !== mine) return;
      after = answer.next;
      leftOut += answer.left_out;
      lines = answer.lines.reverse().concat(lines).slice(0, kTraceLines);
      result.replaceChildren(el("div",
        answer.busy && notice("Some nodes have too many other traces.", "warn"),
        leftOut > 0 && notice(`Too fast: ${plural(leftOut, "line")} left out.`, "warn"),
        !lines.length ? empty("No packet yet.") : table([
          ["Event", (one) => `${one.event} ${one.packet}`],
          ["Topic", (one) => el("code", one.topic || "–")],
          ["Details", (one) => withRemoteText(one.reason, one) || "–"],
          ["Time", (one) => time(one.at_ms), "time"],
        ], lines, {label: "Trace"})));
      await new Promise((resolve) => setTimeout(resolve, answer.more ? 20 : 1000));
    }
  };
  const toggle = () => {
    running = running ? null : {};
    button.textContent = running ? "Stop" : "Trace";
    if (!running) return;
    follow(running).catch((error) => {
      if (running) toggle();
      result.prepend(notice(error.message, "bad"));
    });
  };
  const button = el("button", {type: "button", onclick: toggle}, "Trace");
  return el("div", el("div.heading", el("h2", "Packets"), button), result);
}

function showOne(page, {tenant, id = ""}, signal) {
  const result = el("div", empty("Asking the nodes …"));
  page.append(el("p.back", el("a", {href: "#/clients"}, "All clients")), el("h1.name", clientName({tenant, id})), result,
    receipts({tenant, id}, signal), trace({tenant, id}, signal));
  const fail = (error) => {
    if (!signal.aborted) result.prepend(notice(error.message, "bad"));
  };
  const load = async () => {
    const [answer, queue, latest, status] = await Promise.all([
      ask("client", {tenant, id, limit: 200}, signal), ask("queue", {tenant, id, limit: 20}, signal),
      ask("latest", {tenant, client: id, limit: 20}, signal), askNodes(signal)]);
    const [client] = answer.client;
    const past = el("div", el("h2", "What it sent"), published(tenant, latest),
      latest.more && el("p.count", `Its ${latest.messages.length} most recent topics.`), story({tenant, id}, answer.story, status, signal));
    if (!client) {
      result.replaceChildren(...[missing(answer.scope, status), empty("This client is not connected and has no session."), past]
        .filter(Boolean));
      return;
    }
    result.replaceChildren(...[
      missing(answer.scope, status),
      details(client, answer.certificate, status),
      mayOperate() && actions(client, status, load, fail),
      past,
      el("h2", "Subscriptions"), subscriptions(answer),
      answer.more && el("p.count", "There are more: see skald ctl."),
      el("h2", "Waiting messages"),
      queue.messages.length ? messages(queue.messages, "Waiting messages") : empty("None."),
      queue.more && el("p.count", `The first ${count(queue.messages.length)} of ${count(client.queued)}.`),
    ].filter(Boolean));
  };
  load().catch(fail);
}
