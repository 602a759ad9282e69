/**
 * Programs that delete a prefix, decide a change request, purge a value or update a policy through
 * the SDK. Each uses names of its own, so it knows what it must get. It stops at the first error.
 */
import { isDeepStrictEqual } from "node:util";
import { movedKeys } from "../../../openapi/client/index.ts";
import { policyRoot } from "../../../src/core/machine/rule-keys.ts";
import { openPrefix } from "../checks/bulk-change-checks.ts";
import {
  type Answered,
  requestTimeoutMs,
  type SdkFailure,
  type SdkHarness,
  settleMutation,
} from "./sdk-harness.ts";

const contentType = "text/plain";

export function administer(harness: SdkHarness): Promise<void> {
  return harness.random.pick([deleteFolder, requestChanges, purgeValue, updateRules])(harness);
}

async function deleteFolder(harness: SdkHarness): Promise<void> {
  const { client, random, world } = harness;
  const prefix = `folders/${harness.nextMark()}/`;
  const keys = ["a", "b", "c", "d"].slice(0, random.integer(1, 4)).map((name) => prefix + name);
  const writes = keys.map((key) => ({ key, value: "1", contentType }));
  const filled = await mutate(harness, `transact ${keys[0]} 1`, client.config.transact({ writes }));
  if (!filled.ok) return;

  const inParts = random.chance(0.5);
  const deletePrefix = (dryRun: boolean) => client.config.deletePrefix(prefix, { dryRun, inParts });
  const plan = await track(harness, `dry run for ${prefix}`, deletePrefix(true));
  if (plan.ok && !isDeepStrictEqual(plan.value.keys, keys))
    world.report("range deletes", `a dry run lists ${plan.value.keys} instead of ${keys}`);
  const done = await mutate(harness, `deletePrefix ${prefix}`, deletePrefix(false));
  if (!done.ok) return;
  world.sdk.administered.foldersDeleted++;
  if (done.value.deleted !== keys.length)
    world.report("range deletes", `${done.value.deleted} keys of ${keys} were deleted`);
}

/** Authentication is off, so these keys are under no policy. The log replay checks the results. */
async function requestChanges(harness: SdkHarness): Promise<void> {
  const { client, random, world } = harness;
  const { requests } = client.config;
  const folder = harness.nextMark();
  const prefix = `${openPrefix}${folder}/`;
  const draw = () =>
    random
      .sample(["a", "b", "c"], random.integer(1, 3))
      .map((name) => ({ key: prefix + name, value: harness.nextMark(), contentType }));
  let request = await mutate(harness, `propose ${folder}`, requests.propose(draw()));
  if (request.ok && random.chance(0.4)) {
    const amending = requests.amend(request.value, draw());
    request = await mutate(harness, `propose ${folder}`, amending);
  }
  if (!request.ok) return;
  if (random.chance(0.5)) {
    const [key, value] = [prefix + random.pick(["a", "b", "c"]), harness.nextMark()];
    await mutate(harness, `put ${key} ${value}`, client.config.put(key, value, { contentType }));
  }
  const { id } = request.value;
  const shown = await track(harness, `show ${prefix}`, requests.get(id));
  // Without `seen`, an approval of a moved key must fail.
  const seen = shown.ok && random.chance(0.7) ? movedKeys(shown.value) : [];
  if (seen.length > 0 && random.chance(0.4)) {
    const refreshing = requests.refresh(request.value, { seen });
    const refreshed = await mutate(harness, `propose ${folder}`, refreshing);
    if (!refreshed.ok) return;
    request = { ok: true, value: { ...request.value, ...refreshed.value } };
  }
  const decide = random.pick([
    requests.approve,
    requests.approve,
    requests.reject,
    requests.withdraw,
  ]);
  const options = decide === requests.approve ? { seen } : {};
  const decided = await mutate(harness, `decide ${folder}`, decide(request.value, options));
  if (!decided.ok) return;
  world.sdk.administered.requestsDecided++;
  const record = await track(harness, `record ${prefix}`, requests.get(id));
  if (record.ok && record.value.steps.at(-1)?.revision !== decided.value.revision)
    world.report("change requests", `the record of ${id} lacks its decision`);
}

async function purgeValue(harness: SdkHarness): Promise<void> {
  const { client, random, world } = harness;
  const [key, secret] = [`secrets/${harness.nextMark()}`, `secret ${harness.nextMark()}`];
  const put = (value: string) =>
    mutate(harness, `put ${key} ${value}`, client.config.put(key, value, { contentType }));
  const first = await put(secret);
  // A purge of one revision must also find the other versions with its value.
  if (!first.ok || (random.chance(0.5) && !(await put(secret)).ok) || !(await put("rotated")).ok)
    return;
  const versions = random.chance(0.5) ? "all" : [first.value.modRevision];
  const purging = track(harness, `purge ${key}`, client.config.purge(key, versions));
  const mutation = harness.newMutation({ mark: `purge ${key}`, mayRepeat: true });
  const purged = await purging;
  settleMutation(mutation, purged);
  if (["bad_response", "invalid_request"].includes(mutation.code))
    world.report("purges", `the purge of ${key} failed with ${mutation.code}`);
  if (!purged.ok) return;
  // Either an earlier attempt has erased the versions, or compaction has.
  if (purged.value.purged === 0) mutation.outcome = "unknown";
  world.sdk.administered.purges++;
  const history = await track(harness, `history ${key}`, client.config.history(key));
  if (JSON.stringify(history).includes(secret))
    world.report("purges", `the history of ${key} has the purged ${secret}`);
}

/** Concurrent updates of different rules, of which the first to arrive creates the policy. */
async function updateRules(harness: SdkHarness): Promise<void> {
  const { client, world } = harness;
  const { policies } = client.config;
  const prefix = `updated/${harness.nextMark()}/`;
  const key = policyRoot + prefix;
  const rules = Object.entries({ approvalRequired: true, keysMax: 5, bytesMax: 500 });
  const results = await Promise.all(
    rules.map(([rule, setting]) => {
      const updating = policies.update(prefix, { [rule]: setting }, { comment: rule });
      return mutate(harness, `put ${key} ${rule}`, updating);
    }),
  );
  const read = await track(harness, `policy of ${prefix}`, policies.get(prefix));
  if (!read.ok) return;
  for (const [index, [rule, setting]] of rules.entries()) {
    if (!results[index].ok) continue;
    world.sdk.administered.rulesUpdated++;
    if (read.value.value[rule] !== setting)
      world.report("overrides and rules", `the policy of ${prefix} has lost ${rule}`);
  }
  await mutate(harness, `delete ${key} by ${harness.program.name}`, policies.delete(prefix));
}

function mutate<Value>(
  harness: SdkHarness,
  mark: string,
  call: Promise<Answered<Value, SdkFailure>>,
) {
  return harness.mutate({ mark }, track(harness, mark, call));
}

function track<Value>(harness: SdkHarness, what: string, call: Promise<Value>): Promise<Value> {
  return harness.track(what, requestTimeoutMs, call);
}
