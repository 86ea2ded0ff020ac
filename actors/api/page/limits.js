// The overview for a tenant's token: the tenant's problems, and its limits and their use.
import {ask, ownTenant} from "./api.js";
import {el, empty, table} from "./dom.js";
import {reloading} from "./manage.js";
import {problemBox} from "./problems.js";
import {count} from "./words.js";

const isUnlimited = ({name, value}) => value > Number.MAX_SAFE_INTEGER || (Number(value) === 0 && name.startsWith("Total"));
const value = (one) => (isUnlimited(one) ? "no limit" : count(one.value));
const kColumns = [["Name", (one) => one.name], ["Value", value, "number"]];

export function show(page, _, signal) {
  page.append(el("h1", `Tenant ${ownTenant()}`), problemBox(signal));
  reloading(page, signal, async () => {
    const {limits} = await ask("limits", {}, signal);
    const counted = limits.filter((one) => one.counted);
    return [el("h2", "In use"), !counted.length ? empty("No total is limited.") :
      table([...kColumns, ["Used", (one) => count(one.used), "number"]], counted, {label: "In use"}),
    el("h2", "Other limits and settings"), table(kColumns, limits.filter((one) => !one.counted), {label: "Limits"})];
  });
}
