/**
 * Chooses the master key of a scheduled backup. Any voter can become the leader, so a backup must not
 * depend on the key file of one node. The cluster's key is one that most of its encrypted voters
 * have. During a rotation that is the old key, until most of them have the new one.
 */
import { err, ok, type Result } from "../../core/base/result.ts";
import { membersKey } from "../../core/machine/state/keys.ts";
import type { TableReader } from "../../core/machine/state/tables.ts";
import { requiredProtections } from "../../core/service/cluster/instances.ts";
import type { Keyring } from "../security/encryption.ts";

export type KeyHolder = {
  readonly id: string;
  readonly keys: Keyring | undefined;
  /** Whether `KEYHOLD_TURN_OFF` names encryption. */
  readonly turnsEncryptionOff: boolean;
};

const remedy = "Until then, `keyhold transfer` makes another member write the backups";

/**
 * Returns the keys with which `self` writes a backup, undefined for clear text, or why it must write
 * none. Members publish their keys from cluster version 15 on. Before, a node knows only its own.
 */
export function backupKeys(
  tables: TableReader,
  self: KeyHolder,
): Result<Keyring | undefined, string> {
  const { keys } = self;
  if (keys === undefined)
    return self.turnsEncryptionOff || !requiredProtections(tables, []).includes("encryption")
      ? ok(undefined)
      : err(
          `the cluster requires encryption at rest, but the leader ${self.id} has no master key. ` +
            `Replace it with a node that has KEYHOLD_ENCRYPTION_KEY_FILE. ${remedy}`,
        );

  const encrypted = keyIdsOfVoters(tables, self).filter(({ keyIds }) => keyIds.length > 0);
  const keyId = keyOfMajority(encrypted, keys);
  if (keyId !== undefined) return ok(keyId === keys.keyId ? keys : keys.from(keyId));
  const held = encrypted.map(({ id, keyIds }) => `${id} has ${keyIds.join(" and ")}`).join(", ");
  return err(
    `the leader ${self.id} has no master key that most encrypted voters have (${held}). ` +
      `Put the cluster's key on the first line of every key file, and keep the other key below it. ${remedy}`,
  );
}

/** Whether the voters that have published no keys yet can no longer outvote the key of `self`. */
export function isKeyAgreed(tables: TableReader, self: KeyHolder): boolean {
  return (
    self.keys === undefined || keyOfMajority(keyIdsOfVoters(tables, self), self.keys) !== undefined
  );
}

type Voter = { readonly id: string; readonly keyIds: readonly string[] };

function keyIdsOfVoters(tables: TableReader, self: KeyHolder): readonly Voter[] {
  const others = (tables.get("members", membersKey)?.voters ?? []).filter((id) => id !== self.id);
  return [
    { id: self.id, keyIds: self.keys?.keyIds ?? [] },
    ...others.map((id) => ({ id, keyIds: tables.get("nodes", id)?.masterKeyIds ?? [] })),
  ];
}

function keyOfMajority(voters: readonly Voter[], own: Keyring): string | undefined {
  return own.keyIds.find(
    (keyId) => 2 * voters.filter(({ keyIds }) => keyIds.includes(keyId)).length > voters.length,
  );
}
