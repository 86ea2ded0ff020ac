// The nodes with their versions and drains, listeners and backups.
import {ask} from "./api.js";
import {backupsSection} from "./backups.js";
import {missing} from "./clients.js";
import {el, table} from "./dom.js";
import {apiSection} from "./http.js";
import {action, actionColumn, reloading, state} from "./manage.js";
import {sorted} from "./order.js";
import {duration, nodeName, time} from "./words.js";

const kSoonS = 30 * 86400;  // for the end of a certificate

function nodeState(node) {
  if (!node.connected) return el("span.state.bad", `silent for ${duration(node.silent_ms / 1000)}`);
  const trouble = node.leaves ? "is being removed" : node.drains ? "drained" : !node.epoch && "does not serve";
  return state(!trouble, "serves", trouble);
}

function drain({id, name, drains}, then) {
  if (drains) return action("End drain", {text: `${name} takes clients again.`, request: () => ["drain", {node: id, on: false}]}, then);
  return action("Drain", {title: `Drain ${name}?`, text: "It takes no new clients, and sends its clients to other nodes.",
    fields: [{name: "rate", title: "Clients a second", value: "100", hint: "0 keeps the connected clients."}],
    request: (values) => ["drain", {node: id, ...values}]}, then);
}

function certificate({certificate_ends_ms: ends}) {
  if (!ends) return "–";
  const left = (ends - Date.now()) / 1000;
  return el(`span.state.${left <= 0 ? "bad" : left < kSoonS ? "warn" : "good"}`, `${left <= 0 ? "ended" : "until"} ${time(ends)}`);
}

export function show(page, _, signal) {
  page.append(el("h1", "Nodes"));
  reloading(page, signal, async (reload) => {
    const [status, versions, {listeners}, stats, backups] =
      await Promise.all(["status", "versions", "listeners", "stats", "backups"]
        .map((name) => ask(name, {}, signal)));
    const node = ["Node", (one) => nodeName(status, one.node)];
    return [missing(versions.scope, status), table([
      ["Node", (one) => nodeName(status, one.id) + (one.edge ? " (edge)" : "")], ["State", nodeState],
      ["Address", (one) => one.address || "–"],
      ["Version", ({id}) => versions.nodes.find((one) => one.node === id)?.version ?? "–"],
      ["Serves since", (one) => (one.epoch ? time(one.epoch) : "–"), "time"],
      ...(status.nodes.length > 1 ? actionColumn((one) => drain(one, reload)) : []),
    ], sorted(status.nodes), {label: "Nodes"}),
    el("h2", "Listeners"), table([
      ["Address", (one) => one.address], node,
      ["Protocol", (one) => one.protocol + (one.tls ? " over TLS" : "") + (one.proxy ? ", behind a proxy" : "")],
      ["Certificate", certificate],
    ], sorted(listeners, node[1]), {label: "Listeners"}),
    backupsSection(backups, status), apiSection(stats, status)];
  });
}
