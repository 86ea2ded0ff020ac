// Numbers, sizes, times and names for people.

const whole = new Intl.NumberFormat("en", {maximumFractionDigits: 0});
const short = new Intl.NumberFormat("en", {maximumFractionDigits: 1});

export const count = (value) => whole.format(value);

export const plural = (value, one, many = one + "s") => `${count(value)} ${Number(value) === 1 ? one : many}`;

export function rate(value) {
  if (value == null) return "–";
  return `${value < 100 ? short.format(value) : whole.format(value)}/s`;
}

/** In the unit that suits a slow sensor, too. */
export function hourly(perHour) {
  const [divisor, unit] = perHour >= 3600 ? [3600, "s"] : perHour >= 60 ? [60, "min"] : [1, "h"];
  return rate(perHour / divisor).replace("/s", `/${unit}`);
}

/** Such as "3 full, 1 expired". */
export const counted = (counts) => Object.entries(counts).filter(([, value]) => value)
  .map(([name, value]) => `${count(value)} ${name.replace("_", " ")}`).join(", ") || "–";

export const sentence = (text) => text.charAt(0).toUpperCase() + text.slice(1);

/** The beginning of the payload of a row that may have an `encoding`. */
export const payloadText = ({payload, encoding}, most = 256) =>
  (encoding === "base64" ? "Base64: " : "") + payload.slice(0, most) + (payload.length > most ? " …" : "");

export function size(bytes) {
  const units = ["B", "KiB", "MiB", "GiB", "TiB"];
  let unit = 0;
  while (bytes >= 1024 && unit < units.length - 1) {
    bytes /= 1024;
    ++unit;
  }
  return `${unit ? short.format(bytes) : whole.format(bytes)} ${units[unit]}`;
}

export function duration(seconds) {
  const parts = [[86400, "d"], [3600, "h"], [60, "min"], [1, "s"]];
  const first = parts.findIndex(([length]) => seconds >= length);
  if (first < 0) return "0 s";
  const [length, unit] = parts[first];
  const next = parts[first + 1];
  const rest = next ? Math.floor((seconds % length) / next[0]) : 0;
  return `${Math.floor(seconds / length)} ${unit}${rest ? ` ${rest} ${next[1]}` : ""}`;
}

/** In the time zone of the browser; the date only if it is not today's. */
export function time(ms) {
  const two = (value) => String(value).padStart(2, "0");
  const at = new Date(ms);
  const clock = [at.getHours(), at.getMinutes(), at.getSeconds()].map(two).join(":");
  const date = [at.getFullYear(), at.getMonth() + 1, at.getDate()].map(two).join("-");
  return new Date().toDateString() === at.toDateString() ? clock : `${date} ${clock}`;
}

/** A tenant is named only if it is not the default one. */
export const clientName = ({tenant, id}) => (tenant && tenant !== "default" ? `${tenant} / ${id}` : id);

/** The node's own clients have ids that begin so, and no others can. */
export const kOwnIds = "$bridge/";

/** A link or list names an own client by what it serves. */
export function ownName(id) {
  const rest = id.slice(kOwnIds.length);
  return rest.startsWith("$") ? "an operator" : rest.includes(":") ? `the ${rest.replace(":", " ")}` : `the bridge ${rest}`;
}

export const kStores = {
  dist: {title: "Subscriptions", about: "Which session or node gets the messages of a topic."},
  inbox: {title: "Sessions", about: "Persistent sessions, and the messages that wait for them."},
  retain: {title: "Retained messages", about: "The last message of each topic that keeps one."},
};

/** A reason, followed by the words of the client, broker or target if the token may see them. */
export const withRemoteText = (reason, row) => [reason, row.remote_text].filter(Boolean).join(": ");

export function nodeName(status, id) {
  if (!id) return "–";
  return status?.nodes.find((node) => node.id === id)?.name || id.slice(0, 8);
}
