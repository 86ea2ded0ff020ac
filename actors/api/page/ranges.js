// Who keeps what: keys over nodes. Each column is a range of keys, each row a node.
import {ask, mayOperate} from "./api.js";
import {el, empty, facts, notice} from "./dom.js";
import {natural, sorted} from "./order.js";
import {confirmed} from "./plan.js";
import {count, kStores, nodeName, plural, rate, size} from "./words.js";

const kEveryMs = 3000;
const kWideMax = 12;  // more ranges get narrow columns
const kOrder = ["dist", "retain", "inbox"];  // the widest picture comes last, next to the details

const isAlive = (status, node) => node.connected || node.id === status.self;

function role(range, node) {
  if (range.leader === node) return "leader";
  if (range.voters.includes(node)) return "voter";
  return range.learners.includes(node) ? "learner" : "none";
}
const kRoles = {leader: "leads", voter: "has a copy with a vote", learner: "has a copy", none: "has no copy"};

const kMoves = {incoming: "is about to get a vote", outgoing: "is about to lose its vote"};

const names = (status, nodes) => nodes.map((node) => nodeName(status, node)).sort(natural).join(", ") || "–";

/** Leaders report the sizes of inbox ranges. For the other stores, this node's copy stands for all. */
const bytes = (range) => (range.store === "inbox" ? range.stored_bytes : range.bytes);

/** "from a to b", or empty if no vote moves. */
const movement = (status, range) => [["from", range.outgoing], ["to", range.incoming]]
  .filter(([, nodes]) => nodes.length).map(([word, nodes]) => `${word} ${names(status, nodes)}`).join(" ");

const keys = (ranges, at) =>
  `${ranges[at].start ? `from ${ranges[at].start}` : "from the first key"} ` +
  `${ranges[at + 1] ? `to ${ranges[at + 1].start}` : "to the last key"}`;

function cell(range, node) {
  const what = role(range, node);
  const move = Object.keys(kMoves).find((way) => range[way].includes(node)) ?? "";
  const text = kRoles[what] + (move && `, ${kMoves[move]}`);
  return el("td", el("span", {class: `copy ${what} ${move}`, title: text}, el("span.only-read", text)));
}

function row(node, ranges, status) {
  const held = ranges.filter((range) => role(range, node.id) !== "none");
  const total = held.reduce((sum, range) => sum + bytes(range), 0);
  return el("tr", {class: isAlive(status, node) ? "" : "silent"},
    el("th", {scope: "row"}, nodeName(status, node.id), node.edge && el("span.hint", " (edge)"),
      !isAlive(status, node) && el("span.only-read", " (silent)"),
      el("small", `${plural(held.length, "copy", "copies")}, ${size(total)}`)),
    ranges.map((range) => cell(range, node.id)));
}

function picture(store, status, selected, choose) {
  const ranges = status.ranges.filter((range) => range.store === store);
  const {title, about} = kStores[store];
  const head = el("tr", el("td"), ranges.map((range, at) => el("th", {scope: "col"},
    el("button", {type: "button", "aria-pressed": String(selected === range.id), "data-range": range.id,
      title: `Keys ${keys(ranges, at)}`, onclick: () => choose(range.id)}, String(at + 1)),
    el("small", size(bytes(range))))));
  const moves = ranges.map((range, at) => movement(status, range) && `range ${at + 1} ${movement(status, range)}`).filter(Boolean);
  return el(ranges.length > kWideMax ? "section.keys.many" : "section.keys", el("h2", title),
    el("div.scroll", el("table", {"aria-label": title}, el("thead", head),
      el("tbody", sorted(status.nodes).map((node) => row(node, ranges, status))))),
    el("p.hint", about), moves.length > 0 && el("p", `Moving: ${moves.join("; ")}.`));
}

function detail(range, status, reload, fail) {
  const ranges = status.ranges.filter((one) => one.store === range.store);
  const at = ranges.indexOf(range);
  const {store, id, conf_ver, boundary_ver} = range;
  const move = (node) => () => confirmed("Move the leader?", "Clients notice a pause of some milliseconds.", "Move",
    "transfer", {store, range: id, conf_ver, boundary_ver, node}).then((done) => done && reload(done), fail);
  const others = status.nodes.filter((node) => range.voters.includes(node.id) && node.id !== range.leader &&
    isAlive(status, node)).map((node) => node.id);
  return el("section.card", {"aria-live": "polite"},
    el("h2", `${kStores[range.store].title}, range ${at + 1}`),
    range.halted && notice(`The copy of this node is halted: ${range.halted}`, "bad"),
    facts([
      ["Keys", keys(ranges, at)],
      ["Leader", range.leader ? nodeName(status, range.leader) : el("span.state.bad", "none")],
      ["Copies with a vote", names(status, range.voters) + (range.changing ? " (changing)" : "")],
      range.learners.length > 0 && ["Further copies", names(status, range.learners)],
      movement(status, range) !== "" && ["Moving", movement(status, range)],
      range.store === "inbox" && ["Size", size(range.stored_bytes)],
      range.store === "inbox" && ["Operations", rate(range.operations_per_s)],
      range.here && ["Copy of this node", `${size(range.bytes)}, ${range.last > range.applied ?
        `${plural(range.last - range.applied, "change")} behind` : `up to date at change ${count(range.applied)}`}`],
      ["Id", el("code", range.id)],
    ]),
    mayOperate() && others.length > 0 && el("div.actions", others.map((node) =>
      el("button", {type: "button", onclick: move(node)}, `Let ${nodeName(status, node)} lead`))));
}

const legend = () => el("ul.legend", [["leader", "leads: answers and orders the changes"],
  ["voter", "copy with a vote"], ["learner", "copy"], ["gone", "not in reach"],
  ["learner incoming", kMoves.incoming], ["voter outgoing", kMoves.outgoing]].map(([kind, text]) =>
  el("li", el("span", {class: `copy ${kind}`}), text)));

export function show(page, parameters, signal) {
  const pictures = el("div.pictures", empty("Asking the node …"));
  const more = el("div");
  const error = el("div");
  page.append(el("h1", "Ranges"), el("p.hint", "Skald keeps its data in ranges of keys, each with copies on several " +
    "nodes. Choose a range to see more."), legend(), error, pictures, more);
  let selected = parameters.range;
  let status;
  let timer;
  const fail = (reason) => {
    if (!signal.aborted) error.replaceChildren(notice(reason.message, "bad"));
  };
  const draw = () => {
    const focused = document.activeElement?.dataset?.range;
    const choose = (id) => {
      selected = id;
      draw();
      more.scrollIntoView({block: "nearest"});
    };
    const scrolled = [...pictures.querySelectorAll(".scroll")].map((one) => one.scrollLeft);
    pictures.replaceChildren(...kOrder.map((store) => picture(store, status, selected, choose)));
    pictures.querySelectorAll(".scroll").forEach((one, at) => one.scrollTo(scrolled[at] ?? 0, 0));
    if (focused) pictures.querySelector(`[data-range="${focused}"]`)?.focus({preventScroll: true});
    const range = status.ranges.find((one) => one.id === selected);
    if (!more.contains(document.activeElement)) more.replaceChildren(...(range ? [detail(range, status, load, fail)] : []));
  };
  const load = async () => {
    status = await ask("status", {}, signal);
    error.replaceChildren();
    draw();
  };
  const again = async () => {
    await load().catch(fail);
    if (!signal.aborted) timer = setTimeout(again, kEveryMs);
  };
  signal.addEventListener("abort", () => clearTimeout(timer));
  again();
}
