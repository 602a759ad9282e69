/** Chooses the transactions of a plan, by predicting what the cluster would reject. */
import type { KeyholdClient } from "../../../openapi/client/index.ts";
import type { Step } from "../../isomorphic/changes/plan.ts";
import { resumedTransactions } from "../../isomorphic/changes/reserved-keys.ts";
import { isByRelaxedPolicy, type Prediction, predict, type Rejection } from "./predict.ts";
import { type Groups, transactionsOf } from "./write-steps.ts";

type Checked = {
  readonly groups: Groups;
  readonly rejections: readonly Rejection[];
  readonly warnings: readonly string[];
};

/**
 * Checks `planned.groups`. A plan does not show whether it is the rest of an interrupted run, so if
 * they would be rejected, it also tries the transactions that such a run could have left.
 */
export async function checkTransactions(
  client: KeyholdClient,
  steps: readonly Step[],
  planned: Omit<Prediction, "warn">,
): Promise<Checked> {
  const check = async (groups: Groups): Promise<Checked> => {
    const warnings: string[] = [];
    const warn = (message: string) => warnings.push(message);
    return { groups, warnings, rejections: await predict(client, { ...planned, groups, warn }) };
  };
  const first = await check(planned.groups);
  if (first.rejections.length === 0 || first.groups.length === 1) return first;

  let mayPass: boolean | undefined;
  for (const groups of resumedTransactions(steps, transactionsOf, planned)) {
    // What one transaction without a size limit would not avoid, no division does. The exception is
    // a policy that the file relaxes, because that takes effect only in the next transaction.
    mayPass ??= (await check([steps])).rejections.every((one) => isByRelaxedPolicy(one, steps));
    if (!mayPass) break;
    const other = await check(groups);
    if (other.rejections.length === 0) return other;
  }
  return first;
}
