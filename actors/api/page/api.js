// Asks the node that has served this page. See /api/openapi.json.

const kToken = "skald-token";

export const token = {
  get: () => sessionStorage.getItem(kToken),
  set: (value) => sessionStorage.setItem(kToken, value),
  clear: () => sessionStorage.removeItem(kToken),
};

/** An answer that is an error. `status` is 0 if the node does not answer at all. */
export class Refusal extends Error {
  constructor(status, code, message) {
    super(message);
    this.status = status;
    this.code = code;
  }
}

/** The role and tenant of the token, as the last answer says. */
let role = "read";
let tenant = "";
export const ownTenant = () => tenant;
export const mayRead = () => role === "read" || mayWatch();
export const mayWatch = () => role === "watch" || role === "operate";
export const mayOperate = () => role === "operate";

export async function send(path, options = {}) {
  // Without a token of ours, a proxy may add the user's.
  const headers = {...(token.get() && {Authorization: `Bearer ${token.get()}`}), ...options.headers};
  let response;
  try {
    response = await fetch(path, {...options, headers, cache: "no-store", redirect: "error"});
  } catch (error) {
    if (error.name === "AbortError") throw error;
    throw new Refusal(0, "silent", "This node does not answer.");
  }
  if (response.headers.has("Skald-Role")) {
    role = response.headers.get("Skald-Role");
    tenant = response.headers.get("Skald-Tenant") ?? "";
  }
  if (response.ok) return response;
  const answer = await response.json().catch(() => ({}));
  const {code = "error", message = `HTTP status ${response.status}`} = answer.error ?? {};
  if (response.status === 401 || code === "no_tokens") {
    dispatchEvent(new CustomEvent("skald-login", {detail: token.get() || code === "no_tokens" ? message : ""}));
  }
  throw new Refusal(response.status, code, message);
}

/** Parameters that are empty are left out. */
function given(parameters) {
  return Object.entries(parameters).filter(([, value]) => value !== "" && value != null);
}

export async function ask(operation, parameters = {}, signal = undefined) {
  const query = new URLSearchParams(given(parameters)).toString();
  return (await send(`api/${operation}${query ? "?" + query : ""}`, {signal})).json();
}

/** The status for the names of nodes, or null: a tenant's token sees only their ids. */
export const askNodes = (signal) => (tenant ? null : ask("status", {}, signal));

export async function command(operation, parameters) {
  const body = JSON.stringify(Object.fromEntries(given(parameters)));
  const headers = {"Content-Type": "application/json"};
  return (await send(`api/${operation}`, {method: "POST", headers, body})).json();
}
