// Reads JSON for display. Unlike JSON.parse(), it keeps the digits of numbers, the order of keys and repeated keys,
// and it takes the beginning of a document, because most answers have only that.

const kLengthMax = 1 << 16;
const kValuesMax = 1000;
const kDepthMax = 20;
const kToken = /[ \t\n\r]*([{}[\],:]|"(?:[^"\\\0-\x1f]|\\["\\/bfnrt]|\\u[\da-fA-F]{4})*"|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?|true|false|null)/y;
const kHalfToken = /^\s*("(?:[^"\\]|\\.)*\\?|[\w.+-]*)$/;

class Stop extends Error {}

class Reader {
  at = 0;
  values = 0;

  constructor(text, isCut) {
    Object.assign(this, {text, isCut});
  }

  /** Throws Stop where the text is cut. A number at the cut may have more digits, so it does not count. */
  next() {
    kToken.lastIndex = this.at;
    const token = kToken.exec(this.text)?.[1];
    if (this.isCut && (!token || /^[-\d]/.test(token)) && kHalfToken.test(this.text.slice(this.at))) throw new Stop();
    if (!token) throw new SyntaxError();
    this.at = kToken.lastIndex;
    return token;
  }

  /** Appends the value that begins with `token` to `siblings`. */
  read(token, key, siblings, depth) {
    const end = {"{": "}", "[": "]"}[token];
    if (/^[}\],:]/.test(token)) throw new SyntaxError();
    if (++this.values > kValuesMax || depth > kDepthMax) throw new Stop();
    if (!end) return siblings.push({key, text: token[0] === '"' ? JSON.stringify(JSON.parse(token)) : token});
    const from = this.at - 1;
    const value = {key, text: this.text.slice(from), children: [], isCut: true};
    siblings.push(value);
    for (let next = this.next(); next !== end; next = this.next()) {
      if (value.children.length) next = next === "," ? this.next() : ",";
      let name = String(value.children.length);
      if (end === "}") {
        if (next[0] !== '"' || this.next() !== ":") throw new SyntaxError();
        [name, next] = [JSON.parse(next), this.next()];
      }
      this.read(next, name, value.children, depth + 1);
    }
    Object.assign(value, {text: this.text.slice(from, this.at), isCut: false});
  }
}

/** Returns {key, text, children, isCut}, or null unless `text` is an object or array with something in it.
    Only objects and arrays have `children`. `isCut`: `text` is only the beginning. */
export function readJson(text, isCut) {
  const reader = new Reader(text.slice(0, kLengthMax), isCut || text.length > kLengthMax);
  const found = [];
  try {
    reader.read(reader.next(), "", found, 0);
    if (text.slice(reader.at).trim()) return null;
  } catch (error) {
    if (!(error instanceof Stop)) return null;
  }
  return found[0]?.children?.length ? found[0] : null;
}
