// Shows what a rule or sink would make of recent real messages, while it is written. Nothing is sent.
import {ask, command} from "./api.js";
import {el, empty, notice, update} from "./dom.js";
import {payload} from "./payload.js";
import {sentence} from "./words.js";

const kSamples = 5;
const kPauseMs = 300;  // after the last key

const bytesOf = ({payload: text, encoding}) =>
  (encoding === "base64" ? Uint8Array.from(atob(text), (one) => one.charCodeAt(0)) : new TextEncoder().encode(text));
const hexOf = (message) => [...bytesOf(message)].map((byte) => byte.toString(16).padStart(2, "0")).join("");

/** Whole messages: the last of some topics, and then those of a stream, or retained ones. */
async function samplesOf(filter, tenant, signal) {
  const found = new Map();
  for (const [operation, more] of [["latest"], ["history", {newest_first: true}], ["retained"]]) {
    if (found.size >= kSamples) break;
    const {messages} = await ask(operation, {filter, tenant, limit: kSamples, ...more}, signal)
      .catch((error) => (operation === "history" ? {messages: []} : Promise.reject(error)));
    for (const one of messages) {
      if (bytesOf(one).length === one.bytes) found.set(`${one.topic} ${one.payload}`, one);
    }
  }
  return [...found.values()].slice(0, kSamples);
}

/** Returns {box, change}. Call change() with the keys of the form that are set. */
export function trial(signal) {
  const results = el("div", {"aria-live": "polite"});
  let keys;
  let samples = {};
  let timer;
  let running = Promise.resolve();  // a node tries one message at a time

  const run = async (mine) => {
    const {filter, tenant, name, url, headers, properties, ...shaping} = mine;  // these six shape no row
    if (!filter) return [empty("Give a topic filter to see its messages here.")];
    if (samples.of !== `${tenant} ${filter}` || !samples.all.length) samples = {all: await samplesOf(filter, tenant, signal), of: `${tenant} ${filter}`};
    if (!samples.all.length) return [empty(`No recent message on ${filter}. Without a stream, only those of up to 1 KiB can be tried.`)];
    const settings = Object.entries({type: "http", ...shaping}).flatMap(([key, value]) => [value].flat().map((one) => `${key}=${one}`));
    const cards = [];
    for (const one of samples.all) {
      if (mine !== keys || signal.aborted) break;
      const [text, kind] = await command("sink", {topic: one.topic, payload: hexOf(one), hex: true, with: settings})
        .then((done) => [done.text, done.text.startsWith("(no ") ? "soft" : "good"], (error) => [error.message, "bad"]);
      cards.push(el("div.sample", el("code.from", one.topic), payload(one), el(`code.payload.result.${kind}`, text)));
    }
    return cards;
  };
  const change = (values) => {
    keys = values;
    clearTimeout(timer);
    timer = setTimeout(() => {
      running = running.then(() => run(values)).catch((error) => [notice(sentence(error.message), "bad")])
        .then((parts) => values === keys && update(results, parts));
    }, kPauseMs);
  };
  const again = () => {
    samples = {};
    change({...keys});
  };
  return {change, box: el("section.trial", el("div.heading", el("h2", "Tried on recent messages"), el("button", {type: "button", onclick: again}, "Newer ones")),
    results, el("p.hint", "Nothing is sent. Only topic and payload are those of the real message."), el("details", el("summary", "An example of SQL"),
      el("code.payload", "SELECT 'alarms/' || topic_level(topic, 2) AS topic,\n  number(payload_json->>'$.celsius') AS celsius\nFROM messages WHERE celsius > 30")))};
}
