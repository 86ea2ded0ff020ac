// The live tree of topics: those used within an hour, and the retained ones. Only open branches ask the node.
// Like the filter #, it leaves out the topics that begin with $.
import {ask, askNodes} from "./api.js";
import {missing} from "./clients.js";
import {el, empty, notice, to, update} from "./dom.js";
import {repeat} from "./manage.js";
import {kBatch, natural} from "./order.js";
import {count, hourly, payloadText, time} from "./words.js";

const kEveryMs = 2000;
const kQuietEveryMs = 30000;  // for the topics without recent messages
const kRetainedEveryMs = 600000;  // the node walks through all of a branch, and logs that
const kRowEveryMs = 10;  // a branch with many rows is read less often
const kLimits = [50, 250, kBatch];  // rows of a branch, after each "Show more"
const kOpenedAtFirst = 6;  // branches, among few siblings
const kRetainedPages = 8;

/** A topic, or a branch if `below` is set. */
class Row {
  constructor(tree, name, prefix, isBranch) {
    this.topic = isBranch ? `${name}#` : name;
    this.value = el("code.value");
    this.rate = el("span.rates");
    this.link = el("a", {href: to("topics", {topic: this.topic, tenant: tree.tenant}), onclick: () => isBranch && this.open(true)},
      el("span.level", name.slice(prefix.length, isBranch ? -1 : undefined) || "(empty)"), this.value, this.rate);
    this.below = isBranch ? new Branch(tree, name) : null;
    this.toggle = isBranch && el("button.toggle", {type: "button", "aria-label": name, "aria-expanded": "false", onclick: () => this.open(!this.isOpen)});
    this.box = el("li", el("div.line", this.toggle, this.link));
  }

  open(isOpen, reads = true) {
    this.isOpen = isOpen;
    this.toggle.setAttribute("aria-expanded", isOpen);
    if (!isOpen) return this.below.box.remove();
    this.box.append(this.below.box);
    if (reads) this.below.readNow();
  }

  show({message, perHour, lastMs}) {
    this.rate.textContent = perHour ? hourly(perHour) : lastMs ? `at ${time(lastMs).slice(-8, -3)}` : message && !message.client ? "retained" : "";
    if (!message || message.received_ms === this.receivedMs) return;
    this.value.textContent = message.payload && (message.encoding === "base64" ? `${count(message.bytes)} bytes` : payloadText(message, 120));
    this.link.title = `${this.topic}, at ${time(message.received_ms)}`;
    if (this.receivedMs && !matchMedia("(prefers-reduced-motion)").matches) this.value.animate({color: "var(--accent)", offset: 0}, 1500);
    this.receivedMs = message.received_ms;
  }
}

/** The level below `prefix`; or, with `contains`, all topics that have this text. */
class Branch {
  rows = new Map();
  cache = {};
  size = 0;  // in kLimits
  known = 0;  // rows, whether shown or not
  list = el("ul.tree");
  note = el("div");
  box = el("div", this.list, this.note);

  constructor(tree, prefix, contains = "") {
    Object.assign(this, {tree, prefix, contains});
  }

  nameOf(topic) {
    const slash = this.contains ? -1 : topic.indexOf("/", this.prefix.length);
    return slash < 0 ? topic : topic.slice(0, slash + 1);
  }

  /** Each further page skips the rest of a branch, so that a large one does not hide its siblings. */
  async readRetained() {
    const found = new Map();
    let more = true;
    for (let pages = 0, after = ""; more && pages < (this.contains ? 1 : kRetainedPages) && found.size <= kBatch; ++pages) {
      const answer = await this.tree.ask("retained", {filter: `${this.prefix}#`, after, limit: this.contains ? 1000 : 250});
      for (const one of answer.messages) {
        if (!one.topic.startsWith(this.prefix)) continue;  // a/# also matches a
        const name = this.nameOf(one.topic);
        if (name.includes(this.contains)) found.set(name, one);
        after = name === one.topic ? name : `${name}\u{10FFFD}`;
      }
      more = answer.more;
    }
    return {found, more};
  }

  async cached(name, forMs, read) {
    const {version} = this.tree;
    if (this.cache[name]?.version !== version || Date.now() > this.cache[name].untilMs) {
      this.cache[name] = {answer: await read(), version, untilMs: Date.now() + forMs};
    }
    return this.cache[name].answer;
  }

