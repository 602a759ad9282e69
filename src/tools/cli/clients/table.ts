import {
  clientName,
  fallbackText,
  incompleteText,
  someOf,
} from "../../shared/doctor/client-list.ts";
import { column, type Table } from "../terminal/table.ts";
import type { AwaitedClient } from "./wait.ts";

/** Leaves out the optional columns that would be empty, such as those that need `read:identity`. */
export function clientTable(clients: readonly AwaitedClient[]): Table {
  const always = [
    [column.whole("NAME"), clientName],
    [column.state("STATE"), (one) => (one.disconnected ? "disconnected" : one.state)],
    [column.whole("NODE"), ({ node }) => node],
    [column.wrapped("WATCHES"), watchesOf],
    [column.whole("RELEASE", "omit"), ({ release }) => release],
    [column.age("CONNECTED", "omit"), ({ connectedAtMs }) => new Date(connectedAtMs).toISOString()],
  ] satisfies readonly Field[];
  const optional = [
    [column.whole("ADDRESS", "omit"), ({ address }) => address ?? null],
    [column.whole("PRINCIPAL", "below"), ({ principal }) => principal ?? null],
    [column.whole("TOKEN", "below"), ({ tokenId }) => tokenId ?? null],
    [column.wrapped("REJECTED", "below"), rejectionsOf],
  ] satisfies readonly Field[];
  const fields = [...always, ...optional.filter(([, cellOf]) => clients.some(cellOf))];
  return {
    headers: fields.map(([header]) => header),
    rows: clients.map((client) => fields.map(([, cellOf]) => cellOf(client))),
    cellMax: Number.POSITIVE_INFINITY,
  };
}

type Field = readonly [Table["headers"][number], (client: AwaitedClient) => string | null];

function watchesOf({ prefixes, keys, truncated }: AwaitedClient): string | null {
  const listed = someOf([...prefixes.map((prefix) => `${prefix}*`), ...keys]);
  return truncated ? `${listed} (list truncated)` : listed || null;
}

function rejectionsOf({ rejected, incomplete }: AwaitedClient): string | null {
  const named = someOf(rejected.map((one) => `${one.key} (${fallbackText(one)})`));
  return [named, incomplete && incompleteText].filter(Boolean).join("; ") || null;
}
