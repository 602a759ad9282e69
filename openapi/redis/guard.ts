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

/** A call's receipt is the field `slot`, whose value starts with `sequence`. */
type CallId = { readonly slot: string; readonly sequence: number; readonly end: () => void };

let processId: string | undefined;
let lastSequence = 0;
/** The slots of each hash that has calls in flight. */
const slotsByKey = new Map<string, { count: number; readonly free: number[] }>();

/**
 * A slot is reused once its call has ended, so a hash has only as many receipts of this process as
 * it had calls in flight. Calls in flight never share one, so they may arrive in any order.
 */
export function beginCall(key: string): CallId {
  processId ??= btoa(String.fromCharCode(...crypto.getRandomValues(new Uint8Array(9))));
  const slots = slotsByKey.get(key) ?? { count: 0, free: [] };
  slotsByKey.set(key, slots);
  const index = slots.free.pop() ?? slots.count++;
  return {
    slot: `@${processId}${index}`,
    sequence: ++lastSequence,
    end() {
      if (slots.free.push(index) === slots.count) slotsByKey.delete(key);
    },
  };
}

/**
 * `adopt` accepts another store. `lost` only compares the fences. `free` works above `maxmemory`,
 * where Redis lets a script continue if its first write is one that cannot add data.
 */
export type Mode = "write" | "adopt" | "lost" | "free";

/**
 * Wraps `script` in the fencing check, so that both run atomically. KEYS starts with the locks'
 * hashes. ARGV starts with the store id, the mode, the slot, the sequence, the time in minutes, the
 * number of locks and their fencing tokens. These are exact up to 2^53 in both Lua and JavaScript.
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

const check = `
local mode, now, locks = ARGV[2], tonumber(ARGV[5]), tonumber(ARGV[6])
local receipt = redis.call("HGET", KEYS[1], ARGV[3])
if receipt and tonumber(receipt:match("%d+")) >= tonumber(ARGV[4]) then
  return {"resent", receipt:match("^" .. ARGV[4] .. " %d+ (.+)")}
end
local raised = {}
for i = 1, locks do
  local store, fence = redis.call("HGET", KEYS[i], "storeId"), redis.call("HGET", KEYS[i], "fence")
  local isNew = store ~= ARGV[1]
  if store and isNew and mode ~= "adopt" then return {"store_changed", store, i} end
  if not isNew and tonumber(fence) > tonumber(ARGV[6 + i]) then return {"stale_fence", fence, i} end
  if isNew or fence ~= ARGV[6 + i] then raised[i] = store end
end
if mode == "lost" then return {"lost"} end
for i, wasUsed in pairs(raised) do
  local key = KEYS[i]
  if mode == "free" then redis.pcall("HDEL", key, "") end
  redis.call("HSET", key, "storeId", ARGV[1], "fence", ARGV[6 + i])
  if wasUsed and math.abs(now - (redis.call("HGET", key, "swept") or 0)) > ${receiptMinutes} then
    redis.call("HSET", key, "swept", ARGV[5])
    local all = redis.pcall("HGETALL", key)
    for j = 1, #all, 2 do
      local at = all[j]:match("^@") and all[j + 1]:match(" (%d+)")
      if at and now - at > ${receiptMinutes} then redis.pcall("HDEL", key, all[j]) end
    end
  end
end
local keys, args = {}, {}
for i = locks + 1, #KEYS do keys[i - locks] = KEYS[i] end
for i = locks + 7, #ARGV do args[i - locks - 6] = ARGV[i] end
local ok, result = xpcall(function() return write(keys, args) end, function(e) return e end)
local kept = ok and (not result and "nil" or type(result) == "number" and ("%.17g"):format(result)) or ""
redis.pcall("HSET", KEYS[1], ARGV[3], ARGV[4] .. " " .. ARGV[5] .. " " .. kept)
if not ok then error(result, 0) end
if type(result) == "table" and type(result.err) == "string" then return {"script_failed", result.err} end
return {"written", result}`;
