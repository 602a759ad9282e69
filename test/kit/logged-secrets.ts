/** Scans logs for values and secrets. Every test cluster and test API runs it on shutdown. */

/** A marker for values that must not appear in any log. */
export const privateValue = "only-in-a-value";

const secrets = {
  "a token": /khk_[0-9a-z]+_[\w-]{43}/,
  "a JWT": /eyJ[\w-]+\.eyJ/,
  "a private key": /PRIVATE KEY-----/,
  "the peer secret": /known-to-all-nodes/,
  "a value": new RegExp(`${privateValue}|"value":|"type":"Buffer"`),
};

/** Throws with the offending line if `log` contains a secret. */
export function refuseSecretsIn(log: string): void {
  for (const [name, pattern] of Object.entries(secrets)) {
    const line = log.split("\n").find((each) => pattern.test(each));
    if (line !== undefined) throw new Error(`${name} was logged: ${line.slice(0, 500)}`);
  }
}
