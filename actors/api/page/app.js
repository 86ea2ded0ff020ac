// Shows the view that the address names, and asks for a token when the node wants one.
import {ask, mayRead, ownTenant, token} from "./api.js";
import {el, notice} from "./dom.js";
import * as bans from "./bans.js";
import * as clients from "./clients.js";
import * as journal from "./journal.js";
import * as limits from "./limits.js";
import * as nodes from "./nodes.js";
import * as overview from "./overview.js";
import * as problem from "./problems.js";
import * as queues from "./queues.js";
import * as ranges from "./ranges.js";
import * as topics from "./topics.js";
import * as traffic from "./traffic.js";
import * as usage from "./usage.js";
import * as users from "./users.js";

const kTenantViews = {"": limits, problem, clients, client: clients, queues, usage, topics, traffic, users, bans};
const kAllViews = {...kTenantViews, "": overview, journal, ranges, nodes};
const content = document.getElementById("content");
const bar = document.getElementById("bar");
let leave = () => {};  // ends what the present view has begun
let known = null;  // the token whose role and tenant the node has told

async function show() {
  leave();
  const until = new AbortController();
  leave = () => until.abort();
  if (!token.get()) return login();
  if (known !== token.get()) {
    const refusal = await ask("tenants", {limit: 1}, until.signal).then(() => null, (error) => error);
    if (until.signal.aborted) return;
    if (refusal?.code === "forbidden" && !mayRead()) {
      token.clear();
      return login("This token may only publish, by the HTTP API.");
    }
    if (!refusal) known = token.get();
  }
  const [name, query = ""] = location.hash.replace(/^#\/?/, "").split("?");
  const views = ownTenant() ? kTenantViews : kAllViews;
  const view = views[name] ?? views[""];
  bar.hidden = false;
  for (const link of bar.querySelectorAll("nav a")) {
    link.hidden = !views[link.dataset.view];
    const here = link.dataset.view === (name === "client" ? "clients" : name);
    link.toggleAttribute("aria-current", here);
    if (here) link.setAttribute("aria-current", "page");
  }
  const page = el("div.view");
  content.replaceChildren(page);
  view.show(page, Object.fromEntries(new URLSearchParams(query)), until.signal, name);
}

function login(why = "") {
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
  el("p.hint", {id: "hint"}, "An administrator makes tokens with ", el("code", "skald token NAME"),
    ". This page keeps yours until you close the tab."));
  content.replaceChildren(form);
  field.focus();
}

addEventListener("hashchange", show);
addEventListener("skald-login", (event) => {
  leave();
  leave = () => {};
  const had = token.get();
  token.clear();
  if (had) login(event.detail);
});
document.getElementById("leave").addEventListener("click", () => {
  token.clear();
  leave();
  login();
});
show();
