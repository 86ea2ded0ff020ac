// The charts of the overview. The journal has a point for each minute, also of nodes that have died. Running
// nodes have finer ones of their last hour. A point is {ms, nodes, clients, and a rate for each of kCounters}.
import {ask} from "./api.js";
import {colour, el, paint, to} from "./dom.js";
import {colourOfEntry, readJournal, textOf} from "./journal.js";
import {duration, time} from "./words.js";

export const kCounters = ["received", "sent", "dropped", "failed_logins"];
/** Seconds that a chart shows, and between its lines. */
const kSpans = [[60, 15], [300, 60], [900, 300], [3600, 900], [21600, 7200], [86400, 21600], [604800, 86400]];
const kPoints = 360;
const kMarks = 120;
const kMarked = ["problem", "resolved", "command", "election", "node", "gap"];
const kWorstFirst = ["bad", "warn", "soft", "good"];

export async function readPast(since, signal) {
  const [line, {entries, next}] = await Promise.all([ask("timeline", {since, limit: kPoints}, signal),
    readJournal({since}, 1000, signal)]);
  const points = line.points.map((one) => ({ms: one.end_ms, nodes: one.nodes, clients: one.clients,
    ...Object.fromEntries(kCounters.map((name) => [name, one[name] / one.minutes / 60]))}));
  return {points, stepMs: line.step_s * 1000, events: entries.filter((one) => kMarked.includes(one.kind)),
    note: next && `Only the events since ${time(entries.at(-1).at_ms)} are marked.`};
}

/** Prefers the `fine` points (the newest first), except those that lack a node which the journal has. */
function united(fine, past) {
  const nodesAt = (ms) => (past.findLast((one) => one.ms <= ms) ?? past[0])?.nodes ?? 0;
  const whole = fine.filter((one, i) => i === 0 || one.nodes >= nodesAt(one.ms));
  const isCovered = (one) => whole.some((other) => other.ms <= one.ms && one.ms - other.ms < 30000);
  return [...whole, ...past.filter((one) => !isCovered(one))].sort((one, other) => other.ms - one.ms);
}

/** Events that are close together share a mark, in the colour of the worst. */
function marksOf(events, now, seconds) {
  const rank = (one) => kWorstFirst.indexOf(colourOfEntry(one));
  const marks = new Map();
  for (const one of events.filter((event) => now - event.at_ms < seconds * 1000)) {
    const place = Math.floor(one.at_ms / 1000 / seconds * kMarks);
    if (!marks.has(place)) marks.set(place, {x: Math.min(0, one.at_ms - now) / 1000, y: 1, ms: one.at_ms, events: []});
    marks.get(place).events.push(one);
  }
  for (const mark of marks.values()) mark.events.sort((one, other) => rank(one) - rank(other));
  return [...marks.values()];
}

function tooltipOf({raw: {events}, dataset, formattedValue}) {
  if (!events) return `${dataset.label}: ${formattedValue}`;
  return [...events.slice(0, 5).map((one) => textOf(one).slice(0, 70)), "Click to open the journal."];
}

/** lines: [[title, colour, field of a point]]. */
export function chart(title, lines) {
  const canvas = el("canvas", {role: "img", "aria-label": title});
  const sets = lines.map(([label]) => ({label, data: [], borderWidth: 2, pointRadius: 0, tension: 0}));
  const marks = {label: "events", data: [], yAxisID: "marks", showLine: false, pointStyle: "triangle", rotation: 180,
    pointRadius: 5, pointHoverRadius: 7, borderWidth: 0, clip: false};
  const open = (_, [hit]) => hit?.datasetIndex === sets.length &&
    location.assign(to("journal", {until: new Date(marks.data[hit.index].ms + 1000).toISOString()}));
  const made = new window.Chart(canvas, {
    type: "line",
    data: {datasets: [...sets, marks]},
    options: {
      animation: false, maintainAspectRatio: false, interaction: {mode: "nearest", intersect: false}, onClick: open,
      scales: {
        x: {type: "linear", max: 0, ticks: {callback: (s) => (s === 0 ? "now" : duration(-s)), maxRotation: 0}},
        y: {beginAtZero: true, suggestedMax: 5, grace: "10%", ticks: {maxTicksLimit: 5, precision: 0}},
        marks: {display: false, axis: "y", min: 0, max: 1},
      },
      plugins: {legend: {display: lines.length > 1, align: "end",
        labels: {boxWidth: 12, boxHeight: 2, filter: (one) => one.datasetIndex < sets.length}},
      tooltip: {displayColors: false, callbacks: {title: ([one]) => time(one.raw.ms), label: tooltipOf}}},
    },
  });
  const draw = (fine, past, secondsMax) => {
    const points = united(fine, past.points);
    const now = points[0]?.ms ?? 0;
    const seen = Math.min(secondsMax, (now - (points.at(-1)?.ms ?? 0)) / 1000);
    const [shown, step] = kSpans.find(([span]) => span >= seen);
    made.options.scales.x.min = -shown;
    made.options.scales.x.ticks.stepSize = step;
    sets.forEach((set, i) => {
      set.data = points.map((one) => ({x: (one.ms - now) / 1000, y: one[lines[i][2]], ms: one.ms})).reverse();
      set.borderColor = set.backgroundColor = colour(lines[i][1]);
      set.spanGaps = 2.5 * past.stepMs / 1000;  // no line crosses a time without stats
    });
    marks.data = marksOf(past.events, now, shown);
    marks.backgroundColor = marks.data.map((one) => colour(`--${colourOfEntry(one.events[0])}`));
    paint(made);
  };
  return {box: el("figure", el("figcaption", title), el("div.canvas", canvas)), draw, end: () => made.destroy()};
}
