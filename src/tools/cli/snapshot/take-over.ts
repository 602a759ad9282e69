import { messageOf } from "../../../core/base/assert.ts";
import { isOutage, openLocation } from "../../../node/backup/catalog.ts";
import { describeStore, mayWrite, type Ownership } from "../../../node/backup/ownership.ts";
import { readOwnership, recordTakeover, unnamedOwner } from "../../../node/backup/takeover.ts";
import { CommandError, fail } from "../terminal/command-error.ts";
import { confirm, say } from "../terminal/messages.ts";
import { type S3Flags, s3SettingsFrom } from "./flags.ts";

export type TakeOverFlags = S3Flags & {
  readonly store: string;
  readonly replaces?: string;
  readonly yes?: true;
};

export async function takeOverLocation(url: string, flags: TakeOverFlags): Promise<void> {
  const { store: storeId, replaces } = flags;
  if (storeId === replaces || !/^[0-9a-f]{16}$/.test(storeId))
    fail(
      "usage",
      "--store must be the id of the new store, and --replaces that of the old one. An id has 16 hexadecimal digits",
    );
  try {
    const location = openLocation(url, s3SettingsFrom(flags));
    const before = await readOwnership(location);
    const known = new Set([...before.candidates, ...before.users.keys(), ...before.replaced]);
    const named = replaces ?? storeId;
    if (!known.has(named))
      fail(
        "usage",
        `${url} has no file of store ${named} (its stores: ${[...known].join(", ") || "none"}). ` +
          "Name the location of the old nodes, the new store in --store, and the old one in --replaces",
      );
    const unnamed = unnamedOwner(before, [storeId, replaces]);
    if (unnamed !== undefined)
      fail(
        "usage",
        `nothing was changed, because ${url} belongs to store ${describeStore(before, unnamed)}. ` +
          "If that store must stop, name it in --replaces",
      );

    say(...describePlan(before, storeId, replaces));
    // A script has no terminal, and is never asked.
    const asks = flags.yes !== true && process.stdin.isTTY && process.stderr.isTTY;
    if (asks && before.owner !== storeId && !(await confirm("Take over?")))
      fail("failed", "nothing was changed");
    if ((await readOwnership(location)).takeover !== before.takeover)
      fail("usage", `nothing was changed, because another store has just taken ${url} over`);

    await recordTakeover(location, before, { storeId, replaces, wallTimeMs: Date.now() });
    const { owner } = await readOwnership(location);
    if (owner !== storeId) fail("usage", `store ${owner} has taken ${url} over at the same time`);
    say(
      `Store ${storeId} owns ${location.url}. The nodes of a replaced store stop granting locks when they next list it.`,
    );
    if (before.replaced.includes(storeId))
      say(`Remove KEYHOLD_TAKE_OVER_FROM=${storeId} wherever it is set: it names the owner again.`);
  } catch (error) {
    if (error instanceof CommandError) throw error;
    fail(
      isOutage(error) ? "unavailable" : "cannotWrite",
      `the takeover of ${url} is not complete: ${messageOf(error)}. Correct that, and run this command again`,
    );
  }
}

function describePlan(before: Ownership, storeId: string, replaces: string | undefined): string[] {
  const describe = (id: string) => describeStore(before, id);
  const spared = [...before.users.keys()].filter(
    (id) => id !== storeId && id !== replaces && mayWrite(before, id),
  );
  const stops = replaces !== undefined && !before.replaced.includes(replaces);
  const own = before.backups.find((backup) => backup.storeId === storeId);
  const ahead = own && before.backups.find(({ revision }) => revision > own.revision);
  return [
    `New owner:    ${describe(storeId)}`,
    `Will stop:    ${stops ? describe(replaces) : "no store"}`,
    ...spared.map((id) => `Not stopped:  ${describe(id)}, but it loses its backups`),
    ...(ahead === undefined
      ? []
      : [
          `Store ${ahead.storeId} has higher fencing tokens. If clients have used it, theirs will fall.`,
        ]),
  ];
}
