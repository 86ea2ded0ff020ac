// Links to the documentation site. It serves the file guides/NAME.md of docs/ as guides/NAME/.
import {el} from "./dom.js";
import {kSite} from "./site.js";

/** By the name of a view, a list of users.js, or a kind of flows.js. */
export const kPlaces = {
  "": "guides/monitoring/", journal: "guides/monitoring/", search: "guides/monitoring/", topics: "guides/monitoring/",
  problem: "reference/problems/", usage: "guides/room/",
  clients: "guides/troubleshooting/", client: "guides/troubleshooting/", traffic: "guides/troubleshooting/",
  flows: "guides/monitoring/", stream: "guides/streams/", rule: "guides/rules/", sink: "guides/sinks/",
  queue: "guides/queues/", queues: "guides/queues/", bridge: "guides/bridges/",
  users: "guides/users/", roles: "guides/users/", denials: "guides/users/", bans: "guides/users/",
  tenants: "guides/tenants/", tokens: "reference/api/",
  nodes: "guides/maintenance/", ranges: "guides/first-cluster/", backups: "guides/backup/",
};

/** `names`: the first that has a place counts. */
export const docsAddress = (...names) => kSite + kPlaces[names.find((name) => Object.hasOwn(kPlaces, name)) ?? ""];

export const docsLink = (name, text = "Read the guide", anchor = "") =>
  el("a.docs", {href: docsAddress(name) + (anchor && `#${anchor}`), target: "_blank"}, text);
