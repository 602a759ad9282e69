import { self } from "../design/permitted.tsx";
import { linkTo, place } from "../place.ts";
import { Audit } from "./audit.tsx";
import { Backups } from "./backups.tsx";
import { Doctor } from "./doctor.tsx";
import { Members } from "./members.tsx";
import { Policies } from "./policies.tsx";
import { Principals } from "./principals.tsx";
import { Roles } from "./roles.tsx";
import { Schemas } from "./schemas.tsx";
import { Tokens } from "./tokens.tsx";

const pages = [
  { path: "schemas", title: "Schemas", Page: Schemas },
  { path: "policies", title: "Policies", Page: Policies },
  { path: "roles", title: "Roles", Page: Roles },
  { path: "principals", title: "Principals", Page: Principals },
  { path: "tokens", title: "Tokens", Page: Tokens },
  { path: "audit", title: "Audit log", Page: Audit },
  { path: "members", title: "Members", Page: Members },
  { path: "backups", title: "Backups", Page: Backups },
  { path: "doctor", title: "Doctor", Page: Doctor },
] as const;

export function AdminView() {
  // Bookmarks from earlier releases expect the roles at `#access`.
  const wanted = place.value.what || (location.hash === "#access" ? "roles" : "");
  const current = pages.find(({ path }) => path === wanted) ?? pages[0];
  return (
    <div class="admin">
      <header>
        <h1>Administration</h1>
        <Caller />
      </header>
      <nav aria-label="Administration">
        {pages.map(({ path, title }) => (
          <a href={linkTo("admin", path)} aria-current={path === current.path ? "page" : undefined} key={path}>
            {title}
          </a>
        ))}
      </nav>
      <current.Page />
    </div>
  );
}

function Caller() {
  if (self.value === undefined) return null;
  const { principal, roles } = self.value;
  return (
    <p class="soft">
      {principal === null ? (
        "Authentication is off, so everything is allowed."
      ) : (
        <>
          Signed in as <strong>{principal}</strong>. Roles: {roles.join(", ") || "none"}.
        </>
      )}
    </p>
  );
}
