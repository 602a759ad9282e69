import { useState } from "preact/hooks";
import type { Policy, Policies as PolicyList } from "../../../openapi/generated/types.ts";
import { policyRoot } from "../../../src/machine/rule-keys.ts";
import { textOf } from "../changes/changes.ts";
import { client } from "../cluster.ts";
import { Badge } from "../design/labels.tsx";
import { lazy } from "../design/lazy.tsx";
import { self } from "../design/permitted.tsx";
import { Detail } from "../design/table.tsx";
import { count, counted, size } from "../words.ts";
import { ActionDialog, Checkbox, formError, TextField } from "./forms.tsx";
import { both, readAll } from "./loading.ts";
import { Usage } from "./page.tsx";
import { policyPatch } from "./policy-patch.ts";
import {
  duration,
  numberOf,
  QuantityField,
  quantityOf,
  sizeUnits,
  timeUnits,
} from "./quantities.tsx";
import { CommentField, nameOf, PrefixField, type Rule, RulesPage, saveRule } from "./rules.tsx";

const LeaseWarnings = lazy(
  async () => (await import("../changes/lease-warnings.tsx")).LeaseWarnings,
);

type PolicyUsage = PolicyList["items"][number];

const requirements = [
  {
    field: "approvalRequired",
    name: "approval",
    hint: "A second principal must approve each change.",
  },
  {
    field: "commentRequired",
    name: "comment",
    hint: "Every value needs a comment for the history.",
  },
  {
    field: "preconditionRequired",
    name: "precondition",
    hint: "Every write must state the version that it expects.",
  },
] as const;

export function Policies() {
  const { policies } = client.config;
  return (
    <RulesPage
      title="Policies"
      noun="policy"
      root={policyRoot}
      summary="A policy sets requirements, quotas and history retention for the keys under a prefix."
      effect="Its requirements, masking and quotas end immediately. Old versions that only this policy retains will be compacted."
      read={() => both(readAll(policies.list), policies.usage())}
      columns={({ items }) => ({
        Rules: (rule) => <Summary policy={policyOf(rule)} />,
        Usage: (rule) => <Quotas usage={items.find(({ prefix }) => prefix === rule.prefix)} />,
      })}
      Form={PolicyForm}
    />
  );
}

/** The client keeps the spelling of a number such as 1e3, so the value is parsed again. */
function policyOf(rule: Rule): Policy {
  return JSON.parse(textOf(rule)) as Policy;
}

function Summary({ policy }: { readonly policy: Policy }) {
  const { keptVersionsMax, keptMsMax } = policy;
  const required = requirements.filter(({ field }) => policy[field]);
  const versions = keptVersionsMax === undefined ? "versions" : counted(keptVersionsMax, "version");
  return (
    <>
      {required.length === 0 && !policy.sensitive && <span class="soft">No requirements</span>}
      {required.map(({ name }) => (
        <Badge key={name}>needs {name}</Badge>
      ))}
      {policy.sensitive && <Badge>sensitive</Badge>}
      {(keptVersionsMax ?? keptMsMax) !== undefined && (
        <Detail>
          Keeps {versions}
          {keptMsMax !== undefined && ` for ${duration(keptMsMax)}`}
        </Detail>
      )}
    </>
  );
}

function Quotas({ usage }: { readonly usage: PolicyUsage | undefined }) {
  if (usage === undefined) return <span class="soft">Needs read permission on the prefix</span>;
  const { policy, keys, bytes, counting } = usage;
  const { keysMax, bytesMax } = policy;
  return (
    <>
      {keysMax === undefined ? (
        <span class="usage">{counted(keys, "key")}</span>
      ) : (
        <Usage
          used={keys}
          max={keysMax}
          label="Key quota used"
          text={`${count(keys)} of ${counted(keysMax, "key")}`}
        />
      )}
      {bytesMax === undefined ? (
        <span class="usage">{size(bytes)}</span>
      ) : (
        <Usage
          used={bytes}
          max={bytesMax}
          label="Size quota used"
          text={`${size(bytes)} of ${size(bytesMax)}`}
        />
      )}
      {counting && <Detail>Still counting the existing keys</Detail>}
    </>
  );
}

