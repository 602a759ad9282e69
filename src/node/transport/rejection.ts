/** Rejections on the peer port, and how the caller reads one. */

/** Why a request on the peer port is rejected. It is sent as a problem document. */
export type Rejection = { readonly status: number; readonly code: string; readonly detail: string };

/** For the log. `remote` is the client's address. */
export type PeerRejection = Rejection & { readonly remote: string };

/** One line for the log: the status, and the problem's detail or the beginning of the body. */
export function describeRejection(statusCode: number | undefined, body: string): string {
  const problem = parseProblem(body);
  const text = problem === undefined ? body : `${problem.code}: ${problem.detail}`;
  return `refused with ${statusCode}: ${text.replace(/\p{Cc}+/gu, " ").slice(0, 500)}`;
}

/** Returns undefined if `text` is not a problem document. */
export function parseProblem(
  text: string,
): { readonly code: string; readonly detail: string } | undefined {
  try {
    const problem: unknown = JSON.parse(text);
    if (
      typeof problem !== "object" ||
      problem === null ||
      !("code" in problem) ||
      !("detail" in problem)
    )
      return undefined;
    const { code, detail } = problem;
    return typeof code === "string" && typeof detail === "string" ? { code, detail } : undefined;
  } catch {
    return undefined;
  }
}
