// The fields of a definition. They follow from the node's key table (/api/keys), so a new key needs no change here.
import {el, withCode} from "./dom.js";
import {sentence} from "./words.js";

const kUnits = {bytes: [[2 ** 40, "TiB"], [2 ** 30, "GiB"], [2 ** 20, "MiB"], [2 ** 10, "KiB"], [1, "B"]],
  s: [[86400, "d"], [3600, "h"], [60, "m"], [1, "s"]], ms: [[1000, "s"], [1, "ms"]]};
const kTitles = {filter: "Topic filter", select: "SQL", url: "URL", tls: "TLS", sasl: "SASL", max_bytes: "Max size"};
const kSql = ["select", "statement"];

/** A value as people write it, and the node reads it: 1GiB, 7d. */
function textOf(key, value) {
  const [factor, unit] = (Number(value[0]) > 0 && kUnits[key.unit]?.find(([one]) => value[0] % one === 0)) || [];
  return unit ? value[0] / factor + unit : value.join("\n");
}

function inputOf(key) {
  if (key.type === "boolean") return el("input", {type: "checkbox"});
  if (key.type === "choice") return el("select", key.choices.map((one) => el("option", one)));
  if (key.type === "list" || kSql.includes(key.name)) return el("textarea.code", {rows: key.type === "list" ? 2 : 6, spellcheck: "false"});
  return el("input", {type: key.secret ? "password" : "text", autocomplete: key.secret ? "new-password" : "off",
    spellcheck: "false", autocapitalize: "off", placeholder: textOf(key, key.default_value)});
}

export class Field {
  /** `value` is a list of texts, as in a definition. */
  constructor(key, value = key.default_value) {
    this.key = key;
    this.shown = value;
    this.input = Object.assign(inputOf(key), {name: key.name});
    this.text = textOf(key, value);
    this.first = this.text;
    const title = kTitles[key.name] ?? sentence(key.name.replace(/_m?s$/, "").replaceAll("_", " "));
    const form = key.type === "list" ? " One on each line." : {bytes: " Such as 500MiB.", s: " Such as 90s or 7d."}[key.unit] ?? "";
    this.box = el("label.field", key.type === "boolean" ? el("span.check", this.input, title) : [title, this.input],
      el("small.hint", withCode(`${sentence(key.help)}.${form}`)));
  }

  get text() {
    return this.key.type === "boolean" ? String(this.input.checked) : this.key.secret ? this.input.value : this.input.value.trim();
  }

  set text(text) {
    Object.assign(this.input, this.key.type === "boolean" ? {checked: text === "true"} : {value: text});
  }

  /** For a command. An empty field stands for the default. */
  get value() {
    if (this.key.type === "list") return this.text.split("\n").map((line) => line.trim()).filter(Boolean);
    return this.text || this.key.default_value[0];
  }

  get isChanged() {
    return this.text !== this.first;
  }

  get isDefault() {
    return !this.text || this.text === textOf(this.key, this.key.default_value);
  }
}
