// Shows the view that the address names, and asks for a token when the node wants one.
import {token} from "./api.js";
import {el, notice} from "./dom.js";
import * as bans from "./bans.js";
import * as clients from "./clients.js";
import * as nodes from "./nodes.js";
import * as overview from "./overview.js";
import * as queues from "./queues.js";
import * as ranges from "./ranges.js";
import * as topics from "./topics.js";
import * as users from "./users.js";

const views = {"": overview, clients, client: clients, queues, ranges, topics, users, bans, nodes};
const content = document.getElementById("content");
const bar = document.getElementById("bar");
let leave = () => {};  // ends what the present view has begun

function show() {
  leave();
  leave = () => {};
  if (!token.get()) return login();
  const [name, query = ""] = location.hash.replace(/^#\/?/, "").split("?");
  const view = views[name] ?? overview;
  bar.hidden = false;
  for (const link of bar.querySelectorAll("nav a")) {
    const here = link.dataset.view === (name === "client" ? "clients" : name);
    link.toggleAttribute("aria-current", here);
    if (here) link.setAttribute("aria-current", "page");
  }
  const page = el("div.view");
  content.replaceChildren(page);
  const until = new AbortController();
  leave = () => until.abort();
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
