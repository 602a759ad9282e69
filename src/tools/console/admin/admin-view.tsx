import { adminPagesOf } from "../design/access.ts";
import { lazy } from "../design/lazy.tsx";
import { granted } from "../design/permitted.tsx";
import { EquivalentCommands } from "../parts.tsx";
import { currentUrl, linkTo } from "../routing.ts";

const pages = [
  {
    path: "schemas",
    title: "Schemas",
    Page: lazy(async () => (await import("./schemas.tsx")).Schemas),
    command: "schema set payments/db/ pool.schema.json",
  },
  {
    path: "policies",
    title: "Policies",
    Page: lazy(async () => (await import("./policies.tsx")).Policies),
    command: "policy update prod/ --needs-approval",
  },
  {
    path: "roles",
    title: "Roles",
    Page: lazy(async () => (await import("./roles.tsx")).Roles),
    command: "role set billing 'read,write:config:billing/*'",
  },
  {
    path: "principals",
    title: "Principals",
    Page: lazy(async () => (await import("./principals.tsx")).Principals),
    command: "principal set invoices billing",
  },
  {
    path: "tokens",
    title: "Tokens",
    Page: lazy(async () => (await import("./tokens.tsx")).Tokens),
    command: "token create invoices --expires 30d",
  },
  {
    path: "audit",
    title: "Audit log",
    Page: lazy(async () => (await import("./audit.tsx")).Audit),
    command: "audit",
  },
  {
    path: "backups",
    title: "Backups",
    Page: lazy(async () => (await import("./backups.tsx")).Backups),
    command: "snapshot save store.keyhold",
  },
] as const;

export function AdminView() {
  const paths = adminPagesOf(granted());
  const usable = pages.filter(({ path }) => paths.includes(path));
  const current = pages.find(({ path }) => path === currentUrl.value.what) ?? usable[0] ?? pages[0];
  return (
    <div class="admin">
      <h1>Administration</h1>
      <nav aria-label="Administration">
        {usable.map(({ path, title }) => (
          <a
            href={linkTo("admin", path)}
            aria-current={path === current.path ? "page" : undefined}
            key={path}
          >
            {title}
          </a>
        ))}
      </nav>
      <current.Page />
      <EquivalentCommands
        title="In a terminal, use"
        commands={[{ name: "keyhold", text: `keyhold ${current.command}` }]}
      />
    </div>
  );
}
