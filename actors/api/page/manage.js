// The parts that the views of users, bans and nodes share: forms, commands, and lists that reload.
import {mayOperate} from "./api.js";
import {el, empty, notice} from "./dom.js";
import {seenOf, Sender} from "./plan.js";
import {rate} from "./words.js";

/** {name, title, hint?, value?, required?, type?, rows?, options?: [[value, title]]} */
export function field({title, hint, value = "", options, rows, ...rest}) {
  const input = options ? el("select", rest, options.map(([one, text]) => el("option", {value: String(one)}, text))) :
    el(rows ? "textarea" : "input", {...rest, rows, spellcheck: "false", autocomplete: rest.type ? "new-password" : "off"});
  if (value || !options) input.value = value;
  return el("label.field", title, input, hint && el("small.hint", hint));
}

const notesOf = (done) => (done?.text && done.notes || []).map((note) => notice(note, "warn"));

function secretsOf({text, secrets, notes}) {
  const lines = secrets.length === 1 ? secrets[0].secret : secrets.map((one) => `${one.name}:${one.secret}`).join("\n");
  return el("form", {method: "dialog"}, el("h2", "Copy it now"), el("p", `${text}.`), notesOf({text, notes}),
    el("textarea.secret", {readOnly: true, rows: Math.min(8, secrets.length + 1), "aria-label": "Secret"}, lines),
    el("p.hint", "Skald keeps only a hash of a secret, and cannot show it again."),
    el("div.actions", el("button.primary", "Close")));
}

/** A button that opens a form. `request` makes [operation, parameters] of its values; `then` gets the answer.
    A form without fields shows its plan at once. It stays open after a refusal. Null for a token that may not operate. */
export function action(word, {title = word, text, fields = [], kind = "", request}, then) {
  if (!mayOperate()) return null;
  const dialog = document.getElementById("dialog");
  const open = () => {
    const outcome = el("div");
    const yes = el(`button.${kind || "primary"}`, {type: "submit"}, word);
    const sender = new Sender(outcome, word);
    const fail = (error) => outcome.replaceChildren(notice(error.message, "bad"));
    const form = el("form", {onsubmit: async (event) => {
      event.preventDefault();
      yes.disabled = true;
      let operation, parameters;
      try {
        [operation, parameters] = request(Object.fromEntries(new FormData(form)));
        const done = await sender.send(operation, parameters);
        if (!done) return;
        if (done.secrets?.length) {
          dialog.replaceChildren(secretsOf(done));
          dialog.addEventListener("close", () => dialog.open || dialog.replaceChildren(), {once: true});
          if (!dialog.open) dialog.showModal();
          dialog.querySelector("textarea").select();
        } else {
          dialog.close();
          form.remove();
        }
        then(done);
      } catch (error) {
        fail(error);
        if (parameters?.seen) then();  // the list may be stale
      } finally {
        yes.disabled = false;
      }
    }}, el("h2", title), text && el("p", text), fields.map(field), outcome,
    el("div.actions", el("button", {type: "button", onclick: () => dialog.close()}, "Cancel"), yes));
    dialog.replaceChildren(form);
    dialog.showModal();
    if (!fields.length) sender.show(...request({})).catch(fail);
  };
  return el("button", {type: "button", class: kind, onclick: open}, word);
}

/** A button whose form edits a `row` of a list. It sends only the fields that were changed; `spelled` may reword those. */
export function change(title, operation, row, fields, then, spelled = (value) => value) {
  return action("Change", {title, fields: fields.map((one) => ({...one, value: row[one.name]})), request: (values) => {
    const keys = Object.keys(values).filter((key) => values[key] !== row[key]);
    return [operation, {name: row.name, ...Object.fromEntries(keys.map((key) => [key, spelled(values[key])])), seen: seenOf(keys, row)}];
  }}, then);
}

/** The last column of a table, for tokens that may operate. */
export const actionColumn = (buttons) => (mayOperate() ? [["", (row) => el("div.buttons", buttons(row))]] : []);

export const state = (isGood, good, other, kind = "warn") => el(`span.state.${isGood ? "good" : kind}`, isGood ? good : other);

/** Shows the elements that `draw(reload)` resolves to. `reload` takes the answer to a command. */
export function reloading(page, signal, draw) {
  const result = el("div", empty("Asking the nodes …"));
  const reload = async (done) => {
    const parts = await draw(reload).catch((error) => [notice(error.message, "bad")]);
    if (!signal.aborted) result.replaceChildren(...[done?.text && notice(done.text, "good"), ...notesOf(done), ...parts].filter(Boolean));
  };
  page.append(result);
  reload();
}

/** Returns a function that makes the rate of a counter, from its call before with the same key. */
export function meter() {
  const before = new Map();
  return (key, value) => {
    const [old, ms] = before.get(key) ?? [];
    before.set(key, [value, performance.now()]);
    return rate(value >= old ? (value - old) * 1000 / (performance.now() - ms) : null);
  };
}

/** Calls `look` again and again. What it throws is shown in `box`. */
export async function repeat(everyMs, signal, box, look) {
  await look().catch((error) => signal.aborted || box.replaceChildren(notice(error.message, "bad")));
  setTimeout(() => signal.aborted || repeat(everyMs, signal, box, look), document.hidden ? 5 * everyMs : everyMs);
}
