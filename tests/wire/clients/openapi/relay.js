// Makes one call through openapi-fetch for each line of its input, and prints the answer.
import {createInterface} from "node:readline";
import createClient from "openapi-fetch";

const [baseUrl, token] = process.argv.slice(2);
const api = createClient({baseUrl, headers: {Authorization: `Bearer ${token}`}});
for await (const line of createInterface({input: process.stdin})) {
  const {method, path, options} = JSON.parse(line);
  let {data, error, response} = await api[method](path, options);
  if (options.parseAs === "stream") {
    const reader = data.getReader();
    data = new TextDecoder().decode((await reader.read()).value);
    await reader.cancel();
  }
  console.log(JSON.stringify([response.status, data ?? error]));
}
