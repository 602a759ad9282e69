// Schemas and policies are both keys under a reserved prefix, so their pages share the controls and
// the conditional writes.
import type { ComponentChildren, ComponentType } from "preact";
import type { RulePage } from "../../../../openapi/client/index.ts";
import { correctedPrefix, schemaScope } from "../../../core/machine/rule-keys.ts";
import { client } from "../cluster.ts";
import { Ago, Badge } from "../design/labels.tsx";
import { type Need, useDenial, usePartialDenial } from "../design/permitted.tsx";
import { Person } from "../design/person.tsx";
import { Detail } from "../design/table.tsx";
import { linkTo } from "../routing.ts";
import { ActionDialog, conflict, TextField } from "./forms.tsx";
import { ListPage, type ListProps } from "./list-page.tsx";
import type { Outcome } from "./loading.ts";
import { DialogButton } from "./page.tsx";

export type Rule = RulePage["items"][number];

export function nameOf(prefix: string): string {
  return prefix === "" ? "all keys" : prefix;
}

/** The page of schemas or policies. `columns` go between the prefix and the time of the update. */
export function RulesPage<Related>(
  props: Pick<ListProps<Rule, Related>, "title" | "noun" | "summary" | "read" | "columns"> & {
    readonly root: string;
    readonly Form: ComponentType<{ readonly rule: Rule | undefined }>;
    /** What deleting a rule does. */
    readonly effect: string;
    /** What deleting this rule needs beyond the permission to delete its key. */
    readonly needsToDelete?: (rule: Rule) => readonly Need[];
  },
) {
  const { root, Form, effect, needsToDelete, columns, ...page } = props;
  const { noun } = page;
  const isLimited = useDenial([
    { verb: "write", prefix: root },
    { verb: "delete", prefix: root },
    { verb: "read", prefix: "" },
  ]);
  return (
    <ListPage
      {...page}
      readDenial={usePartialDenial("read", root)}
      isPartial={useDenial([{ verb: "read", prefix: root }]) !== undefined}
      createDenial={usePartialDenial("write", root)}
      denial={
        isLimited &&
        `To save a ${noun}, you need write permission on its key under ${root} and read permission on its prefix. To delete one, you need delete permission on its key.`
      }
      keyOf={({ key }) => key}
      textOf={({ prefix }) => prefix}
      columns={(related) => ({
        // The rule's key shows its whole value and its history.
        Prefix: ({ key, prefix }) => (
          <>
            <a href={linkTo("config", key, { as: "key" })}>{nameOf(prefix)}</a>{" "}
            {correctedPrefix(prefix) !== undefined && (
              <Badge tone="warn">matches only literally</Badge>
            )}
          </>
        ),
        ...columns(related),
        Updated: ({ updatedAt, author }) => (
          <>
            <Ago time={updatedAt} />
            {author !== null && (
              <Detail>
                <Person author={author} />
              </Detail>
            )}
          </>
        ),
      })}
      create={() => <Form rule={undefined} />}
      actions={(rule) => (
        <RuleActions
          rule={rule}
          form={<Form rule={rule} />}
          deletion={
            <DeleteRule
              noun={noun}
              rule={rule}
              effect={effect}
              needs={needsToDelete?.(rule) ?? []}
            />
          }
        />
      )}
    />
  );
}

function RuleActions(props: {
  readonly rule: Rule;
  readonly form: ComponentChildren;
  readonly deletion: ComponentChildren;
}) {
  const { key, prefix } = props.rule;
  const reads = schemaScope(key) === undefined ? [] : [{ verb: "read", prefix } as const];
  const cannotEdit = useDenial([{ verb: "write", name: key }, ...reads]);
  const cannotDelete = useDenial([{ verb: "delete", name: key }]);
  return (
    <>
      <DialogButton text="Edit" row={nameOf(prefix)} denial={cannotEdit} dialog={props.form} />
      <DialogButton
        text="Delete"
        row={nameOf(prefix)}
        denial={cannotDelete}
        dialog={props.deletion}
      />
    </>
  );
}

export function PrefixField(props: {
  readonly value: string;
  readonly onInput: (value: string) => void;
}) {
  return (
    <TextField
      {...props}
      label="Prefix"
      placeholder="payments/db/"
      hint="It applies to every key that starts with this, so it needs no *. Empty means all keys."
    />
  );
}

export function CommentField(props: {
  readonly value: string;
  readonly onInput: (value: string) => void;
}) {
  return <TextField {...props} label="Comment (optional)" maxLength={300} />;
}

/** Writes a rule only if it is still as the user saw it in `before`, or still absent. */
export async function saveRule(
  key: string,
  json: string,
  {
    before,
    comment,
    force = false,
    leaseId,
  }: {
    readonly before: Pick<Rule, "modRevision"> | undefined;
    readonly comment: string;
    readonly force?: boolean;
    readonly leaseId?: string | null;
  },
): Promise<Outcome> {
  const written = await client.config.put(key, new TextEncoder().encode(json), {
    contentType: "application/json",
    expect: before === undefined ? "absent" : { revision: before.modRevision },
    ...(comment === "" ? {} : { comment }),
    ...(force ? { force } : {}),
    ...(leaseId ? { leaseId } : {}),
  });
  return !written.ok && written.error.code === "revision_mismatch"
    ? conflict(key, before === undefined)
    : written;
}

function DeleteRule(props: {
  readonly noun: string;
  readonly rule: Rule;
  readonly effect: string;
  readonly needs: readonly Need[];
}) {
  const { noun, rule, effect, needs } = props;
  const denial = useDenial(needs);
  const what = `the ${noun} for ${nameOf(rule.prefix)}`;
  const run = async () => {
    const deleted = await client.config.delete(rule.key, {
      expect: { revision: rule.modRevision },
    });
    return !deleted.ok && deleted.error.code === "revision_mismatch"
      ? conflict(rule.key, false)
      : deleted;
  };
  return (
    <ActionDialog
      title={`Delete ${what}?`}
      action="Delete"
      isDestructive
      denial={denial}
      run={run}
      notice={`Deleted ${what}.`}
    >
      <p>{effect}</p>
    </ActionDialog>
  );
}
