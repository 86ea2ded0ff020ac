// The past of a topic or filter, from a stream: a chart of its numbers, and a list.
import {ask} from "./api.js";
import {colour, el, empty, notice, paint, table} from "./dom.js";
import {count, plural, size, time} from "./words.js";

const kRanges = [["1h", "Last hour"], ["24h", "Last 24 hours"], ["7d", "Last 7 days"], ["earliest", "All that is kept"],
  ["", "From … until …"]];
const kPages = 10;  // of up to 1,000 messages, for one click
const kListed = 100;
const kLines = 8;
const kFields = 50;
const kDepth = 4;
const kBare = "(the payload)";

/** Calls found(name, number) for a bare number, or for each number and boolean in JSON. */
function numbersOf(payload, found) {
  const walk = (value, path) => {
    if (typeof value === "boolean" || Number.isFinite(value)) {
      found(path.join(".") || kBare, Number(value));
    } else if (value && typeof value === "object" && path.length < kDepth) {
      for (const [key, inner] of Object.entries(value)) walk(inner, [...path, key]);
    }
  };
  try {
    walk(JSON.parse(payload), []);
  } catch {
    if (payload.trim()) walk(Number(payload), []);  // such as +1.5 or 007
  }
}

/** What has been read of one range, newest first. */
class Past {
  total = 0;
  rows = [];
  fields = new Map();  // field -> topic -> points
  next = "";
  more = true;

  add(page) {
    Object.assign(this, {stream: page.stream, next: page.next, more: page.more});
    for (const one of page.messages) {
      if (this.total++ < kListed) this.rows.push({...one, payload: one.payload.slice(0, 256)});
      if (one.encoding === "text") numbersOf(one.payload, (field, y) => this.plot(field, one.topic, {x: one.received_ms, y}));
    }
  }

  plot(field, topic, point) {
    if (!this.fields.has(field) && this.fields.size < kFields) this.fields.set(field, new Map());
    const lines = this.fields.get(field);
    if (lines && !lines.has(topic)) lines.set(topic, []);
    lines?.get(topic).push(point);
  }
}

function list(rows) {
  const payload = (one) => (one.encoding === "text" ? "" : "Base64: ") + one.payload + (one.payload.length < 256 ? "" : " …");
  return table([
    ["Received", (one) => time(one.received_ms), "time"],
    ["Topic", (one) => el("code", one.topic)],
    ["Payload", (one) => el("code.payload", payload(one))],
    ["Size", (one) => size(one.bytes), "number"],
  ], rows, {label: "Past messages"});
}

function chart(signal) {
  const canvas = el("canvas", {role: "img", "aria-label": "Numbers of the past messages"});
  const caption = el("figcaption");
  const box = el("figure", {hidden: true}, caption, el("div.canvas", canvas));
  const made = new window.Chart(canvas, {
    type: "line",
    options: {
      animation: false, maintainAspectRatio: false, parsing: false,
      interaction: {mode: "nearest", axis: "x", intersect: false},
      scales: {
        x: {type: "linear", bounds: "data", ticks: {callback: (ms) => time(ms), maxRotation: 0, maxTicksLimit: 6}},
        y: {ticks: {maxTicksLimit: 6}},
      },
      plugins: {legend: {align: "end", labels: {boxWidth: 12, boxHeight: 2}},
        tooltip: {callbacks: {title: ([one]) => time(one.parsed.x)}}},
    },
  });
  signal.addEventListener("abort", () => made.destroy());
  const draw = (field, lines = new Map()) => {
    box.hidden = !lines.size;
    caption.textContent = field + (lines.size > kLines ? `, in ${kLines} of ${count(lines.size)} topics` : "");
    made.data.datasets = [...lines].slice(0, kLines).map(([label, points], i) => {
      const hue = i < 2 ? colour(["--one", "--two"][i]) : `hsl(${130 + i * 47} 60% 55%)`;
      return {label, data: [...points].reverse(), borderWidth: 2, pointRadius: points.length < 100 ? 2 : 0,
        borderColor: hue, backgroundColor: hue};
    });
    paint(made);
  };
  return {box, draw};
}

export function history(filter, tenant, signal) {
  const range = el("select", {id: "range"}, kRanges.map(([value, text]) => el("option", {value, selected: value === "24h"}, text)));
  const ends = ["from", "until"].map((id) => el("input", {type: "datetime-local", id, step: "1"}));
  const endLabels = ["From", "Until"].map((text, i) => el("label", {hidden: true}, text, ends[i]));
  const field = el("select", {id: "field"});
  const fieldLabel = el("label", {hidden: true}, "Number", field);
  const numbers = chart(signal);
  const below = el("div");
  let past;

  const draw = () => numbers.draw(field.value, past.fields.get(field.value));
  const show = (read) => {
    const chosen = field.value;
    field.replaceChildren(...[...past.fields.keys()].map((name) => el("option", {value: name, selected: name === chosen}, name)));
    fieldLabel.hidden = past.fields.size < 2;
    draw();
    const listed = past.total > kListed ? ` The newest ${kListed} are listed.` : "";
    below.replaceChildren(...[
      el("p.count", `${plural(past.total, "message")} from the stream ${past.stream}` +
        `${past.more ? "; the range has more" : ""}.${listed}`),
      past.more && el("div.actions", el("button", {type: "button", onclick: read}, "Read earlier ones")),
      past.total > 0 && list(past.rows)].filter(Boolean));
  };
  const begin = () => {
    const mine = past = new Past();
    for (const label of endLabels) label.hidden = range.value !== "";
    const [since, until] = range.value ? [range.value] : ends.map((one) => one.value && new Date(one.value).toISOString());
    const read = async () => {
      below.replaceChildren(empty("Reading …"));
      try {
        for (let page = 0; page < kPages && mine.more && mine === past; ++page) {
          mine.add(await ask("history", {filter, tenant, since, until, newest_first: true, limit: 1000, after: mine.next}, signal));
        }
        if (mine === past) show(read);
      } catch (error) {
        if (signal.aborted || mine !== past) return;
        draw();
        const lacksStream = error.message.startsWith("no stream");
        form.hidden = lacksStream;
        below.replaceChildren(lacksStream ? empty(`N${error.message.slice(1)}`) : notice(error.message, "bad"));
      }
    };
    read();
  };
  for (const control of [range, ...ends]) control.addEventListener("change", begin);
  field.addEventListener("change", draw);
  const form = el("div.filters", el("label", "Time", range), endLabels, fieldLabel,
    el("button", {type: "button", onclick: begin}, "Refresh"));
  begin();
  return el("section.history", el("h2", "History"), form, numbers.box, below);
}
