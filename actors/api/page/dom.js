// Elements. Text from clients may be hostile: it only ever becomes text, never markup.
import {kFigures} from "./figures.js";

/** el("p.note", {title: "x", onclick: f}, "text", child, ...) */
export function el(what, ...rest) {
  const [tag, ...classes] = what.split(".");
  const element = document.createElement(tag || "div");
  if (classes.length) element.className = classes.join(" ");
  const [first] = rest;
  if (first && Object.getPrototypeOf(first) === Object.prototype) {
    rest.shift();
    for (const [name, value] of Object.entries(first)) {
      if (value == null || value === false) continue;
      if (name.startsWith("on")) {
        element.addEventListener(name.slice(2), value);
      } else if (name in element && typeof value !== "string") {
        element[name] = value;
      } else {
        element.setAttribute(name, value);
      }
    }
  }
  element.append(...rest.flat().filter((child) => child != null && child !== false));
  return element;
}

/** The title of a figure, which explains itself on a click. */
export function explained(group, title) {
  const about = kFigures[group]?.[title];
  return about ? el("button.about", {type: "button", title: about, "data-title": title, "data-about": about}, title) : title;
}

addEventListener("click", ({target}) => {
  const {title, about} = target.dataset ?? {};
  if (!about || (target.matches("td") && target.closest("table").tHead.offsetHeight)) return;  // only cards have titles in cells
  const dialog = document.getElementById("dialog");
  dialog.replaceChildren(el("form", {method: "dialog"}, el("h2", title), el("p", about), el("div.actions", el("button", "Close"))));
  dialog.showModal();
});

/** Like replaceChildren(), but keeps the nodes that have not changed, with their focus and selection.
    They also keep their old listeners. */
export function update(box, ...children) {
  const fresh = children.flat().filter(Boolean);
  while (box.childNodes.length > fresh.length) box.lastChild.remove();
  fresh.forEach((node, i) => {
    const old = box.childNodes[i];
    if (!old) box.append(node);
    else if (old.cloneNode().isEqualNode(node.cloneNode())) update(old, [...node.childNodes]);
    else old.replaceWith(node);
  });
}

export const withCode = (text) => text.split("`").map((part, i) => (i % 2 ? el("code", part) : part));

/** columns: [title, row => content, "number"?]. On a narrow screen, each row becomes a card, without its cells that say "–".
    A click on a title explains it, if figures.js has the table's label. */
export function table(columns, rows, options = {}) {
  const about = (title) => ({"data-title": title, "data-about": kFigures[options.label]?.[title]});
  const head = columns.map(([title, , kind]) => el("th", {scope: "col", class: kind ?? ""}, explained(options.label, title)));
  const body = rows.map((row) =>
    el("tr", columns.map(([title, content, kind]) => {
      const value = content(row);
      return el("td", {class: kind ?? "", "data-blank": ["–", "0"].includes(value) && value, ...about(title)}, value);
    })));
  return el("div.scroll", el("table", {"aria-label": options.label}, el("thead", el("tr", head)), el("tbody", body)));
}

export function facts(pairs) {
  return el("dl.facts", pairs.filter(Boolean).map(([name, value]) => el("div", el("dt", name), el("dd", value))));
}

export function notice(text, kind = "") {
  return el("p", {class: `notice ${kind}`, role: kind === "bad" ? "alert" : "status"}, text);
}

/** titles: {name: title}. `link` makes the address of a name. */
export function tabs(titles, current, link) {
  return el("div.tabs", Object.entries(titles).map(([name, title]) =>
    el("a", {href: link(name), "aria-current": name === current && "page"}, title)));
}

export const empty = (text) => el("p.empty", text);

export const colour = (name) => getComputedStyle(document.documentElement).getPropertyValue(name).trim();

/** Draws a chart, in the colours of the page. */
export function paint(chart) {
  for (const axis of Object.values(chart.options.scales)) {
    axis.ticks.color = colour("--soft");
    axis.grid = {color: colour("--line"), drawBorder: false};
  }
  chart.options.plugins.legend.labels.color = colour("--text");
  chart.update();
}

/** The page's link to a view, with parameters. */
export function to(view, parameters = {}) {
  const query = new URLSearchParams(Object.entries(parameters).filter(([, value]) => value !== "" && value != null)).toString();
  return `#/${view}${query ? "?" + query : ""}`;
}

/** Asks before a command. Resolves to true when the user agrees. */
export function confirm(title, content, action) {
  const dialog = document.getElementById("dialog");
  return new Promise((resolve) => {
    const yes = el("button.danger", {type: "submit", value: "yes"}, action);
    const no = el("button", {type: "submit", value: "no", autofocus: true}, "Cancel");
    const form = el("form", {method: "dialog"}, el("h2", title), content, el("div.actions", no, yes));
    form.addEventListener("submit", (event) => {
      event.preventDefault();
      dialog.close(event.submitter?.value);
    });
    dialog.returnValue = "no";
    dialog.replaceChildren(form);
    dialog.addEventListener("close", () => resolve(dialog.returnValue === "yes"), {once: true});
    dialog.showModal();
  });
}
