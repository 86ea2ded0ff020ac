// How the HTTP API of each node copes with its backends.
import {el, table} from "./dom.js";
import {state} from "./manage.js";
import {sorted} from "./order.js";
import {count, nodeName} from "./words.js";

export function apiSection({nodes}, status) {
  const number = (title, field) => [title, (one) => count(one[field]), "number"];
  return el("section", el("h2", "HTTP API"), table([
    ["Node", (one) => nodeName(status, one.node)],
    ["State", (one) => state(!one.api_busy && !one.http_displaced, "has turned nobody away", "has been overloaded")],
    number("Connections", "http_connections"), number("Requests", "http_requests"), number("Waiting", "api_waiting"),
    number("Refused as busy", "api_busy"), number("Closed for room", "http_displaced"),
  ], sorted(nodes, (one) => nodeName(status, one.node)), {label: "HTTP API"}),
  el("p.count", "Counted since each node's start. ", el("a", {href: "api/openapi.json"}, "The OpenAPI document"),
    " describes all operations."));
}