  async read() {
    const {tree, prefix, contains} = this;
    const limit = kLimits[this.size];
    const rates = (last) => (contains ? {topics: []} : tree.ask("topics", {prefix, last, limit: kBatch, by: "name"}));
    const [hour, retained] = await Promise.all([this.cached("hour", kQuietEveryMs, () => rates("1h")),
      this.cached("retained", kRetainedEveryMs, () => this.readRetained())]);
    const [minute, latest] = await this.cached("now", this.known > kEveryMs / kRowEveryMs ? this.known * kRowEveryMs : -1, () =>
      Promise.all([rates("1m"), tree.ask("latest", {filter: contains ? "#" : `${prefix}+`, contains, limit: kBatch, by: "name"})]));
    const all = new Map([...retained.found].map(([name, message]) => [name, {message}]));
    for (const message of latest.messages) all.set(message.topic, {message, lastMs: message.received_ms});
    for (const one of hour.topics) all.set(one.name, {...all.get(one.name), lastMs: one.last_ms});
    for (const one of minute.topics) all.set(one.name, {...all.get(one.name), perHour: one.messages_per_hour});
    this.known = all.size;
    this.draw(all, limit, [hour, retained, minute, latest].some((one) => one.more));
    for (const row of [...this.rows.values()]) {
      if (row.isOpen) await row.below.readNow();
    }
    return latest.scope;
  }

  readNow() {
    return this.read().catch((error) => update(this.note, notice(error.message, "bad")));
  }

  draw(all, limit, isCut) {
    const {tree, prefix, contains} = this;
    const names = [...all.keys()].filter((name) => !name.startsWith("$")).sort(natural).slice(0, limit);
    for (const [name, row] of this.rows) {
      if (!names.includes(name) && this.rows.delete(name)) row.box.remove();
    }
    names.forEach((name, i) => {
      if (!this.rows.has(name)) {
        const row = new Row(tree, name, prefix, !contains && name !== prefix && name.endsWith("/"));
        this.rows.set(name, row);
        this.list.insertBefore(row.box, this.list.children[i] ?? null);
        if (row.below && (tree.chosen.startsWith(name) || (names.length <= kOpenedAtFirst && tree.opened++ < kOpenedAtFirst))) row.open(true, false);
      }
      const row = this.rows.get(name);
      row.show({...all.get(name), ...(row.below && {message: null})});
    });
    this.mark();
    const grow = () => {
      this.size = Math.min(this.size + 1, kLimits.length - 1);
      this.readNow();
    };
    update(this.note, !names.length && empty(contains ? "No recent topic has this text." : "No topic yet. Each appears here with its first message."),
      (isCut || all.size > limit) && el("p.count", all.size > limit && `The first ${count(names.length)} of ${count(all.size)}. `,
        isCut && "More topics may exist, also between these; search for them. ",
        all.size > limit && limit < kLimits.at(-1) && el("button.link", {type: "button", onclick: grow}, "Show more")));
  }

  mark() {
    for (const row of this.rows.values()) {
      row.link.ariaCurrent = row.topic === this.tree.chosen ? "true" : null;
      row.below?.mark();
    }
  }
}

export class Tree {
  chosen = "";
  opened = 0;
  version = 0;  // a new one ends the caches of the branches

  constructor(tenant, signal) {
    this.tenant = tenant;
    this.ask = (operation, parameters) => ask(operation, {...parameters, tenant}, signal);
    this.shown = this.root = new Branch(this, "");
    const trouble = el("div");
    this.box = el("div.branches", trouble, this.root.box);
    repeat(kEveryMs, signal, trouble, async () => {
      const scope = await this.shown.read();
      update(trouble, scope.silent.length && missing(scope, await askNodes(signal)));
    });
  }

  choose(topic) {
    this.chosen = topic;
    this.shown.mark();
  }

  search(text) {
    this.shown = text ? new Branch(this, "", text) : this.root;
    this.box.lastChild.replaceWith(this.shown.box);
    this.shown.readNow();
  }

  refresh() {
    ++this.version;
    this.shown.readNow();
  }
}