function PolicyForm({ rule }: { readonly rule: Rule | undefined }) {
  const [loaded] = useState(rule === undefined ? {} : policyOf(rule));
  const [policy, setPolicy] = useState(loaded);
  const [prefix, setPrefix] = useState(rule?.prefix ?? "");
  const [keys, setKeys] = useState(String(policy.keysMax ?? ""));
  const [bytes, setBytes] = useState(quantityOf(policy.bytesMax, sizeUnits, "megabyte"));
  const [versions, setVersions] = useState(String(policy.keptVersionsMax ?? ""));
  const [time, setTime] = useState(quantityOf(policy.keptMsMax, timeUnits, "day"));
  const [comment, setComment] = useState("");
  const setFlag = (field: keyof Policy, isSet: boolean) =>
    setPolicy({ ...policy, [field]: isSet || undefined });
  const run = async () => {
    const edited = {
      ...policy,
      keysMax: keys === "" ? undefined : Number(keys),
      bytesMax: numberOf(bytes, sizeUnits),
      keptVersionsMax: versions === "" ? undefined : Number(versions),
      keptMsMax: numberOf(time, timeUnits),
    };
    if (rule === undefined)
      return saveRule(policyRoot + prefix, JSON.stringify(edited), { before: rule, comment });
    const patch = policyPatch(loaded, edited);
    return Object.keys(patch).length === 0
      ? formError("Nothing was written: you changed no rule.")
      : client.config.policies.update(prefix, patch, comment === "" ? {} : { comment });
  };
  return (
    <ActionDialog
      title={rule === undefined ? "New policy" : `Edit the policy for ${nameOf(prefix)}`}
      action="Save"
      run={run}
      notice={`Saved the policy for ${nameOf(prefix)}.`}
    >
      {rule === undefined && <PrefixField value={prefix} onInput={setPrefix} />}
      {rule?.leaseId && <LeaseWarnings keys={[rule]} />}
      <fieldset class="wide">
        <legend>Requirements</legend>
        {requirements.map(({ field, name, hint }) => (
          <Checkbox
            label={`Needs ${name}`}
            hint={hint}
            isChecked={policy[field] === true}
            onChange={(isChecked) => setFlag(field, isChecked)}
            key={field}
          />
        ))}
        {policy.approvalRequired && self.value?.principal === null && (
          <p class="violation warn" role="status">
            With authentication off there is no second principal, so these keys cannot be changed
            until you remove the requirement.
          </p>
        )}
        {loaded.approvalRequired && !policy.approvalRequired && (
          <p class="violation warn" role="status">
            This turns approval off for every key under the prefix, and the audit log records it.
            For one urgent change, use an emergency override instead.
          </p>
        )}
      </fieldset>
      <fieldset>
        <legend>Display</legend>
        <Checkbox
          label="Sensitive"
          hint="Masks the values against onlookers. A caller who may read a key can still reveal it."
          isChecked={policy.sensitive === true}
          onChange={(isChecked) => setFlag("sensitive", isChecked)}
        />
      </fieldset>
      <fieldset class="pair">
        <legend>Quotas</legend>
        <TextField
          label="Maximum keys"
          placeholder="No limit"
          isCount
          value={keys}
          onInput={setKeys}
        />
        <QuantityField
          label="Maximum size"
          placeholder="No limit"
          units={sizeUnits}
          value={bytes}
          onChange={setBytes}
        />
      </fieldset>
      <fieldset class="pair">
        <legend>History retention</legend>
        <TextField
          label="Versions of each key"
          placeholder="Not set"
          isCount
          value={versions}
          onInput={setVersions}
        />
        <QuantityField
          label="Keep for"
          placeholder="Not set"
          units={timeUnits}
          value={time}
          onChange={setTime}
        />
      </fieldset>
      <CommentField value={comment} onInput={setComment} />
    </ActionDialog>
  );
}
