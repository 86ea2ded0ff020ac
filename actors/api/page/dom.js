// Elements. Text from clients may be hostile: it only ever becomes text, never markup.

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

/** columns: [title, row => content, "number"?]. On a narrow screen, each row becomes a card. */
export function table(columns, rows, options = {}) {
  const head = columns.map(([title, , kind]) => el("th", {scope: "col", class: kind ?? ""}, title));
  const body = rows.map((row) =>
    el("tr", columns.map(([title, content, kind]) =>
      el("td", {class: kind ?? "", "data-title": title}, content(row)))));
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
  const query = new URLSearchParams(parameters).toString();
  return `#/${view}${query ? "?" + query : ""}`;
}

/** Asks before a command. Resolves to true when the user agrees. */
export function confirm(title, text, action) {
  const dialog = document.getElementById("dialog");
  return new Promise((resolve) => {
    const yes = el("button.danger", {type: "submit", value: "yes"}, action);
    const no = el("button", {type: "submit", value: "no", autofocus: true}, "Cancel");
    const form = el("form", {method: "dialog"}, el("h2", title), el("p", text), el("div.actions", no, yes));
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
