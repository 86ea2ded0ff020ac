// The scheduled backups of each node.
import {docsLink} from "./docs.js";
import {el, empty, table} from "./dom.js";
import {sorted} from "./order.js";
import {count, duration, nodeName, size, time} from "./words.js";

const kColours = {ok: "good", running: "good", due: "warn", failed: "bad"};

export function backupsSection({backups, scope}, status) {
  const last = (one) => (one.last_ms ? `${time(one.last_ms)}, ${duration((Date.now() - one.last_ms) / 1000)} ago` : "never");
  return el("section", el("h2", "Backups"), !backups.length ? empty([`No node ${scope.silent.length ? "that has answered " : ""}makes backups by schedule. `, docsLink("backups")]) : table([
    ["Node", (one) => nodeName(status, one.node)],
    ["State", (one) => el(`span.state.${kColours[one.state] ?? "warn"}`, one.state)],
    ["Last success", last], ["Size", (one) => size(one.bytes), "number"], ["Kept", (one) => count(one.kept), "number"],
    ["Next", (one) => time(one.next_ms), "time"], ["File", (one) => el("code", one.file || "–")],
    backups.some((one) => one.error) && ["Error", (one) => one.error || "–"],
  ].filter(Boolean), sorted(backups, (one) => nodeName(status, one.node)), {label: "Backups"}));
}
