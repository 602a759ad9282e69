import { type Command, Option } from "commander";
import { allItems } from "../cluster/pagination.ts";
import { onCluster, withClusterFlags } from "../cluster/session.ts";
import { type ExportForm, exportText } from "../documents/export-text.ts";
import { examples, fail, failWith, say } from "../terminal/messages.ts";
import { writeData } from "../terminal/output.ts";
import { plural } from "../terminal/text.ts";

type Flags = { readonly format: ExportForm["format"]; readonly flat?: true; readonly nested?: true };

export function define(command: Command): void {
  withClusterFlags(command)
    .argument("[prefix]", "export only keys with this prefix", "")
    .addOption(new Option("--format <name>", "file format").choices(["yaml", "json", "env"]).default("yaml"))
    .option("--flat", "write a plain map, without the prefix and the revision")
    .addOption(new Option("--nested", "like --flat, with one level of nesting for each / in a key").conflicts("flat"))
    .addHelpText("after", examples("keyhold export payments/ > payments.yaml", "keyhold export web/ --format env > .env"))
    .action(
      onCluster<Flags, [string]>(async ({ client, flags }, prefix) => {
        if (flags.format === "env" && flags.nested === true) return fail("usage", "a .env file cannot be nested; omit --nested");
        const storeId = await client.cluster.storeId();
        if (!storeId.ok) return failWith("reading the store id", storeId.error);
        const read = await allItems((next) => client.config.list({ prefix, limit: 1000, ...next }));
        if (!read.ok) return failWith(prefix === "" ? "listing keys" : prefix, read.error);
        // A key on a lease belongs to the process that renews the lease.
        const lasting = read.value.items.filter(({ leaseId }) => leaseId === null);
        const left = read.value.items.length - lasting.length;
        const layout = flags.nested === true ? "nested" : flags.flat === true ? "flat" : "revisioned";
        const origin = { storeId: storeId.value, revision: read.value.revision, prefix };
        const text = exportText(origin, lasting, { format: flags.format, layout });
        if (!text.ok) return fail("usage", text.error);
        writeData(text.value);
        const keys = plural(lasting.length, "key");
        say(`Exported ${keys}${left === 0 ? "" : `; skipped ${left} attached to a lease`}.`);
        return "ok";
      }),
    );
}
