// Shows the view that the address names, and asks for a token when the node wants one.
import {ask, mayRead, ownTenant, token} from "./api.js";
import {docsAddress, docsLink} from "./docs.js";
import {el, notice, tabs, to} from "./dom.js";
import * as bans from "./bans.js";
import * as clients from "./clients.js";
import * as flow from "./flow.js";
import * as flows from "./flows.js";
import * as journal from "./journal.js";
import * as limits from "./limits.js";
import * as nodes from "./nodes.js";
import * as overview from "./overview.js";
import * as problem from "./problems.js";
import * as queues from "./queues.js";
import * as ranges from "./ranges.js";
import * as search from "./search.js";
import * as topics from "./topics.js";
import * as traffic from "./traffic.js";
import * as usage from "./usage.js";
import * as users from "./users.js";

const kTenantViews = {"": limits, problem, clients, client: clients, flows, flow, queues, usage, topics, traffic, users, bans, search};
const kAllViews = {...kTenantViews, "": overview, journal, ranges, nodes};
/** The entries of the bar: title, tabs by their addresses, and further views. */
const kEntries = [
  ["Overview", {"": "Now", usage: "Usage", journal: "Journal"}, "problem"],
  ["Topics", {topics: "Topics"}],
  ["Clients", {clients: "All clients", traffic: "Traffic"}, "client"],
  ["Flows", {flows: "Flows"}, "flow", "queues"],
  ["Access", {users: "Users", "users?list=roles": "Roles", "users?list=tenants": "Tenants", "users?list=tokens": "Tokens",
    "users?list=denials": "Denials", bans: "Bans"}],
  ["Cluster", {nodes: "Nodes", ranges: "Ranges"}],
];
const content = document.getElementById("content");
const bar = document.getElementById("bar");
const logOut = document.getElementById("leave");
const finder = document.querySelector("#search input");
let leave = () => {};  // ends what the present view has begun
let stays = () => false;  // lets the present view take a new address; true if it has
let known;  // the token whose role and tenant the node has told; null for a login by a proxy

function parse(address) {
  const [name, query = ""] = address.replace(/^#\/?/, "").split("?");
  return [name, Object.fromEntries(new URLSearchParams(query))];
}

/** Fills the bar, and returns the tabs of the present entry. */
function navigation(views, name, list) {
  const isOffered = ([view, parameters]) => views[view] && (!parameters.list || users.lists().includes(parameters.list));
  let below = null;
  bar.querySelector("nav").replaceChildren(...kEntries.flatMap(([title, all, ...further]) => {
    const offered = Object.entries(all).filter(([address]) => isOffered(parse(address)));
    if (!offered.length) return [];
    const here = `${name}?list=${list}`;
    if (name in all && offered.length > 1) below = tabs(Object.fromEntries(offered), here in all ? here : name, (one) => `#/${one}`);
    return el("a", {href: `#/${offered[0][0]}`, "aria-current": (name in all || further.includes(name)) && "page"}, title);
  }));
  bar.hidden = false;
  logOut.hidden = !token.get();
  return below;
}

async function show() {
  const [wanted, parameters] = parse(location.hash);
  if (wanted === "login") {  // browsers send no fragment, so the token reaches no log
    if (/^[!-~]+$/.test(parameters.token ?? "")) token.set(parameters.token);
    return location.replace("#/");
  }
  if (stays(wanted, parameters)) return;
  leave();
  const dialog = document.getElementById("dialog");
  if (!dialog.querySelector(".secret")) dialog.close();  // its question was about the last view
  const until = new AbortController();
  leave = () => until.abort();
  if (known !== token.get()) {
    const refusal = await ask("tenants", {limit: 1}, until.signal).then(() => null, (error) => error);
    if (until.signal.aborted) return;
    if (refusal?.code === "forbidden" && !mayRead()) return login("This token may only publish or send, by the HTTP API.");
    if (!refusal) known = token.get();
  }
  const views = ownTenant() ? kTenantViews : kAllViews;
  const name = Object.hasOwn(views, wanted) ? wanted : "";
  const page = el("div.view", navigation(views, name, parameters.list));
  document.getElementById("docs").href = docsAddress(parameters.list, name.startsWith("flow") && parameters.kind, views[name] === limits ? "tenants" : name);
  finder.value = name === "search" ? parameters.q ?? "" : "";
  content.replaceChildren(page);
  scrollTo(0, 0);
  const follow = views[name].show(page, parameters, until.signal, name);
  stays = (next, changed) => next === name && !until.signal.aborted && follow?.(changed);
}

function login(why = "") {
  leave();
  token.clear();
  known = undefined;
  bar.hidden = true;
  const field = el("input", {type: "password", id: "token", autocomplete: "current-password", required: true,
    spellcheck: "false", "aria-describedby": "hint"});
  const form = el("form.login", {onsubmit: (event) => {
    event.preventDefault();
    token.set(field.value.trim());
    show();
  }},
  el("img", {src: "icon.svg", alt: "", width: "44", height: "44"}),
  el("h1", "Skald"),
  why && notice(why, "bad"),
  el("label", {for: "token"}, "Token"),
  field,
  el("button.primary", {type: "submit"}, "Log in"),
  el("p.hint", {id: "hint"}, "An administrator makes tokens with ", el("code", "skald ctl token add NAME"),
    ". This page keeps yours until you close the tab. ", docsLink("tokens")));
  content.replaceChildren(form);
  field.focus();
}

addEventListener("hashchange", show);
addEventListener("skald-login", (event) => (token.get() || !document.getElementById("token")) && login(event.detail));
finder.form.addEventListener("submit", (event) => {
  event.preventDefault();
  finder.blur();  // a phone's keyboard would hide the results
  const next = to("search", {q: finder.value.trim()});
  if (next === location.hash) show();
  else location.hash = next;
});
logOut.addEventListener("click", () => login());
show();
