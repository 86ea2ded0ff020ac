// A client's story: what the nodes remember, and what a stream of presence events has kept.
import {ask, mayWatch, ownTenant} from "./api.js";
import {el, empty, table} from "./dom.js";
import {count, nodeName, plural, size, time} from "./words.js";

const kPresence = "$SYS/brokers/";
const kReasons = {
  normal: "It said goodbye", tcp_closed: "The connection broke", keepalive_timeout: "It was silent for too long",
  takenover: "A newer connection took its session", discarded: "A newer connection began a new session",
  kicked: "An operator disconnected it", not_authorized: "It was not authorized",
  protocol_error: "It broke a rule of MQTT", quota_exceeded: "It exceeded a limit",
  server_shutting_down: "Its node sent it away", internal_error: "Its node could not serve it", node_down: "Its node failed",
  bad_credentials: "Its user name or password was wrong", client_id_invalid: "Its client id is not allowed",
  server_busy: "Its node was busy",
};
const kColours = {connected: ".good", refused: ".bad"};

export const reasonText = (reason) => kReasons[reason] ?? reason;

export const countsText = (one) =>
  `${plural(one.received, "message")} (${size(one.received_bytes)}) from it, ${count(one.sent)} (${size(one.sent_bytes)}) to it`;

function events(rows, label, node) {
  const why = (one) => [reasonText(one.reason), one.detail].filter(Boolean).join(": ") +
    (one.times > 1 ? ` (${count(one.times)} times since ${time(one.began_ms)})` : "");
  return table([
    ["Time", (one) => time(one.at_ms), "time"],
    ["Event", (one) => el(`span.state${kColours[one.event] ?? ""}`, one.event)],
    ["Reason", (one) => why(one) || "–"], ["Node", node], ["Address", (one) => one.address],
    ["User", (one) => one.user || "–"],
    ["Traffic", (one) => (one.counts?.received_bytes ? countsText(one.counts) : "–")],
  ], rows, {label});
}

/** The client's presence events, the newest first; none if no stream keeps them. */
async function kept({tenant, id}, signal) {
  const {streams} = await ask("streams", {tenant: tenant || ownTenant() || "default", limit: 1000}, signal);
  const stream = streams.find(({filter}) => [`${kPresence}#`, `${kPresence}+/clients/#`].includes(filter));
  if (!stream) return [];
  const level = id.replace(/[/+#%\p{Cc}\p{Noncharacter_Code_Point}]/gu, encodeURIComponent);
  const {messages} = await ask("history",
    {tenant, stream: stream.name, filter: `${kPresence}+/clients/${level}/+`, newest_first: true, limit: 50}, signal);
  return messages.map(({payload, encoding}) => JSON.parse(encoding === "text" ? payload :
    new TextDecoder().decode(Uint8Array.from(atob(payload), (one) => one.charCodeAt(0))))).map((one) => ({
    at_ms: one.ts, event: one.connected ? "connected" : "disconnected", reason: one.reason, node: one.node,
    address: one.ipaddress, user: one.username === "undefined" ? "" : one.username}));
}

export function story(name, rows, status, signal) {
  const section = el("section", el("h2", "Last connections"),
    rows.length ? events(rows, "Last connections", (one) => nodeName(status, one.node)) : empty("No node remembers one."));
  if (!mayWatch()) return section;
  kept(name, signal).then(
    (all) => all.length && section.append(el("h2", "Kept presence events"), events(all, "Kept presence events", (one) => one.node)),
    (error) => section.append(empty(`The kept presence events cannot be read: ${error.message}`)));
  return section;
}
