import { messageOf } from "../core/base/assert.ts";
import type { Logger } from "../core/base/logger.ts";
import { type Cipher, type Keyring, parseKeyFile } from "../node/security/encryption.ts";
import { WatchedFiles } from "../node/security/watched-files.ts";
import { type DataKeys, openDataKeys } from "../node/storage/data-keys.ts";
import { type Reloadable, UnusableKeys } from "./host.ts";

export type MasterKeys = Reloadable & {
  /**
   * The cipher of a data directory that stays locked until `close`; undefined without keys. Rejects
   * with StorageError `wrongKey`.
   */
  readonly unlock: (directory: string) => Promise<Cipher | undefined>;
  /** Undefined without a key file. */
  readonly current: () => Keyring | undefined;
  /** Resolves when no rotation is writing to the data directory. */
  readonly idle: () => Promise<unknown>;
};

/**
 * Loads the master keys, or none if `path` is empty. When the file changes, the data directory is
 * rotated to its first key. Rejects with UnusableKeys.
 */
export async function openMasterKeys(path: string, logger: Logger): Promise<MasterKeys> {
  let dataKeys: DataKeys | undefined;
  let rotating: Promise<string | undefined> | undefined;
  const logKey = ({ keyId }: Keyring): void => {
    if (dataKeys !== undefined)
      logger.info({ keyId }, "encryption key in use; the data directory needs no older key");
  };
  /** Returns the error if rotation fails. The next poll retries it. */
  const rotate = (keys: Keyring): Promise<string | undefined> => {
    rotating = Promise.resolve(dataKeys?.rotate(keys)).then(() => undefined, messageOf);
    return rotating;
  };
  const opened =
    path === ""
      ? undefined
      : await WatchedFiles.open({
          paths: [path],
          isSecret: true,
          parse: ([text = ""]) => parseKeyFile(text),
          validate: rotate,
          onReplaced: logKey,
          onRejected: (why) =>
            logger.error(
              { file: path, why },
              "the new encryption key cannot be used; keep the old key, which is still in use",
            ),
        });
  if (opened?.ok === false)
    throw new UnusableKeys(`KEYHOLD_ENCRYPTION_KEY_FILE cannot be used: ${opened.error}`);
  const file = opened?.value;
  return {
    async unlock(directory) {
      dataKeys = openDataKeys(directory, file?.current);
      if (file !== undefined) logKey(file.current);
      return dataKeys;
    },
    current: () => file?.current,
    reload: async () => file?.reload(),
    idle: async () => rotating,
    close() {
      dataKeys = undefined;
      file?.close();
    },
  };
}
