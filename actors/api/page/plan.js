// The plan of a command, which the node makes in a dry run. The page shows it before it asks.
import {command} from "./api.js";
import {confirm, el, notice} from "./dom.js";
import {sentence} from "./words.js";

export const planOf = (operation, parameters) => command(operation, {...parameters, dry_run: true});

/** The `seen` of an edit: the values of these keys as its form has shown them. The node refuses the edit if one has changed since. */
export function seenOf(keys, shown) {
  if (!keys.length) throw new Error("Nothing has changed.");
  return keys.map((key) => `${key}=${[shown[key]].flat().join("\n")}`);
}

/** The kinds of things that these commands create, or else replace. */
const kReplaces = {declare: "queue", "role-set": "role", ban: "ban", "user-import": "user"};

function effectView({action, kind, tenant, name, keys, loss}) {
  const title = `${sentence(action)} ${kind} ${tenant && tenant !== "default" ? `${tenant}/` : ""}${name}`;
  return el("div", notice(loss ? `${title}: this ${loss}.` : title, loss ? "warn" : ""),
    keys.length > 0 && el("ul", keys.map((key) => el("li", el("code", key)))));
}

export const planView = ({differences, notes}) => el("div.plan",
  differences.length ? differences.map(effectView) : notice("This changes nothing."),
  notes.map((note) => el("p.hint", `${sentence(note)}.`)));

/** A plan without a loss gives no yes, so the node still refuses a loss that has come since. */
const consentTo = (plan) => ({yes: plan.needs_yes, plan: plan.id});

/** Scrolls to a plan. It also takes the focus from its form, so that a second Enter confirms nothing. */
export const attend = (outcome) => Object.assign(outcome, {tabIndex: -1}).focus();

/** Shows the plan in a dialog, and carries it out if the user agrees. Resolves to the answer, or else to null. */
export async function confirmed(title, text, word, operation, parameters) {
  const plan = await planOf(operation, parameters);
  if (!await confirm(title, [el("p", text), planView(plan)], word)) return null;
  return command(operation, {...parameters, ...consentTo(plan)});
}

/** Sends the requests of one form, and shows their plans in `outcome`. `word` is on its button. */
export class Sender {
  #shown = {};  // the request whose plan the user sees

  constructor(outcome, word) {
    Object.assign(this, {outcome, word});
  }

  async show(operation, parameters, ...below) {
    const plan = await planOf(operation, parameters);
    this.#shown = {request: JSON.stringify([operation, parameters]), plan};
    this.outcome.replaceChildren(planView(plan), ...below);
  }

  async #askAgain(operation, parameters, why = "") {
    await this.show(operation, parameters, el("p", `${why}Click "${this.word}" again to go on.`));
    attend(this.outcome);
    return null;
  }

  /** Resolves to the answer; or to null, if the user has to see the plan first. */
  async send(operation, parameters) {
    const {request, plan} = this.#shown;
    this.#shown = {};
    let consent = request === JSON.stringify([operation, parameters]) && consentTo(plan);
    if (!consent && operation in kReplaces && !parameters.seen) {
      const {differences, id} = await planOf(operation, parameters);
      const old = differences.find(({kind, action}) => kind === kReplaces[operation] && action === "change");
      if (old) return this.#askAgain(operation, parameters, `The ${old.kind} ${old.name} exists already. `);
      consent = {plan: id};
    }
    try {
      return await command(operation, {...parameters, ...consent});
    } catch (error) {
      if (!error.message.endsWith("nothing is done without --yes")) throw error;
      return this.#askAgain(operation, parameters);
    }
  }
}
