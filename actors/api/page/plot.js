// Merges the pages of /api/chart, and draws them: a line for the mean, and a band from minimum to maximum.
import {colour, el, paint} from "./dom.js";
import {natural} from "./order.js";
import {count, time} from "./words.js";

export const kSteps = 800;
const kSeries = 8;  // as on the node
const kGapFactor = 2.5;  // one reading that is late or lost is no gap
const kNeighbours = 7;
const kTicksS = [1, 5, 15, 30, 60, 120, 300, 900, 1800, 3600, 10800, 21600, 43200, 86400, 172800, 604800, 2592000, 31536000];
const kColours = ["#4f7be8", "#c2519c", "#6a9a23", "#8b6be0", "#d9534f", "#2aa3c9"];

const digits = new Intl.NumberFormat("en", {maximumSignificantDigits: 9, maximumFractionDigits: 0, roundingPriority: "morePrecision"});
export const figure = (value) => (value === 0 || Math.abs(Math.log10(Math.abs(value))) < 20 ? digits.format(value) : value.toPrecision(6));

/** Rounded to about a thousandth of the spread. */
export const meanOf = ({min, mean, max}) => Number(mean.toFixed(Math.min(100, Math.max(0, 3 - Math.floor(Math.log10(max - min))))));

function sum(one, other) {
  if (!one) return other;
  const share = other.count / (one.count + other.count);
  return {count: one.count + other.count, min: Math.min(one.min, other.min), max: Math.max(one.max, other.max),
    mean: one.mean * (1 - share) + other.mean * share};
}

/** The node's order, which is that of the bytes. */
function byBytes(one, other) {
  const [a, b] = [one, other].map((text) => new TextEncoder().encode(text));
  const at = a.findIndex((byte, i) => byte !== b[i]);
  return at < 0 ? a.length - b.length : a[at] - (b[at] ?? -1);
}

/** The pages of one range. mqtt/connectors/sink/chart.h says why merging them is exact. */
export class Reduced {
  pages = [];
  more = true;

  add(page) {
    this.pages.push(page);
    Object.assign(this, {field: page.field, next: page.next, more: page.more});
    for (const point of page.series.flatMap((one) => one.points)) {
      if (!(point.min >= this.all?.min)) this.minTopic = page.min_topic;
      if (!(point.max <= this.all?.max)) this.maxTopic = page.max_topic;
      this.all = sum(this.all, point);
      this.fromMs = Math.min(this.fromMs ?? Infinity, point.from_ms);
      this.untilMs = Math.max(this.untilMs ?? 0, point.from_ms);
    }
  }

  total = (name) => this.pages.reduce((all, page) => all + page[name], 0);
  most = (name) => Math.max(0, ...this.pages.map((page) => page[name]));
  names = (list) => [...new Set(this.pages.flatMap((page) => page[list]))];

  get stepMs() {
    const longest = this.most("step_ms");
    return longest * Math.max(1, Math.ceil((this.untilMs - this.fromMs) / longest / kSteps));
  }

  /** [[name, points]]. The name is empty for all series beyond the first. */
  lines() {
    const {stepMs} = this;
    const keyOf = (one) => `${one.topic}\0${one.label}`;
    const parts = this.pages.flatMap((page) => page.series);
    const first = [...new Set(parts.filter((one) => one.topic).map(keyOf))].sort(byBytes).slice(0, kSeries);
    const lines = new Map([...first.sort(natural), ""].map((key) => [key, new Map()]));
    for (const one of parts) {
      const steps = lines.get(keyOf(one)) ?? lines.get("");
      for (const point of one.points) {
        const x = point.from_ms - point.from_ms % stepMs;
        steps.set(x, {...sum(steps.get(x), point), x});
      }
    }
    return [...lines].filter(([, steps]) => steps.size)
      .map(([key, steps]) => [key.replace(/\0$/, "").replace("\0", " "), [...steps.values()].sort((a, b) => a.x - b.x)]);
  }
}

/** At round times of the browser's zone. */
function placeTicks(axis) {
  const most = Math.max(4.5, axis.chart.width / 85);
  const stepMs = 1000 * (kTicksS.find((one) => (axis.max - axis.min) / 1000 / one <= most) ?? kTicksS.at(-1));
  const zoneMs = new Date(axis.max).getTimezoneOffset() * 60000;
  axis.ticks = [];
  for (let value = Math.ceil((axis.min - zoneMs) / stepMs) * stepMs + zoneMs; value <= axis.max; value += stepMs) axis.ticks.push({value, stepMs});
}

function tickText(ms, i, ticks) {
  const clock = time(ms).slice(-8);
  if (ticks[i].stepMs >= 86400000 || clock === "00:00:00") return new Date(ms).toLocaleDateString("en", {month: "short", day: "numeric"});
  return ticks[i].stepMs < 60000 ? clock : clock.slice(0, 5);
}

