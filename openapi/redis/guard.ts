/**
 * The Lua that surrounds each fenced write, and the ids with which it runs a call only once.
 *
 * A lock's hash has the fields `storeId` and `fence`. A client such as ioredis resends a command
 * whose reply was lost, so each call also leaves a receipt in the hash of its first lock. A key of
 * its own could be in another hash slot, be denied by an ACL, or be evicted without the fence.
 */

/**
 * A later holder deletes receipts of this age. Their calls cannot run again, because they are stale.
 * Until then, a resent call still learns that it has run.
 */
export const receiptMinutes = 10;

/** A call's receipt is the field `slot`, whose value starts with `stamp`: "SEQUENCE MINUTES". */
type CallId = { readonly slot: string; readonly stamp: string; readonly end: () => void };

let processId: string | undefined;
let lastSequence = 0;
/** The slots of each hash that has calls in flight, and the clients that have used them. */
const slotsByKey = new Map<string, Slots>();

type Client = { eval(script: string, keyCount: number, ...rest: string[]): Promise<unknown> };
type Slots = { count: number; readonly free: number[]; readonly clients: Set<Client> };

/** So few receipts are not worth a further command. */
const keptSlotsMax = 4;
/** Redis serves no other client while a script runs. */
const slotsPerScript = 1_000;

/**
 * A slot is reused once its call has ended, so a hash has only as many receipts of this process as
 * it had calls in flight. Calls in flight never share one, so they may arrive in any order. The last
 * call of a burst merges the receipts, because the lock may never have a later holder.
 */
export function beginCall(redis: Client, key: string): CallId {
  processId ??= btoa(String.fromCharCode(...crypto.getRandomValues(new Uint8Array(9))));
  const slots: Slots = slotsByKey.get(key) ?? { count: 0, free: [], clients: new Set() };
  slotsByKey.set(key, slots);
  slots.clients.add(redis);
  const index = slots.free.pop() ?? slots.count++;
  return {
    slot: `@${processId}:${index}`,
    stamp: nextStamp(),
    end() {
      if (slots.free.push(index) < slots.count) return;
      slotsByKey.delete(key);
      if (slots.count <= keptSlotsMax) return;
      for (const client of slots.clients)
        for (let start = 0; start < slots.count; start += slotsPerScript)
          void mergeReceipts(client, key, slots.free.slice(start, start + slotsPerScript));
    },
  };
}

function nextStamp(): string {
  return `${++lastSequence} ${Math.floor(Date.now() / 60_000)}`;
}

async function mergeReceipts(redis: Client, key: string, indexes: number[]): Promise<void> {
  try {
    await redis.eval(merge, 1, key, `@${processId}:`, nextStamp(), ...indexes.map(String));
  } catch {
    // The writes have their results, and a later holder deletes the receipts.
  }
}

/**
 * Replaces receipts with one that has no slot number, and that stands in for every empty slot of the
 * process. So a late copy of an ended call still does not run. This script may itself be late or
 * resent, so it leaves later receipts alone. It deletes first, which Redis allows above `maxmemory`.
 */
const merge = `
local key, merged, deleted = KEYS[1], ARGV[1], 0
local function isLater(field)
  local receipt = redis.call("HGET", key, field)
  return receipt and receipt:match("%d+") - ARGV[2]:match("%d+") > 0
end
for i = 3, #ARGV do
  if not isLater(merged .. ARGV[i]) then deleted = deleted + redis.call("HDEL", key, merged .. ARGV[i]) end
end
if deleted > 0 and not isLater(merged) then redis.call("HSET", key, merged, ARGV[2]) end`;

/**
 * `adopt` accepts another store. `lost` only compares the fences. `free` works above `maxmemory`,
 * where Redis lets a script continue if its first write is one that cannot add data.
 */
export type Mode = "write" | "adopt" | "lost" | "free";

/**
 * Wraps `script` in the fencing check, so that both run atomically. KEYS starts with the locks'
 * hashes. ARGV starts with the store id, the mode, the slot, the stamp, the number of
 * locks and their fencing tokens. These are exact up to 2^53 in both Lua and JavaScript.
 *
 * The receipt is written last, so that it does not decide whether the script may run above
 * `maxmemory`. If Redis rejects it, the script has written nothing either. It keeps a result only if
 * that is a number or nothing, because any other may be large.
 */
export function guarded(script: string): string {
  // Redis reads a script's flags only on the first line.
  const [shebang = ""] = /^#!.*/.exec(script) ?? [];
  return `${shebang}
local function write(KEYS, ARGV)
${script.slice(shebang.length)}
end${check}`;
}

// Every call sends this text and Redis hashes it, so it is sent without optional spaces.
const check = `
local K, A, call, try = KEYS, ARGV, redis.call, redis.pcall
local mode, n, raised, keys, args = A[2], tonumber(A[5]), {}, {}, {}
local receipt = call("HGET", K[1], A[3]) or call("HGET", K[1], A[3]:match(".+:"))
if receipt and receipt:match("%d+") - A[4]:match("%d+") >= 0 then
  return {"resent", receipt:match("^" .. A[4] .. " (.+)")}
end
for i = 1, n do
  local store, fence = call("HGET", K[i], "storeId"), call("HGET", K[i], "fence")
  if store ~= A[1] then
    if store and mode ~= "adopt" then return {"store_changed", store, i} end
    raised[i] = store
  elseif fence ~= A[5 + i] then
    if tonumber(fence) > tonumber(A[5 + i]) then return {"stale_fence", fence, i} end
    raised[i] = store
  end
end
if mode == "lost" then return {mode} end
for i, used in pairs(raised) do
  local key, now = K[i], A[4]:match(" (.+)")
  if mode == "free" then try("HDEL", key, "") end
  call("HSET", key, "storeId", A[1], "fence", A[5 + i])
  if used and math.abs(now - (call("HGET", key, "swept") or 0)) > ${receiptMinutes} then
    call("HSET", key, "swept", now)
    local all = try("HGETALL", key)
    for j = 1, #all, 2 do
      local at = all[j]:match("^@") and all[j + 1]:match(" (%d+)")
      if at and now - at > ${receiptMinutes} then try("HDEL", key, all[j]) end
    end
  end
end
for i = n + 1, #K do keys[i - n] = K[i] end
for i = n + 6, #A do args[i - n - 5] = A[i] end
local ok, out = xpcall(function() return write(keys, args) end, function(e) return e end)
try("HSET", K[1], A[3], A[4] .. " " .. (ok and (not out and "nil" or type(out) == "number" and ("%.17g"):format(out)) or ""))
if not ok then error(out, 0) end
if type(out) == "table" and type(out.err) == "string" then return {"script_failed", out.err} end
if not out then return "written" end
return {"written", out}`.replace(/ ?(\n|,|[~>=]?=|[-+>]|\.\.) +/g, "$1");
