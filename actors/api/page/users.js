// Users, roles, tenants, tokens of the API, and what was denied.
import {ask, ownTenant} from "./api.js";
import {purgeTenant} from "./cleaning.js";
import {el, empty, table, to} from "./dom.js";
import {action, actionColumn, change, reloading, state} from "./manage.js";
import {kBatch, paged, sorted} from "./order.js";
import {count, duration, time} from "./words.js";

const kName = {name: "name", title: "Name", required: true};
const kRoles = {name: "roles", title: "Roles", hint: "Separated by commas. all and none are built in. A new user without one gets the default role."};
const kClientId = {name: "client_id", title: "Client id", hint: "The only client id that the user may use. Leave empty for any."};
const kPassword = {name: "password", title: "Password", type: "password", hint: "Empty: Skald generates a secret, which is best for devices."};
const kKeepOld = [
  {name: "keep_old", title: "Keep the old secret for", hint: "Such as 30d. Leave empty to end it now."},
  {name: "until_end", title: "The old secret ends", options: [[false, "earlier, when the new one is used"], [true, "only after that time"]],
    hint: "Choose the second if several clients share the user."}];
const keptOld = ({keep_old, until_end, ...rest}) => ({...rest, ...(keep_old && {keep_old}), ...(until_end === "true" && {until_end: true})});
const kRules = {name: "rules", title: "Rules", rows: 6, required: true, placeholder: "allow publish sensors/%u/#",
  hint: "One per line: allow|deny publish|subscribe|all FILTER. The first matching rule decides. For each user: limit stored-bytes-per-second SIZE, limit delayed-messages NUMBER."};
const kTokenRole = {name: "role", title: "Role", options: ["read", "watch", "operate", "publish", "send", "disabled"].map((one) => [one, one])};
const kRestrictions = [
  {name: "tenant", title: "Tenant", hint: "The only tenant that the token reaches. Leave empty for the whole cluster."},
  {name: "topics", title: "Topics", hint: "For the roles publish and send: topic filters, separated by commas. Leave empty for #."},
  {name: "expires", title: "Expires after", hint: "Such as 90d. Leave empty for never."}];

const short = (name) => name.replace(/^default\/(?=[^/]*$)/, "");
const enabled = (one) => state(!one.disabled, "enabled", "disabled");
const source = (one) => (one.source === "file" ? "configuration" : "stored");
const ifStored = (buttons) => actionColumn((one) => (one.source === "file" ? [] : buttons(one)));

const remove = (noun, {name}, text, then) => action("Delete",
  {title: `Delete ${short(name)}?`, text, kind: "danger", request: () => [`${noun}-delete`, {name}]}, then);

function toggle(noun, {name, disabled}, then) {
  const word = disabled ? "Enable" : "Disable";
  return action(word, {title: `${word} ${short(name)}?`, request: () => [`${noun}-${word.toLowerCase()}`, {name}],
    text: disabled ? "Its clients may connect again." : "Its clients are closed and kept out."}, then);
}

const adder = (word, operation, fields, then) =>
  action(word, {kind: "primary", fields, request: (values) => [operation, values]}, then);

