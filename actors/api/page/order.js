// The natural order of names, in which sensor-2 comes before sensor-10, and the pages of long lists.
// A node lists by bytes. So a view asks for the largest batch, sorts it here, and shows it page by page.
import {el} from "./dom.js";
import {count, plural} from "./words.js";

export const kBatch = 1000;  // the most rows of an answer
export const kSmallBatch = 250;  // for lists that cost the node much, or are asked for again and again
export const kPage = 50;

export const natural = new Intl.Collator("en", {numeric: true}).compare;

/** A sorted copy. Rows that have a tenant are grouped by it, the default tenant first. */
export function sorted(rows, nameOf = (row) => row.name) {
  const tenantOf = (row) => (row.tenant ?? row.name?.tenant ?? "").replace(/^default$/, "");
  return [...rows].sort((one, other) => natural(tenantOf(one), tenantOf(other)) || natural(nameOf(one), nameOf(other)));
}

/** Returns [the rows from the index `from` on, a line that counts them and links to the next page].
    `next`: the parameters that ask for the following batch, if there is one. `isLater`: this batch is not the first.
    `link` makes an address of parameters. */
export function paged(batch, {noun, from, next, isLater, link}) {
  const first = Math.max(0, Math.min(Number(from) || 0, batch.length - 1));
  const rows = batch.slice(first, first + kPage);
  const end = first + rows.length;
  const isPart = Boolean(next || isLater);
  if (rows.length === batch.length && !isPart) return [rows, null];
  const step = (text, parameters) => el("a.button", {href: link(parameters)}, text);
  return [rows, el("div.pages",
    el("p.count", rows.length > 0 && `${count(first + 1)} to ${count(end)} of ${isPart ? "a batch of " : ""}${plural(batch.length, noun)}. `,
      isPart && "The list is longer, and each batch is sorted by itself. Search to narrow it."),
    first > 0 && step("Previous page", {from: Math.max(0, first - kPage)}),
    end < batch.length ? step("Next page", {from: end}) : next && step("Next batch", {...next, from: ""}))];
}
