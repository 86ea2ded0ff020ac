// A payload as text or, if it is JSON, as a tree.
import {el} from "./dom.js";
import {readJson} from "./json.js";
import {count, payloadText, size} from "./words.js";

const kOpenMax = 12;  // a longer object or array begins closed
const kTextMax = 1000;
const kPreviewBytes = 256;  // of a payload, in the answers that name no encoding

/** The branches that the user has opened or closed. Views draw their payloads again and again. */
const chosen = new Map();
addEventListener("hashchange", () => chosen.clear());

const cut = (text, most) => (text.length > most ? `${text.slice(0, most)} …` : text);

function branch(id, isOpen, ...summary) {
  return el("details", {"data-id": id, open: chosen.get(id) ?? isOpen},
    el("summary", {onclick: ({currentTarget}) => chosen.set(id, !currentTarget.parentNode.open)}, summary));
}

const length = ({text, children, isCut}) =>
  el("span.length", `${text[0]}${count(children.length)}${isCut ? "+" : ""}${text[0] === "{" ? "}" : "]"}`);

/** Only the branches of the first level begin open. */
function members({children}, id, depth) {
  return el("ul", children.map((value, i) => {
    const key = el("span.key", cut(value.key, 100));
    if (!value.children?.length) {
      const text = value.children && value.isCut ? `${value.text[0]} …` : cut(value.text, kTextMax);
      return el("li.leaf", key, ": ", el(value.text[0] === '"' ? "span.text" : "span.literal", text));
    }
    const path = `${id} ${i}`;
    const box = branch(path, depth < 2 && value.children.length <= kOpenMax, key, ": ", length(value), el("span.preview", cut(value.text, 100)));
    box.append(members(value, path, depth + 1));
    return el("li", box);
  }));
}

/** `message`: {payload, encoding?, bytes?}. With `isOpen` the tree is shown at once, and keeps its shape for the topic's next message. */
export function payload(message, isOpen = false) {
  const {payload: text, encoding, bytes, topic, received_ms: ms, seq, offset} = message;
  const isCut = encoding ? encoding === "text" && new TextEncoder().encode(text).length < bytes : bytes > kPreviewBytes;
  const shown = payloadText(message, isOpen ? kTextMax : 256).replace(/(?<! …)$/, isCut ? " …" : "");
  const root = encoding !== "base64" && readJson(text, isCut);
  if (!root) return el(`code.payload${isOpen && bytes <= 24 ? ".short" : ""}`, shown);
  const id = isOpen ? "last" : `${ms} ${seq ?? offset} ${topic}`;
  const tree = () => el("div", members(root, id, 1), root.isCut && el("p.hint", `Only the beginning${bytes ? ` of ${size(bytes)}` : ""} is shown.`));
  if (isOpen) return el("div.json", tree());
  // In a table, a tree is built when it is opened. update() keeps the listeners of equal elements, so `data-text` tells payloads apart.
  const box = branch(id, false, length(root), el("span.preview", shown));
  const fill = () => box.open && box.children.length < 2 && box.append(tree());
  box.addEventListener("toggle", fill);
  fill();
  return el("div.json", {"data-text": text}, box);
}
