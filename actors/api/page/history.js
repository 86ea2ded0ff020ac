// The past of a topic or filter, from a stream: a chart of its numbers, and a list.
import {ask, mayOperate} from "./api.js";
import {topicLink} from "./clients.js";
import {el, empty, notice, table, to, update} from "./dom.js";
import {repeat} from "./manage.js";
import {natural} from "./order.js";
import {payload} from "./payload.js";
import {figure, kSteps, meanOf, plot, Reduced, withGaps} from "./plot.js";
import {count, duration, payloadText, plural, sentence, time} from "./words.js";

const kRanges = [["15m", "Last 15 minutes"], ["1h", "Last hour"], ["24h", "Last 24 hours"], ["7d", "Last 7 days"],
  ["earliest", "All that is kept"], ["", "From … until …"]];
const kPages = 60;  // of a second at most, for one click
const kListed = 10;  // at first, and kListedMore with each click
const kListedMore = 100;
const kEveryMs = 5000;
const kFollowedMax = 20000;  // messages; a larger range is read again only on a click

const localText = (ms) => new Date(ms - new Date(ms).getTimezoneOffset() * 60000).toISOString().slice(0, 19);

const propertiesOf = (one) => [
  ...["content_type", "response_topic", "correlation_data"].filter((name) => one[name]).map((name) => `${name}: ${one[name]}`),
  ...one.user_properties.map(({name, value}) => `${name}: ${value}`)].join("\n");

function list(rows, filter, tenant) {
  return table([
    ["Received", (one) => time(one.received_ms), "time"],
    rows.some((one) => one.topic !== filter) && ["Topic", (one) => topicLink(tenant, one.topic)],
    ["Payload", (one) => payload(one), "whole"],
    rows.some(propertiesOf) && ["Properties", (one) => el("code.payload", payloadText({payload: propertiesOf(one) || "–"}, 1024))],
  ].filter(Boolean), rows, {label: "Past messages"});
}

/** What the chart has, and all that it leaves out. */
function remarks(past, lines) {
  const [without, texts, series] = [past.total("without_field"), past.names("texts"), past.most("series_count")];
  const step = past.stepMs < 1000 ? `${past.stepMs} ms` : duration(past.stepMs / 1000);
  return [
    `${plural(past.total("messages"), "message")} from the stream ${past.pages[0].stream}, by time of receipt.`,
    past.more && (past.all ? `Those before ${time(past.fromMs)} are not read yet.` : "Earlier ones are not read yet."),
    lines.some(([, points]) => points.some((one) => one.count > 1)) && `The line is the mean of each ${step}, and the band goes from its minimum to its maximum.`,
    lines.some(([, points]) => withGaps(points).length > points.length) && "A line breaks where readings pause.",
    lines.some(([name]) => !name) && `Of at least ${count(Math.max(series, lines.length))} series, all but the first ${lines.length - 1} are drawn as one.`,
    without > 0 && (past.field ? `Left out: ${plural(without, "message")} without the number ${past.field}, or above 256 KiB.` :
      "None has a number, bare or in JSON of up to 256 KiB. A rule can decode other payloads, and publish their numbers."),
    texts.length > 0 && `Text is not drawn: ${texts.slice(0, 6).join(", ")}${texts.length > 6 ? ` and ${texts.length - 6} more` : ""}.`,
    past.most("more_fields") > 0 && "The messages have more fields than are offered here.",
  ].filter(Boolean).join(" ");
}

function extremes({field, all, minTopic, maxTopic}, tenant, hasSeveral) {
  const part = (title, value, topic) => el("span", `${title} `,
    topic && hasSeveral ? el("a", {href: to("topics", {topic, tenant}), title: topic}, figure(value)) : el("b", figure(value)));
  return [el("strong", field), part("min", all.min, minTopic), part("mean", meanOf(all)), part("max", all.max, maxTopic)];
}

