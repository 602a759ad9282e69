/** Chooses the transactions of a plan, by predicting what the cluster would reject. */
import type { KeyholdClient } from "../../../../openapi/client/index.ts";
import { isByRelaxedPolicy, type Prediction, predict, type Rejection } from "./predict.ts";
import { type KeyChange, resumedTransactions } from "./reserved-keys.ts";
import { type Groups, transactionsOf } from "./transactions.ts";

type Checked<One> = {
  readonly groups: Groups<One>;
  readonly rejections: readonly Rejection[];
  readonly warnings: readonly string[];
};

/**
 * Checks `planned.groups`. A plan does not show whether it is the rest of an interrupted run, so if
 * they would be rejected, it also tries the transactions that such a run could have left.
 */
export async function checkTransactions<One extends KeyChange>(
  client: KeyholdClient,
  steps: readonly One[],
  planned: Omit<Prediction, "warn" | "groups"> & { readonly groups: Groups<One> },
): Promise<Checked<One>> {
  const check = async (groups: Groups<One>): Promise<Checked<One>> => {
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
