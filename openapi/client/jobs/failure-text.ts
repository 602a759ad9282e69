/** Describes for the log what a job threw or returned. */
import { maskedUrlsIn } from "../base/masked-url.ts";
import { oneLine } from "../base/one-line.ts";
import { describeFailure } from "../result.ts";
import type { JobError } from "./options.ts";

const errorsMax = 10;

/**
 * The error's sentence, followed by the stack of what the job threw and the stacks of its causes.
 * Other properties are left out, because an HTTP client's error has the request's credentials.
 */
export function logTextOf(error: JobError): string {
  // Indented and escaped, so that no message looks like a log entry of its own or controls a terminal.
  return maskedUrlsIn(partsOf(error).join("\n")).split("\n").map(oneLine).join("\n  ");
}

function partsOf({ code, detail, cause }: JobError): readonly string[] {
  // With other codes, the cause is a failed request to the cluster, which `detail` describes.
  if (code !== "job_failed" && code !== "job_interrupted") return [detail];
  const parts = [detail];
  // Without the frames, whose paths and line numbers may contain a short message by chance.
  const messages = [maskedUrlsIn(detail)];
  // The loop also visits the errors that it adds, each once.
  const errors = new Set([cause]);
  for (const error of errors) {
    if (error === undefined || error === null) continue;
    const { stack, cause: inner, errors: several } = error as Readonly<Record<string, unknown>>;
    const summary = describeFailure(error);
    const label = error === cause ? "" : "Caused by: ";
    if (typeof stack === "string" && stack !== "") {
      // A stack lacks a message that was set later, and in Firefox and Safari any message.
      const isNamed = error === cause || stack.includes(summary);
      parts.push(label + (isNamed ? stack : `${summary}\n${stack}`));
    } else if (!messages.some((message) => message.includes(maskedUrlsIn(summary))))
      parts.push(label + summary);
    messages.push(maskedUrlsIn(summary));
    // Node.js reports a host with several addresses as an AggregateError without a message.
    for (const next of [inner, ...(Array.isArray(several) ? several : [])])
      if (next !== undefined && errors.size < errorsMax) errors.add(next);
  }
  return parts;
}
