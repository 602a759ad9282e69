/**
 * This file searches logs for what must never be in one. Every test cluster and every API of a test ends with it.
 */

/** Tests write it into values that they expect in no log. */
export const privateValue = "only-in-a-value";

const secrets = {
  "a token": /khk_[0-9a-z]+_[\w-]{43}/,
  "a JWT": /eyJ[\w-]+\.eyJ/,
  "a private key": /PRIVATE KEY-----/,
  "the peer secret": /known-to-all-nodes/,
  "a value": new RegExp(`${privateValue}|"value":|"type":"Buffer"`),
};

/** Throws with the line when `log` holds a secret. */
export function refuseSecretsIn(log: string): void {
  for (const [name, pattern] of Object.entries(secrets)) {
    const line = log.split("\n").find((each) => pattern.test(each));
    if (line !== undefined) throw new Error(`${name} was logged: ${line.slice(0, 500)}`);
  }
}
