import { useState } from "preact/hooks";
import type { Policy, Policies as PolicyList } from "../../../../openapi/generated/types.ts";
import { formatBytes, sizeUnits, timeUnits } from "../../../core/base/units.ts";
import { policyRoot } from "../../../core/machine/rule-keys.ts";
import { allOf } from "../../shared/doctor/admin-tokens.ts";
import { needsManage } from "../../shared/doctor/roles.ts";
import { type Content, textOf } from "../changes/content.ts";
import { client } from "../cluster.ts";
import { Badge } from "../design/labels.tsx";
import { lazy } from "../design/lazy.tsx";
import { type Need, self, useDenial } from "../design/permitted.tsx";
import { Detail } from "../design/table.tsx";
import { count, counted } from "../words.ts";
import { LockedOut } from "./approval-access.tsx";
import { ActionDialog, Checkbox, conflict, failedRead, formError, TextField } from "./forms.tsx";
import { both, type Outcome } from "./loading.ts";
import { Usage } from "./page.tsx";
import { mergedPolicy, policyPatch } from "./policy-patch.ts";
import { duration, numberOf, QuantityField, quantityOf } from "./quantities.tsx";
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
      read={() => both(allOf(policies.list), policies.usage())}
      columns={({ items }) => ({
        Rules: (rule) => <Summary policy={policyOf(rule)} />,
        Usage: (rule) => <Quotas usage={items.find(({ prefix }) => prefix === rule.prefix)} />,
      })}
      Form={PolicyForm}
      needsToDelete={(rule) => needsToChange(rule, {})}
    />
  );
}

/** The client keeps the spelling of a number such as 1e3, so the value is parsed again. */
function policyOf(rule: Content): Policy {
  return JSON.parse(textOf(rule)) as Policy;
}

function needsToChange(rule: Rule | undefined, edited: Policy): readonly Need[] {
  return rule !== undefined && needsManage(policyOf(rule), edited)
    ? [{ verb: "manage", name: rule.key }]
    : [];
}

/** Keeps what others have changed since `rule` was loaded, unless they changed the same rules. */
async function savePolicy(rule: Rule, edited: Policy, comment: string): Promise<Outcome> {
  const current = await client.config.get(rule.key);
  if (!current.ok)
    return current.error.code === "key_not_found"
      ? conflict(rule.key, false)
      : failedRead(rule.key, current.error);
  const merged = mergedPolicy({ loaded: policyOf(rule), edited, current: policyOf(current.value) });
  if (merged === undefined) return conflict(rule.key, false);
  const { leaseId } = current.value;
  return saveRule(rule.key, JSON.stringify(merged), { before: current.value, comment, leaseId });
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
        <span class="usage">{formatBytes(bytes)}</span>
      ) : (
        <Usage
          used={bytes}
          max={bytesMax}
          label="Size quota used"
          text={`${formatBytes(bytes)} of ${formatBytes(bytesMax)}`}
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
    return Object.keys(policyPatch(loaded, edited)).length === 0
      ? formError("Nothing was written: you changed no rule.")
      : savePolicy(rule, edited as Policy, comment);
  };
  const cannotRemove = useDenial(needsToChange(rule, policy));
  return (
    <ActionDialog
      title={rule === undefined ? "New policy" : `Edit the policy for ${nameOf(prefix)}`}
      action="Save"
      denial={cannotRemove && `You cannot remove approval or masking. ${cannotRemove}`}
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
        {policy.approvalRequired && self.value?.principal !== null && <LockedOut prefix={prefix} />}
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
        {loaded.sensitive && !policy.sensitive && (
          <p class="violation warn" role="status">
            This unmasks the values under the prefix and their history, also in exports.
          </p>
        )}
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