function withoutStream(error, topic, tenant) {
  const filter = /^[^+#$][^/]*\//.test(topic) ? `${topic.split("/")[0]}/#` : topic;
  return el("div.card.welcome", el("p", `${sentence(error.message.split(". To keep")[0])}. With one, you get the past and its chart here.`),
    mayOperate() && el("a.button.primary", {href: to("flow", {kind: "stream", filter, tenant, topic})}, "Keep its history"));
}

/** Keeps the element if its options are the same, because it may be open. */
function offer(select, options, chosen) {
  update(select, options.map(([value, text]) => el("option", {value}, text)));
  if (select.value !== chosen) select.value = chosen;
}

export function history(filter, tenant, signal) {
  const range = el("select", {id: "range"}, kRanges.map(([value, text]) => el("option", {value, selected: value === "24h"}, text)));
  const ends = ["from", "until"].map((id) => el("input", {type: "datetime-local", id, step: "1"}));
  const [field, by] = ["field", "by"].map((id) => el("select", {id}));
  const labels = [["From", ends[0]], ["Until", ends[1]], ["Number", field], ["A line for each", by]].map((parts) => el("label", {hidden: true}, parts));
  const numbers = plot(signal, (fromMs, untilMs) => {
    [range.value, ends[0].value, ends[1].value] = ["", localText(fromMs), localText(untilMs + 1000)];
    begin();
  });
  const [caption, said, listed] = [el("figcaption"), el("div", empty("Reading …")), el("div")];
  const box = el("figure", {hidden: true}, caption, numbers.box, el("small.hint", "Drag across the chart to zoom in."));
  let now;  // the present range: {query, past, rows, next, isBusy}

  const draw = ({past, untilMs}, goesOn) => {
    const lines = past.lines();
    const names = [...new Set([...past.names("numbers"), past.field])].filter(Boolean).sort(natural);
    const others = [...past.names("texts"), ...names].filter((name) => name !== past.field).sort(natural);
    offer(field, names.map((name) => [name, name]), past.field);
    offer(by, [...new Set(["", ...others, by.value])].map((name) => [name, name ? `topic and ${name}` : "topic"]), by.value);
    [form.hidden, box.hidden, labels[2].hidden, labels[3].hidden] = [false, !lines.length, names.length < 2, !past.field || by.length < 2];
    numbers.draw(lines, untilMs);
    update(caption, past.all && extremes(past, tenant, /[+#]/.test(filter)));
    update(said, el("p.count", remarks(past, lines), goesOn ? " Reading …" :
      past.more && el("button.link", {type: "button", onclick: () => attempt(readChart)}, "Read earlier ones")));
  };
  const readChart = async (mine) => {
    const {past, query} = mine;
    for (let page = 1; page <= kPages && past.more; ++page) {
      past.add(await ask("chart", {...query, field: past.field ?? field.value, by: by.value, steps: kSteps, after: past.next}, signal));
      if (mine !== now) return;
      draw(mine, past.more && page < kPages);
    }
  };
  const readList = async (mine) => {
    const page = await ask("history", {...mine.query, newest_first: true, limit: mine.next ? kListedMore : kListed, after: mine.next}, signal);
    Object.assign(mine, {rows: mine.rows.concat(page.messages), next: page.next});
    if (mine !== now) return;
    update(listed, mine.rows.length && list(mine.rows, filter, tenant),
      page.more && el("p.count", `The newest ${count(mine.rows.length)}. `, el("button.link", {type: "button", onclick: () => attempt(readList)}, "Show more")));
  };
  const attempt = async (...steps) => {
    const mine = now;
    if (mine.isBusy) return;
    mine.isBusy = true;
    try {
      for (const step of steps) await step(mine);
    } catch (error) {
      if (signal.aborted || mine !== now) return;
      mine.lacksStream = form.hidden = error.message.startsWith("no stream");
      box.hidden = true;
      update(listed);
      update(said, mine.lacksStream ? withoutStream(error, filter, tenant) : notice(error.message, "bad"));
    }
    mine.isBusy = false;
  };
  const begin = () => {
    labels[0].hidden = labels[1].hidden = range.value !== "";
    const [since, until] = range.value ? [range.value] : ends.map((one) => one.value && new Date(one.value).toISOString());
    // The axis goes on to the present, so that a device that has fallen silent leaves a gap, too.
    const untilMs = range.value && range.value !== "earliest" ? Date.now() : 0;
    now = {query: {filter, tenant, since, until}, untilMs, past: new Reduced(), rows: []};
    return attempt(readList, readChart);
  };
  const form = el("div.filters", {hidden: true, onchange: begin}, el("label", "Time", range), labels, el("button", {type: "button", onclick: begin}, "Refresh"));
  repeat(kEveryMs, signal, said, async () => {
    const isCheap = now?.past.pages.length <= 1 && now.past.total("messages") <= kFollowedMax;
    const isInUse = listed.querySelector("details[open]");  // new rows would push an open tree away
    if (!now || (isCheap && !isInUse && range.value && !now.isBusy && !now.lacksStream && now.rows.length <= kListed)) await begin();
  });
  return el("section.history", el("h2", "History"), form, box, said, listed);
}
