/**
 * Reloads settings at run time, reports invalid values, and starts from the last valid settings if
 * the cluster is unreachable.
 *
 * Start a cluster with `make run`, then:
 *   node openapi/examples/config-reload.ts CACHE-FILE [URL...]
 *   keyhold put pool/size 20
 */
import { z } from "zod";
import { createClient, unwrap } from "../client/index.ts";
import { cacheFile } from "../node/cache-file.ts";

const [cache = "./pool-settings.json", ...urls] = process.argv.slice(2);
const client = createClient({ endpoints: urls.length > 0 ? urls : ["http://127.0.0.1:7001"] });
const say = (line: string) => process.stdout.write(`${line}\n`);

const settings = client.config.live("pool/", {
  schema: z.object({ size: z.number().int().min(1).max(100) }),
  defaults: { size: 5 },
  cache: cacheFile(cache),
});
settings.onStatus(({ rejected, watchFailure }) => {
  if (watchFailure !== null) say(`the settings may be out of date: ${watchFailure.detail}`);
  for (const { name, detail } of rejected)
    say(`rejected ${name}, keeping ${settings.value.size}: ${detail}`);
});

await unwrap(settings.ready({ timeoutMs: 5_000 }));
say(`started with ${settings.value.size} from the ${settings.status.source}`);
settings.onChange(({ value }) => say(`resized to ${value.size}`));

for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => client.close());
