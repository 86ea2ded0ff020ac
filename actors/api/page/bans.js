// The bans that are in force, and the button by which a client is banned.
import {ask, ownTenant} from "./api.js";
import {el, empty, table, to} from "./dom.js";
import {action, actionColumn, reloading} from "./manage.js";
import {kBatch, paged, sorted} from "./order.js";
import {clientName, time} from "./words.js";

const kKinds = {client: "client id", user: "user", address: "address or network"};
const kTerms = [
  {name: "seconds", title: "For", options: [[3600, "an hour"], [86400, "a day"], [604800, "a week"], [0, "ever"]]},
  {name: "reason", title: "Reason", hint: "For operators; the client is not told."}];

const mayBan = ([kind]) => kind !== "address" || !ownTenant();

export function banButton(client) {
  const names = {client: client.name.id, user: client.user, address: client.address.replace(/^\[|\]?:\d+$/g, "")};
  const options = Object.entries(names).filter(mayBan).filter(([, name]) => name).map(([kind, name]) => [kind, `${kind} ${name}`]);
  return action("Ban", {title: `Ban ${clientName(client.name)}`, kind: "danger",
    fields: [{name: "kind", title: "Keep out", options}, ...kTerms],
    request: (values) => ["ban", {...values, name: names[values.kind], tenant: values.kind === "address" ? "" : client.name.tenant}],
  }, () => location.assign(to("bans")));
}

export function show(page, {after, from}, signal) {
  page.append(el("h1", "Bans"));
  reloading(page, signal, async (reload) => {
    const {bans, next} = await ask("bans", {after, limit: kBatch}, signal);
    const [rows, pages] = paged(sorted(bans), {noun: "ban", from, next: next && {after: next}, isLater: after,
      link: (more) => to("bans", {after, ...more})});
    return [el("div.tools", action("Add ban", {kind: "primary", request: (values) => ["ban", values], fields: [
      {name: "kind", title: "Keep out", options: Object.entries(kKinds).filter(mayBan)},
      {name: "name", title: "Name", required: true, hint: !ownTenant() && "A network is written like 192.0.2.0/24."},
      !ownTenant() && {name: "tenant", title: "Tenant", hint: "For a client id or user. Leave empty for the default tenant."},
      ...kTerms].filter(Boolean)}, reload)),
    !bans.length ? empty("Nobody is banned.") : table([
      ["Name", (one) => clientName({tenant: one.tenant, id: one.name})],
      ["Kind", (one) => kKinds[one.kind]],
      ["Until", (one) => (one.until_ms ? time(one.until_ms) : "for ever"), "time"],
      ["Reason", (one) => one.reason || "–"],
      ...actionColumn(({kind, name, tenant}) =>
        action("Lift", {title: `Lift the ban of ${name}?`, request: () => ["unban", {kind, name, tenant}]}, reload)),
    ], rows, {label: "Bans"}), pages];
  });
}
