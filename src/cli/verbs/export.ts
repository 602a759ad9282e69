/**
 * This file is `keyhold export`: config as a file for people and version control.
 */

import type { Command } from "commander";
import { allItems } from "../cluster/listed.ts";
import { onCluster, withClusterFlags } from "../cluster/on-cluster.ts";
import { documentText } from "../documents/document.ts";
import { examples, failWith, say } from "../terminal/messages.ts";
import { writeData } from "../terminal/output.ts";

/** Describes the verb. */
export function define(command: Command): void {
  withClusterFlags(command)
    .argument("[prefix]", "export only keys with this prefix", "")
    .addHelpText("after", examples("keyhold export payments/ > payments.yaml"))
    .action(
      onCluster<object, [string]>(async ({ client }, prefix) => {
        const cluster = await client.cluster.status();
        if (!cluster.ok) return failWith("cluster status", cluster.error);
        const read = await allItems((next) => client.config.list({ prefix, limit: 1000, ...next }));
        if (!read.ok) return failWith(prefix === "" ? "listing keys" : prefix, read.error);
        // They belong to whoever keeps the lease alive, and end with it.
        const lasting = read.value.items.filter(({ leaseId }) => leaseId === null);
        const left = read.value.items.length - lasting.length;
        writeData(documentText({ storeId: cluster.value.storeId, revision: read.value.revision, prefix }, lasting));
        const keys = lasting.length === 1 ? "1 key" : `${lasting.length} keys`;
        say(`Exported ${keys}${left === 0 ? "" : `; skipped ${left} attached to a lease`}.`);
        return "ok";
      }),
    );
}
