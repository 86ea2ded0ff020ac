// The buttons that delete in bulk. Each counts first, then asks, and shows its progress.
import {command, mayOperate, ownTenant} from "./api.js";
import {el, notice} from "./dom.js";
import {field} from "./manage.js";
import {attend} from "./plan.js";
import {plural} from "./words.js";

const counts = ({tenant, sessions, messages, retained}) =>
  ([[sessions, "session"], [messages, "queued message"], [retained, "retained message"]]
    .filter(([number]) => number).map((one) => plural(...one)).join(", ") || "nothing") + ` in the tenant ${tenant}`;

/** Closing the dialog stops the deletion. `then` is called after one that is complete. */
function bulk(word, text, operation, fields, fixed, then) {
  if (!mayOperate()) return null;
  const dialog = document.getElementById("dialog");
  const open = () => {
    const outcome = el("div");
    const yes = el("button", {type: "submit"});
    const values = () => ({...Object.fromEntries([...new FormData(form)].filter(([, value]) => value)), ...fixed});
    let counted = null;  // the values of the last dry run
    const isCounted = () => counted === JSON.stringify(values());
    const label = () => Object.assign(yes, isCounted() ? {textContent: "Delete", className: "danger"} : {textContent: "Count", className: "primary"});
    const form = el("form", {oninput: label, onsubmit: async (event) => {
      event.preventDefault();
      const wanted = values();
      const dry = !isCounted();
      yes.disabled = true;
      try {
        for (let more = true; more;) {
          if (!dialog.open || !form.isConnected) return;
          const done = await command(operation, {...wanted, dry_run: dry});
          more = done.more;
          outcome.replaceChildren(notice(`${dry ? "This would delete" : "Deleted"} ${counts(done)}${more ? " so far …" : "."}`, dry ? "warn" : "good"));
        }
        counted = dry ? JSON.stringify(wanted) : null;
        dry ? attend(outcome) : then();
      } catch (error) {
        outcome.replaceChildren(notice(error.message, "bad"));
      }
      yes.disabled = false;
      label();
    }}, el("h2", word), el("p", text), fields.filter(Boolean).map(field), outcome,
    el("div.actions", el("button", {type: "button", onclick: () => dialog.close()}, "Close"), yes));
    label();
    dialog.replaceChildren(form);
    dialog.showModal();
  };
  return el("button", {type: "button", onclick: open}, word);
}

const tenantField = (value) => !ownTenant() && {name: "tenant", title: "Tenant", value, hint: "Leave empty for the default tenant."};
const kAge = "Such as 15m, 24h or 7d.";

export const endSessions = (prefix, then) =>
  bulk("End sessions", "Ends the persistent sessions that meet all conditions, with their messages.", "end-sessions", [
    {name: "prefix", title: "Client id begins with", value: prefix}, {name: "user", title: "User"},
    {name: "offline", title: "Offline for at least", hint: `${kAge} If empty, connected sessions end, too.`}, tenantField()], {}, then);

export const clearRetained = (filter, tenant, then) =>
  bulk("Clear by filter", "Deletes retained messages. Subscribers are not told.", "clear", [
    {name: "filter", title: "Topic filter", value: filter, required: true},
    {name: "older", title: "Older than", hint: kAge}, tenantField(tenant)], {}, then);

export const purgeTenant = () =>
  bulk("Purge a tenant", "Deletes its sessions, and its queued and retained messages. Users, bans and limits stay.", "tenant-purge",
    [{name: "name", title: "Tenant", required: true}], {}, () => {});
