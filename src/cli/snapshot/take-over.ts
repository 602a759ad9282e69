import { isOutage, openLocation } from "../../backup/catalog.ts";
import { roleTexts } from "../../backup/ownership.ts";
import { TakeoverRejected, takeOver } from "../../backup/takeover.ts";
import { messageOf } from "../../base/assert.ts";
import type { Exit } from "../terminal/exit-codes.ts";
import { fail, say } from "../terminal/messages.ts";
import { writeLines } from "../terminal/output.ts";
import { type S3Flags, s3SettingsFrom } from "./flags.ts";

export type TakeOverFlags = S3Flags & { readonly store: string };

export async function takeOverLocation(url: string, flags: TakeOverFlags): Promise<Exit> {
  try {
    const location = openLocation(url, s3SettingsFrom(flags));
    const ownership = await takeOver(location, flags.store, { wallTimeMs: Date.now() });
    const stores = [...ownership.stores.values()];
    writeLines(stores.map(({ storeId, role }) => `${storeId}: ${roleTexts[role]}`));
    say(
      `Store ${flags.store} owns ${location.url}. The nodes of a replaced store stop granting locks when they next list it. A copy keeps serving.`,
    );
    const latest = stores.at(-1)?.storeId;
    if (latest !== flags.store)
      say(
        `Warning: store ${latest} has higher fencing tokens. If clients have used it, their tokens now fall.`,
      );
    return "ok";
  } catch (error) {
    if (error instanceof TakeoverRejected) return fail("usage", error.message);
    return fail(
      isOutage(error) ? "unavailable" : "cannotWrite",
      `the takeover of ${url} is not complete: ${messageOf(error)}. Correct that, and run this command again`,
    );
  }
}
