import type { Command } from "commander";
import { grantText } from "../../editing/grants.ts";
import { onCluster, withClusterFlags } from "../cluster/session.ts";
import { examples, failWith } from "../terminal/messages.ts";

export function define(command: Command): void {
  withClusterFlags(command, "table")
    .addHelpText("after", examples("keyhold whoami", "keyhold whoami --token @.keyhold/n1/admin-token"))
    .action(
      onCluster<object, []>(async ({ client, print }) => {
        const self = await client.identity.whoami();
        if (!self.ok) return failWith("identity lookup", self.error);
        const { principal, roles, grants, token } = self.value;
        const until = token === null || token.expiresAt === null ? "" : `, valid until ${token.expiresAt}`;
        const human = [
          `${principal}, authenticated by ${token === null ? "a certificate or a JWT" : `token ${token.id}`}${until}`,
          `roles        ${roles.join(" ") || "none"}`,
          ...(grants.length === 0 ? ["none"] : grants.map(grantText)).map(
            (grant, i) => (i === 0 ? "permissions" : "").padEnd(13) + grant,
          ),
        ];
        const open = "anonymous: authentication is disabled on this node, so every client has full access";
        await print({ data: self.value, raw: principal ?? "", human: principal === null ? open : human });
        return "ok";
      }),
    );
}
