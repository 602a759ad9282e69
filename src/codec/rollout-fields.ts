/**
 * This file writes and reads what commands hold of rollouts.
 */

import { type ByteReader, type ByteWriter, putFlag, takeFlag } from "../base/byte-cursor.ts";
import type { CommandBody } from "../machine/command.ts";
import {
  MalformedCommand,
  putBounded,
  putBoundedText,
  putKind,
  putName,
  putTextOrNull,
  putValue,
  takeBounded,
  takeBoundedText,
  takeKind,
  takeName,
  takeTextOrNull,
  takeValue,
} from "../machine/commands/fields.ts";
import {
  commentBytesMax,
  labelBytesMax,
  nameBytesMax,
  rolloutBytesMax,
  rolloutLabelsMax,
  rolloutStepMsMax,
  rolloutStepsMax,
} from "../machine/limits.ts";
import { isReserved } from "../machine/rule-keys.ts";
import type { RolloutPlan } from "../machine/types.ts";
import { putPrecondition, takePrecondition } from "./config-fields.ts";

type RolloutBody = Extract<CommandBody, { readonly kind: "rolloutStart" | "rolloutEnd" }>;

// The place in a list is what is written: append only.
const outcomes = ["promoted", "aborted"] as const;

const comment = { min: 0, max: commentBytesMax };
const label = { min: 0, max: labelBytesMax };
const labelCount = { min: 0, max: rolloutLabelsMax };
const stepCount = { min: 1, max: rolloutStepsMax };
const percent = { min: 0, max: 100 };
const stepMs = { min: 1, max: rolloutStepMsMax };

/** Writes the fields of a command on a rollout. */
export function putRolloutBody(writer: ByteWriter, body: RolloutBody): void {
  putName(writer, body.key, "body.key", nameBytesMax);
  putPrecondition(writer, body.precondition);
  if (body.kind === "rolloutEnd") {
    putKind(writer, body.outcome, "body.outcome", outcomes);
    return;
  }
  checkKey(body.key);
  putTextOrNull(writer, body.comment, "body.comment", comment);
  putPlan(writer, body.plan);
}

/** The inverse of `putRolloutBody`. */
export function takeRolloutBody(reader: ByteReader, kind: RolloutBody["kind"]): RolloutBody {
  const key = takeName(reader, "body.key", nameBytesMax);
  const precondition = takePrecondition(reader);
  if (kind === "rolloutEnd") return { kind, key, precondition, outcome: takeKind(reader, "body.outcome", outcomes) };
  checkKey(key);
  return { kind, key, precondition, comment: takeTextOrNull(reader, "body.comment", comment), plan: takePlan(reader) };
}

function checkKey(key: string): void {
  if (isReserved(key)) throw new MalformedCommand("body.key", "a key that can have a rollout");
}

function putPlan(writer: ByteWriter, { value, steps, labels, healthKey }: RolloutPlan): void {
  putValue(writer, value, "body.plan.value", rolloutBytesMax);
  putBounded(writer, steps.length, "body.plan.steps.length", stepCount);
  for (const step of steps) {
    putBounded(writer, step.percent, "body.plan.steps.percent", percent);
    putFlag(writer, step.forMs !== null);
    if (step.forMs !== null) putBounded(writer, step.forMs, "body.plan.steps.forMs", stepMs);
  }
  putBounded(writer, labels.length, "body.plan.labels.length", labelCount);
  for (const text of labels.flat()) putBoundedText(writer, text, "body.plan.labels", label);
  putFlag(writer, healthKey !== null);
  if (healthKey !== null) putName(writer, healthKey, "body.plan.healthKey", nameBytesMax);
}

function takePlan(reader: ByteReader): RolloutPlan {
  const value = takeValue(reader, "body.plan.value", rolloutBytesMax);
  const steps = Array.from({ length: takeBounded(reader, "body.plan.steps.length", stepCount) }, () => ({
    percent: takeBounded(reader, "body.plan.steps.percent", percent),
    forMs: takeFlag(reader) ? takeBounded(reader, "body.plan.steps.forMs", stepMs) : null,
  }));
  const text = () => takeBoundedText(reader, "body.plan.labels", label);
  const labels = Array.from(
    { length: takeBounded(reader, "body.plan.labels.length", labelCount) },
    () => [text(), text()] as const,
  );
  return { value, steps, labels, healthKey: takeFlag(reader) ? takeName(reader, "body.plan.healthKey", nameBytesMax) : null };
}
