import type { NodeId } from "../../raft/types.ts";
import type { Permission } from "../caller.ts";
import type { BodyOf, CommandKind, OutcomeOf } from "../command.ts";
import type { KeyWrite } from "../rule-keys.ts";
import type { Draft, ValidatedDraft } from "../state/draft.ts";
import type { TableReader } from "../state/tables.ts";
import type { Fields, OptionalFields, OptionalName, TaggedFields } from "./fields.ts";

/**
 * Everything that the rest of the system knows about one kind of command. `table.ts` collects the
 * definitions. A definition compiles only if it encodes every field of its body.
 */
export type CommandDefinition<Kind extends CommandKind> = Properties<Kind> &
  ([OptionalName<Tagged<Kind>>] extends [never] ? unknown : { readonly taggedFields: unknown }) &
  (Kind extends `job${string}` ? { readonly job: unknown } : unknown) &
  (Applies<Kind, Draft> | (Applies<Kind, ValidatedDraft> & DeclaresValues));

/** Only a command that declares its values gets the draft that can write them. */
type DeclaresValues =
  | { readonly writes: unknown; readonly computed?: never }
  | { readonly computed: unknown; readonly writes?: never };

export type Applies<Kind extends CommandKind, State> = {
  /** Executes the command. `requestId` is the id under which the outcome will be remembered. */
  readonly apply: (draft: State, body: BodyOf<Kind>, requestId: string | null) => OutcomeOf<Kind>;
};

/** A value for `key` that follows from the current value of `from`, which may be the same key. */
export type Computed = {
  readonly key: string;
  readonly from: string;
  /** Undefined stands for a missing key, and as a result for a command that writes nothing. */
  readonly value: (current: Uint8Array | undefined) => Uint8Array | undefined;
};

/** `Uint8Array` if `Part` has one at any depth, and otherwise `never`. */
type BytesIn<Part> = Part extends Uint8Array
  ? Part
  : Part extends readonly (infer Item)[]
    ? BytesIn<Item>
    : Part extends Record<string, infer Field>
      ? BytesIn<Field>
      : never;

/** The optional fields that were released before fields had tags. This list never grows. */
type PositionalNames = {
  readonly configPut: "guard";
  readonly configDelete: "guard";
  readonly lockAcquire: "reentryKey" | "lockDelayMs";
  readonly lockBreak: "reason";
};
type PositionalName<Kind extends CommandKind> = keyof BodyOf<Kind> &
  PositionalNames[Kind & keyof PositionalNames];

/** The part of a body whose optional fields are tagged. */
type Tagged<Kind extends CommandKind> = Omit<BodyOf<Kind>, PositionalName<Kind>>;

export type Properties<Kind extends CommandKind, Body = BodyOf<Kind>> = {
  /** Identifies the kind on the wire and on disk. Never change or reuse one. */
  readonly tag: number;
  /** The first cluster version at which the command may be proposed, if above `clusterVersionMin`. */
  readonly sinceVersion?: number;
  readonly fields: Fields<Body>;
  /** Positional, so their layout cannot change. A bit in the envelope announces them. */
  readonly optionalFields?: OptionalFields<Pick<BodyOf<Kind>, PositionalName<Kind>>>;
  /** Where a new field goes. A command that has none of them keeps its bytes. */
  readonly taggedFields?: TaggedFields<Tagged<Kind>>;
  /**
   * What the caller must be granted. What a write reveals about the previous version, or an acquire
   * about the current holder, is part of the permission to write or to acquire. Permissions that
   * depend on the state, such as the ownership of a lease, are checked by `apply`.
   */
  readonly permissions: (body: Body) => readonly Permission[];
  /**
   * The approximate bytes of memory that the command takes while it waits. The default is
   * `itemBytes`.
   */
  readonly size?: (body: Body) => number;
  /**
   * Estimates the bytes of the values that it deletes or replaces, also by ending a lease. Every node
   * copies them to history, so a short command can cost as much as a large put. It stops reading at
   * `bytesMax`. `moved-bytes.ts` has the usual cases.
   */
  readonly movedBytes: (body: Body, tables: TableReader, bytesMax: number) => number;
  /**
   * It may share a log entry with other commands. It must do little work, and must not use the log
   * index as its identity.
   */
  readonly batchable?: true;
  /** It carries the client's address and request id for the audit log. */
  readonly audited?: true;
  /**
   * The values that the body carries, which are validated against their schemas. The lists are
   * alternatives: it writes all of one list, or nothing. A body without values uses `computed`.
   */
  readonly writes?: [BytesIn<Body>] extends [never]
    ? never
    : (body: Body) => readonly (readonly KeyWrite[])[];
  /** A value that it takes from the state. It is validated again if its source has changed. */
  readonly computed?: (body: Body) => Computed;
  /** A key that it deletes and that `writes` does not list. The deletion of a rule is audited. */
  readonly deletedKey?: (body: Body) => string;
  /** As `deletedKey`, for a prefix. */
  readonly deletedPrefix?: (body: Body) => string;
  /**
   * If the proposing node chose a field that may differ in a retry, returns the body with a constant
   * in that field. The request's fingerprint is then that of the returned body.
   */
  readonly fingerprinted?: (body: Body) => Body | undefined;
  /** The job that it may change. The watches of that job read it again. */
  readonly job?: (body: Body) => string;
  /** The field that names the only member that may propose it. */
  readonly sender?: {
    readonly [Name in keyof Body]: Body[Name] extends NodeId ? Name : never;
  }[keyof Body];
};

/** The definitions of a group of commands, by kind. */
export type Definitions<Kind extends CommandKind = CommandKind> = {
  readonly [Each in Kind]: CommandDefinition<Each>;
};

/**
 * The approximate bytes of memory for the names, labels and objects of a command, or of one item in
 * it.
 */
export const itemBytes = 512;