/** Inserts a point without a value into each pause that is much longer than the usual ones before and after it.
    So a device that changes its rate keeps its line. */
export function withGaps(points) {
  const pauses = points.slice(1).map((one, at) => one.x - points[at].x);
  const median = (from, to) => ((some) => some[(some.length - 1) >> 1] ?? 0)(pauses.slice(Math.max(0, from), to).sort((a, b) => a - b));
  return points.flatMap((one, at) => {
    const usual = Math.max(median(at - kNeighbours, at), median(at + 1, at + 1 + kNeighbours));
    return usual && pauses[at] > kGapFactor * usual ? [one, {x: one.x + pauses[at] / 2, count: 0}] : [one];
  });
}

function datasetsOf([name, readings], i) {
  const hue = !name ? colour("--soft") : i < 2 ? colour(["--one", "--two"][i]) : kColours[i - 2];
  const points = withGaps(readings);
  const isDense = readings.length > 60;
  const isAlone = (at) => !points[at - 1]?.count && !points[at + 1]?.count;
  const set = (part, more) => ({label: name || "all others", part, data: points.map((one) => ({...one, y: one[part] ?? null})), clip: false,
    pointRadius: points.map((_, at) => (isAlone(at) || (!isDense && part === "mean") ? 2.5 : 0)), borderCapStyle: "round",
    borderJoinStyle: "round", borderWidth: 1, borderColor: `${hue}70`, backgroundColor: `${hue}28`, ...more});
  return [set("mean", {borderWidth: 2, borderColor: hue, backgroundColor: hue}), set("min"), set("max", {fill: "-1"})];
}

/** Calls zoom(fromMs, untilMs) after a drag across the chart. */
function selection(canvas, chart, zoom) {
  const band = el("div.selection", {hidden: true});
  let start = null;
  const ends = (event) => [start, event.offsetX].sort((a, b) => a - b);
  canvas.addEventListener("pointerdown", (event) => {
    start = event.offsetX;
    canvas.setPointerCapture(event.pointerId);
  });
  canvas.addEventListener("pointermove", (event) => {
    const [left, right] = ends(event);
    band.hidden = start === null;
    Object.assign(band.style, {left: `${left}px`, width: `${right - left}px`});
  });
  canvas.addEventListener("pointerup", (event) => {
    if (start !== null && Math.abs(event.offsetX - start) > 8) zoom(...ends(event).map((x) => chart.scales.x.getValueForPixel(x)));
  });
  canvas.addEventListener("lostpointercapture", () => {
    start = null;
    band.hidden = true;
  });
  return band;
}

/** Returns {box, draw}; draw() takes Reduced.lines(), and a time that the axis must reach. */
export function plot(signal, zoom) {
  const canvas = el("canvas", {role: "img", "aria-label": "Numbers of the past messages"});
  const box = el("div.canvas", canvas);
  const hidden = new Set();
  const repaint = () => {
    for (const set of made.data.datasets) set.hidden = hidden.has(set.label);
    paint(made);
  };
  const toggle = (_, {text}) => {
    if (!hidden.delete(text)) hidden.add(text);
    repaint();
  };
  const label = ({raw, dataset}) => `${dataset.label}: ${figure(meanOf(raw))}` +
    (raw.count > 1 ? ` (${figure(raw.min)} to ${figure(raw.max)}, ${count(raw.count)} readings)` : "");
  const made = new window.Chart(canvas, {
    type: "line",
    options: {
      animation: false, maintainAspectRatio: false, parsing: false, layout: {padding: {right: 6}},
      interaction: {mode: "nearest", intersect: false},
      scales: {
        x: {type: "linear", afterBuildTicks: placeTicks, ticks: {callback: tickText, maxRotation: 0}},
        y: {ticks: {maxTicksLimit: 7}},
      },
      plugins: {
        legend: {position: "bottom", onClick: toggle, labels: {boxWidth: 12, boxHeight: 2, filter: (one) => one.datasetIndex % 3 === 0}},
        tooltip: {displayColors: false, filter: (_, i) => i === 0, callbacks: {title: ([one]) => one && time(one.raw.x), label}},
      },
    },
  });
  box.append(selection(canvas, made, zoom));
  signal.addEventListener("abort", () => made.destroy());
  return {box, draw: (lines, untilMs) => {
    const times = lines.flatMap(([, points]) => [points[0].x, points.at(-1).x]);
    const [min, max] = times.length ? [Math.min(...times), Math.max(...times, untilMs)] : [0, 0];
    const marginMs = max - min < 2000 ? 1000 : 0;
    Object.assign(made.options.scales.x, {min: min - marginMs, max: max + marginMs});
    made.options.plugins.legend.display = lines.length > 1 || hidden.size > 0;
    made.data.datasets = lines.flatMap(datasetsOf);
    repaint();
  }};
}
