// One topic: who gets its messages, which one is kept, its past, and what is published now.
import {ask, askNodes, command, mayOperate, mayWatch, ownTenant, send} from "./api.js";
import {clearRetained} from "./cleaning.js";
import {confirm, el, empty, notice, table, to} from "./dom.js";
import {history} from "./history.js";
import {clientName, count, nodeName, plural} from "./words.js";
import {messages, missing} from "./clients.js";

const kShown = 100;  // live messages

const hasWildcard = (text) => /[+#]/.test(text);

function receivers(answer, status, tenant) {
  if (!answer.receivers.length) return empty("Nobody has subscribed to this topic.");
  const groups = answer.receivers.some((one) => one.group && one.way !== "into the stream");
  return el("div", table([
    ["Client", (one) => (!one.client ? "–" :
      el("a", {href: to("client", {tenant, id: one.client})}, clientName({tenant, id: one.client})))],
    ["Because of", (one) => el("code", one.filter)],
    ["Gets it", (one) => (one.way === "connected" ? "at once" : one.way) +
      (one.no_local ? ", not its own messages" : "")],
    ["Group", (one) => one.group || "–"],
    ["Node", (one) => nodeName(status, one.node)],
    ["QoS", (one) => one.qos, "number"],
  ], answer.receivers, {label: "Receivers"}),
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
  const payload = el("textarea", {id: "payload", rows: "2", spellcheck: "false"});
  const qos = el("select", {id: "qos"}, [0, 1, 2].map((level) =>
    el("option", {value: String(level), selected: level === 1}, String(level))));
  const retain = el("input", {type: "checkbox", id: "retain"});
  const result = el("div", {"aria-live": "polite"});
  return el("details", el("summary", "Publish a message"), el("form.publish", {onsubmit: async (event) => {
    event.preventDefault();
    try {
      const answer = await command("publish", {tenant, topic, payload: payload.value, qos: Number(qos.value),
        retain: retain.checked});
      result.replaceChildren(notice(`Done: ${answer.text}.`, "good"));
      done();
    } catch (error) {
      result.replaceChildren(notice(error.message, "bad"));
    }
  }},
  el("label", {for: "payload"}, "Payload"), payload,
  el("div.row", el("label", {for: "qos"}, "QoS"), qos, el("label", retain, " keep it for new subscribers"),
    el("button.primary", {type: "submit"}, "Publish")), result));
}

function kept(answer, topic, tenant, done, fail) {
  if (!answer.messages.length) return empty("None.");
  const exact = !hasWildcard(topic) && mayOperate();
  const clear = async () => {
    if (!await confirm("Remove the retained message?", `New subscribers of ${topic} will not get it any more.`, "Remove")) {
      return;
    }
    command("publish", {tenant, topic, payload: "", qos: 1, retain: true}).then(done, fail);
  };
  return el("div", messages(answer.messages, "Retained messages"),
    answer.more && el("p.count", `The first ${count(answer.messages.length)}.`),
    exact && el("div.actions", el("button", {type: "button", onclick: clear}, "Remove")));
}

export function show(page, {topic = "", tenant = ownTenant()}, signal) {
  const field = el("input", {type: "search", id: "topic", value: topic, spellcheck: "false",
    placeholder: "home/kitchen/temperature, or home/#"});
  const owner = el("input", {type: "search", id: "tenant", value: tenant, spellcheck: "false", placeholder: "default",
    readOnly: Boolean(ownTenant())});
  page.append(el("h1", "Topics"), el("form.search", {role: "search", onsubmit: (event) => {
    event.preventDefault();
    location.hash = to("topics", {...(field.value && {topic: field.value}), ...(owner.value && {tenant: owner.value})});
  }}, el("label", {for: "topic"}, "Topic"), field, el("label", {for: "tenant"}, "Tenant"), owner,
  el("button.primary", {type: "submit"}, "Look")));
  const error = el("div");
  const routes = el("div");
  const retained = el("div", empty("Asking the node …"));
  const followed = el("div");
  const fail = (reason) => {
    if (!signal.aborted) error.replaceChildren(notice(reason.message, "bad"));
  };
  const load = async () => {
    error.replaceChildren();
    const [status, retainedNow, route] = await Promise.all([askNodes(signal),
      ask("retained", {filter: topic || "#", tenant, limit: 50}, signal),
      topic && !hasWildcard(topic) ? ask("route", {topic, tenant, limit: 200}, signal) : null]);
    retained.replaceChildren(kept(retainedNow, topic || "#", tenant, load, fail));
    // Only an answer tells the role of the token.
    if (!followed.firstChild) {
      followed.append(topic && mayWatch() ? history(topic, tenant, signal) : "", live(topic || "#", tenant, signal));
    }
    if (route) {
      routes.replaceChildren(...[el("h2", "Who gets a message"), missing(route.scope, status),
        receivers(route, status, tenant)].filter(Boolean));
    }
    if (topic && !hasWildcard(topic) && mayOperate() && !page.querySelector("details")) {
      error.after(publisher(topic, tenant, () => load().catch(fail)));
    }
  };
  page.append(error, routes, el("h2", topic ? "Retained" : "All retained messages"), retained,
    el("div.tools", clearRetained(topic, tenant, () => load().catch(fail))), followed);
  load().catch(fail);
}
