// The tree of topics, and beside it one topic or filter: its last value, its past, its receivers, and live messages.
import {ask, askNodes, command, mayOperate, mayWatch, ownTenant, send} from "./api.js";
import {clearRetained} from "./cleaning.js";
import {el, empty, notice, table, to, update} from "./dom.js";
import {history} from "./history.js";
import {repeat} from "./manage.js";
import {natural, sorted} from "./order.js";
import {payload} from "./payload.js";
import {confirmed} from "./plan.js";
import {Tree} from "./tree.js";
import {count, nodeName, plural, size, time} from "./words.js";
import {clientLink, messages, missing} from "./clients.js";

const kShown = 100;  // live messages
const kRetained = 10;

const hasWildcard = (text) => /[+#]/.test(text);

function receivers(answer, status, tenant) {
  const rows = answer.receivers.filter((one) => one.client !== "(rule)");  // a remark; each rule has a row of its own
  if (!rows.length) return empty("Nobody has subscribed to this topic.");
  const groups = rows.some((one) => one.group && !one.group.startsWith("sink:") && one.way !== "into the stream");
  return el("div", table([
    ["Client", (one) => (one.client ? clientLink(tenant, one.client) : "–")],
    ["Because of", (one) => el("code", one.filter)],
    ["Gets it", (one) => (one.way === "connected" ? "at once" : one.way) +
      (one.no_local ? ", not its own messages" : "")],
    ["Group", (one) => one.group || "–"],
    ["Node", (one) => nodeName(status, one.node)],
    ["QoS", (one) => one.qos, "number"],
  ], sorted(rows, (one) => one.client), {label: "Receivers"}),
  groups && el("p.count", "One member of each group gets a message."),
  answer.more && el("p.count", `The first ${count(answer.receivers.length)}.`));
}

/** Reads server-sent events; fetch can send the token, EventSource cannot. */
async function follow(filter, tenant, signal, each) {
  const query = new URLSearchParams({filter, ...(tenant && {tenant})});
  const response = await send(`api/messages?${query}`, {signal});
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let text = "";
  for (;;) {
    const {value, done} = await reader.read();
    if (done) return;
    const events = (text + value).split("\n\n");
    text = events.pop();
    for (const event of events) {
      const [, kind = "", data] = /^(?:event: (\w+)\n)?data: (.*)$/.exec(event) ?? [];
      if (data) each(kind, JSON.parse(data));
    }
  }
}

function live(topic, tenant, signal) {
  const rows = [];
  let leftOut = 0;
  const list = el("div", {"aria-live": "off"});
  const button = el("button", {type: "button"}, "Follow");
  let stop = null;
  let drawing = false;
  const draw = () => {
    drawing = false;
    list.replaceChildren(...[
      leftOut > 0 && el("p.count", `${plural(leftOut, "message")} left out, because they came too fast.`),
      rows.length ? messages(rows, "Live messages", true) : empty("No message yet.")].filter(Boolean));
  };
  const end = (text) => {
    stop = null;
    button.textContent = "Follow";
    if (text && !signal.aborted) list.prepend(notice(text, "warn"));
  };
  button.addEventListener("click", () => {
    if (stop) {
      stop.abort();
      return;
    }
    stop = new AbortController();
    const mine = stop;
    signal.addEventListener("abort", () => mine.abort());
    button.textContent = "Stop";
    rows.length = leftOut = 0;
    draw();
    follow(topic, tenant, mine.signal, (kind, data) => {
      if (kind === "left_out") {
        leftOut += data;
      } else {
        rows.unshift(data);
        rows.length = Math.min(rows.length, kShown);
      }
      if (!drawing) requestAnimationFrame(draw);
      drawing = true;
    }).then(() => end("The node has closed the stream. Follow again to continue."),
      (error) => end(mine.signal.aborted ? "" : error.message));
  });
  if (!mayWatch()) {
    return el("section", el("h2", "Live messages"), empty("To see payloads and live messages, a token needs the role watch."));
  }
  return el("section", el("div.heading", el("h2", "Live messages"), button), list);
}

function publisher(topic, tenant, done) {
  const target = el("input", {id: "target", value: topic, required: true, spellcheck: "false", autocapitalize: "off", placeholder: "sensors/kitchen"});
  const text = el("textarea.code", {id: "payload", rows: "2", spellcheck: "false", placeholder: '{"celsius": 21.5}'});
  const qos = el("select", {id: "qos"}, [0, 1, 2].map((level) =>
    el("option", {value: String(level), selected: level === 1}, String(level))));
  const retain = el("input", {type: "checkbox", id: "retain"});
  const result = el("div", {"aria-live": "polite"});
  return el("details", {open: !topic}, el("summary", "Publish a message"), el("form.publish", {onsubmit: async (event) => {
    event.preventDefault();
    try {
      const answer = await command("publish", {tenant, topic: target.value, payload: text.value, qos: Number(qos.value),
        retain: retain.checked});
      result.replaceChildren(notice(`Done: ${answer.text}.`, "good"));
      done();
    } catch (error) {
      result.replaceChildren(notice(error.message, "bad"));
    }
  }},
  !topic && el("label.field", "Topic", target), el("label.field", "Payload", text),
  el("div.row", el("label", {for: "qos"}, "QoS"), qos, el("label", retain, " keep it for new subscribers"),
    el("button.primary", {type: "submit"}, "Publish")), result));
}

function kept(answer, topic, tenant, done, fail) {
  if (!answer.messages.length) return empty("None.");
  const exact = !hasWildcard(topic) && mayOperate();
  const clear = () => confirmed("Remove the retained message?", `New subscribers of ${topic} will not get it any more.`,
    "Remove", "publish", {tenant, topic, payload: "", qos: 1, retain: true}).then((outcome) => outcome && done(outcome), fail);
  return el("div", messages(sorted(answer.messages, (one) => one.topic).slice(0, kRetained), "Retained messages"),
    (answer.more || answer.messages.length > kRetained) &&
      el("p.count", `${Math.min(kRetained, answer.messages.length)} of ${answer.more ? "more than " : ""}${count(answer.messages.length)}. Choose a topic to see its message.`),
    exact && el("div.actions", el("button", {type: "button", onclick: clear}, "Remove")));
}

function lastValue(topic, tenant, signal) {
  const box = el("div");
  repeat(2000, signal, box, async () => {
    const [one] = (await ask("latest", {filter: topic, tenant}, signal)).messages;
    update(box, one && el("div.card.last", one.payload && payload(one, true),
      el("p.hint", `${size(one.bytes)} at ${time(one.received_ms)}, from `, clientLink(tenant, one.client))));
  });
  return box;
}

function detail(topic, tenant, signal, tree) {
  const isExact = topic !== "" && !hasWildcard(topic);
  const [error, routes, retained] = [el("div"), el("div"), el("div")];
  const fail = (reason) => signal.aborted || error.replaceChildren(notice(reason.message, "bad"));
  const load = async () => {
    error.replaceChildren();
    const [status, retainedNow, route] = await Promise.all([askNodes(signal),
      ask("retained", {filter: topic || "#", tenant, limit: 250}, signal), isExact && ask("route", {topic, tenant, limit: 200}, signal)]);
    retained.replaceChildren(kept(retainedNow, topic || "#", tenant, changed, fail));
    if (route) update(routes, el("h2", "Who gets a message"), missing(route.scope, status), receivers(route, status, tenant));
  };
  const changed = () => {
    tree.refresh();
    load().catch(fail);
  };
  load().catch(fail);
  const flowButton = (kind) => el("a.button", {href: to("flow", {kind, filter: topic, tenant})}, `New ${kind}`);
  return [
    topic ? el("div", el("p.back", el("a", {href: to("topics", {tenant})}, "All topics")),
      el("div.title", el("h1.name", topic), mayOperate() && !ownTenant() && el("div.actions", ["rule", "sink"].map(flowButton)))) :
      el("div", el("h1", "Topics"), el("p.hint", "Choose a topic or a branch to see its past, its chart and its receivers.")),
    error, isExact && lastValue(topic, tenant, signal), !hasWildcard(topic) && mayOperate() && publisher(topic, tenant, changed),
    topic && mayWatch() && history(topic, tenant, signal), live(topic || "#", tenant, signal), routes,
    el("div.heading", el("h2", "Retained messages"), clearRetained(topic, tenant, changed)), retained].filter(Boolean);
}

function searchForm(tree, tenant, signal) {
  let timer;
  const field = el("input", {type: "search", id: "topic", "aria-label": "Topic", spellcheck: "false", autocapitalize: "off", autocomplete: "off",
    placeholder: "Topic, or filter with + and #", oninput: () => {
      clearTimeout(timer);
      timer = setTimeout(() => tree.search(hasWildcard(field.value) ? "" : field.value), 250);
    }});
  const names = el("datalist", {id: "tenants"});
  const owner = el("input", {id: "tenant", value: tenant, list: "tenants", "aria-label": "Tenant", placeholder: "Tenant", hidden: Boolean(ownTenant()),
    onchange: () => location.assign(to("topics", {tenant: owner.value}))});
  ask("tenants", {}, signal).then(({tenants}) => names.append(...tenants.map((one) => one.name).sort(natural).map((name) => el("option", name))), () => {});
  return el("div.finder", el("form", {role: "search", onsubmit: (event) => {
    event.preventDefault();
    location.hash = to("topics", {topic: field.value, tenant});
  }}, field), owner, names);
}

/** Returns a function that shows another topic of the tenant, and leaves the tree as it is. */
export function show(page, first, signal) {
  const tenantOf = (parameters) => (parameters.tenant === "default" ? "" : parameters.tenant) || ownTenant();
  const tenant = tenantOf(first);
  const tree = new Tree(tenant, signal);
  const beside = el("div.detail");
  const both = el("div.explorer", el("aside", {"aria-label": "Tree of topics"}, searchForm(tree, tenant, signal), tree.box,
    el("p.hint", "Last values, and the rates of the last minute. Under a heavy load they come from a sample, and rare topics may be missing.")), beside);
  page.append(both);
  let shown;
  signal.addEventListener("abort", () => shown.abort());
  const choose = ({topic = "", ...rest}) => {
    if (tenantOf(rest) !== tenant) return false;
    shown?.abort();
    shown = new AbortController();
    tree.choose(topic);
    both.classList.toggle("chosen", topic !== "");
    beside.replaceChildren(...detail(topic, tenant, shown.signal, tree));
    scrollTo(0, 0);
    return true;
  };
  choose(first);
  return choose;
}