/** For each list: the buttons above it, and its columns. */
const kLists = {
  users: (then) => [[
    adder("Add user", "user-add", [{...kName, hint: ownTenant() ? `Logs in as ${ownTenant()}/NAME.` : "USER, or TENANT/USER"},
      kPassword, kRoles, kClientId], then),
    action("Import", {title: "Import users", fields: [
      {name: "generate", title: "Each line is", options: [[false, "NAME:HASH"], [true, "a name, which gets a secret"]]},
      {name: "lines", title: "Users", rows: 6, required: true, hint: "For more than some hundred: skald ctl user import FILE"},
      kRoles, ...kKeepOld], request: (values) => ["user-import", keptOld(values)]}, then),
  ], [
    ["User", (one) => short(one.name)], ["State", enabled], ["Logs in by", (one) => one.login],
    ["Roles", (one) => one.roles.replaceAll(",", ", ") || (one.default_roles ? `${one.default_roles} (default)` : "–")],
    ["Client id", (one) => one.client_id || "any"], ["Source", source],
    ...ifStored((one) => [
      change(`Change ${short(one.name)}`, "user-change", one, [kRoles, kClientId], then, (value) => value || "-"),
      action("New secret", {text: `The clients of ${short(one.name)} are closed when the old one ends, and need the new one.`, fields: [kPassword, ...kKeepOld],
        request: (values) => ["user-change", {name: one.name, ...keptOld(values), generate: !values.password}]}, then),
      toggle("user", one, then), remove("user", one, "Its clients are closed and kept out.", then)]),
  ]],
  roles: (then) => [[adder("Set role", "role-set", [kName, kRules], then)], [
    ["Role", (one) => one.name], ["Rules", (one) => el("code.payload", one.rules.trim()), "whole"],
    ...actionColumn((one) => [change(`Change ${one.name}`, "role-set", one, [kRules], then),
      remove("role", one, "This works only if no user has the role.", then)]),
  ]],
  tenants: (then) => [[adder("Add tenant", "tenant-add", [kName], then), purgeTenant()], [
    ["Tenant", (one) => el("a", {href: to("users", {prefix: `${one.name}/`})}, one.name)], ["State", enabled], ["Source", source],
    ...ifStored((one) => [toggle("tenant", one, then), remove("tenant", one, "Its tokens, sessions, queues, messages and bans are deleted.", then)]),
  ]],
  tokens: (then) => [[adder("Add token", "token-add", [kName, kTokenRole, ...kRestrictions], then)], [
    ["Token", (one) => one.name], ["Role", (one) => one.role], ["Tenant", (one) => one.tenant || "–"],
    ["Topics", (one) => one.topics || "–"], ["Source", source],
    ["Expires", (one) => (one.expired ? "expired" : one.expires_ms ? time(one.expires_ms) : "never"), "time"],
    ["Last used", (one) => (one.used_ms ? time(one.used_ms) : "–"), "time"],
    ...ifStored((one) => [change(`Change ${one.name}`, "token-change", one, [kTokenRole], then),
      remove("token", one, "The token will no longer work for the API or this page.", then)]),
  ]],
  denials: (then) => [[el("button", {onclick: then}, "Refresh")], [
    ["Last", (one) => `${duration(one.ago_ms / 1000)} ago`, "time"], ["Times", (one) => count(one.count), "number"],
    ["Client", (one) => one.client_id], ["User", (one) => short(`${one.tenant}/${one.user}`) || "–"],
    ["Action", (one) => one.action, "time"], ["Topic", (one) => one.topic], ["Rule", (one) => one.rule],
  ]],
};

export const lists = () => (ownTenant() ? ["users", "denials"] : Object.keys(kLists));

export function show(page, {list: wanted, prefix = "", after, from}, signal) {
  const list = lists().includes(wanted) ? wanted : "users";
  const title = (name) => name[0].toUpperCase() + name.slice(1);
  page.append(el("h1", title(list)));
  const field = el("input", {type: "search", value: prefix, "aria-label": "Name", placeholder: "Name begins with …"});
  const search = !["tokens", "denials"].includes(list) && el("form", {role: "search", onsubmit: (event) => {
    event.preventDefault();
    location.hash = to("users", {list, prefix: field.value});
  }}, field, el("button", "Search"));
  reloading(page, signal, async (reload) => {
    const answer = await ask(list, search ? {prefix, after, limit: kBatch} : {}, signal);
    const all = answer[list];
    const [rows, pages] = paged(list === "denials" ? all : sorted(all, (one) => short(one.name)), {noun: list.slice(0, -1), from,
      next: search && answer.more && {after: all.at(-1).name}, isLater: after, link: (next) => to("users", {list, prefix, after, ...next})});
    const [buttons, columns] = kLists[list](reload);
    return [el("div.tools", buttons, search), rows.length ? table(columns, rows, {label: title(list)}) : empty(`No ${list}.`), pages];
  });
}
