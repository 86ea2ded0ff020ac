// Commands to one client, and their receipts.
import {ask, command, mayOperate, mayWatch} from "./api.js";
import {el, empty, notice, table} from "./dom.js";
import {payload} from "./payload.js";
import {time} from "./words.js";

const kEveryMs = 2000;
const kShown = 20;
const kKinds = {acknowledged: "good", queued: "", unknown: "warn", cancelled: ""};

function sender(name, done) {
  const text = (id, placeholder = "") => el("input", {type: "text", id, placeholder, spellcheck: "false"});
  const topic = text("send-topic");
  const content = text("send-payload");
  const response = text("send-response", "none");
  const expiry = el("select", {id: "send-expiry"}, [[60, "a minute"], [3600, "an hour"], [86400, "a day"], [604800, "a week"]]
    .map(([value, title]) => el("option", {value: String(value), selected: value === 3600}, title)));
  return el("form.filters", {onsubmit: (event) => {
    event.preventDefault();
    done(command("send", {...name, topic: topic.value, payload: content.value, expiry_s: Number(expiry.value),
      response_topic: response.value}));
  }}, el("label", "Topic", topic), el("label", "Payload", content), el("label", "Response topic", response),
  el("label", "Expires in", expiry), el("button.primary", {type: "submit"}, "Send"));
}

export function receipts({tenant, id}, signal) {
  const name = {tenant, client: id};
  const [form, error, list] = [el("div"), el("div", {"aria-live": "polite"}), el("div")];
  const answers = new Map();
  let drawn = "";
  let timer;
  const fail = (reason) => {
    if (!signal.aborted) error.replaceChildren(notice(reason.message, "bad"));
  };
  const after = (request) => request.then(() => error.replaceChildren(), fail).then(load);
  const cancel = (one) => one.state === "queued" && mayOperate() &&
    el("button", {type: "button", onclick: () => after(command("cancel", {...name, id: one.id}))}, "Cancel");
  const draw = (rows) => list.replaceChildren(!rows.length ? empty("None in the last day.") : table([
    ["Sent", (one) => time(one.created_ms), "time"],
    ["Id", (one) => one.id],
    ["Topic", (one) => el("code", one.topic)],
    ["State", (one) => el("span", el("span", {class: `state ${kKinds[one.state] ?? "bad"}`}, one.state), `: ${one.reason}`)],
    ["Answer", (one) => (one.answered ? payload({topic: one.id, payload: answers.get(one.id) ?? "yes"}) : "–"), "whole"],
    ["Action", (one) => cancel(one) || "–"],
  ], rows, {label: "Receipts"}));
  const load = async () => {
    clearTimeout(timer);
    try {
      const rows = (await ask("receipt", name, signal)).receipts.slice(0, kShown);
      for (const one of rows.filter((row) => row.answered && mayWatch() && !answers.has(row.id))) {
        answers.set(one.id, (await ask("receipt", {...name, id: one.id}, signal)).receipts[0].payload);
      }
      if (mayOperate() && !form.firstChild) form.append(sender(name, after));
      // A needless redraw would take the focus from a button.
      if (drawn !== (drawn = JSON.stringify(rows))) draw(rows);
      clearTimeout(timer);
      if (rows.some((one) => !one.is_final || one.changed_ms > Date.now() - 60000)) timer = setTimeout(load, kEveryMs);
    } catch (reason) {
      if (!signal.aborted) list.replaceChildren(empty(reason.message));
      drawn = "";
    }
  };
  signal.addEventListener("abort", () => clearTimeout(timer));
  load();
  return el("section.receipts", el("h2", "Commands"), form, error, list);
}
