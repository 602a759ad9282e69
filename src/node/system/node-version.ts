/** The same as `engines` in package.json, about which npm only warns. */
export const nodeVersionMin = "26.10.0";

/** Returns the error for a Node.js that is too old. This file must load on such a version. */
export function nodeVersionError(found = process.versions.node): string | undefined {
  const [major = 0, minor = 0] = found.split(".").map(Number);
  const [majorMin = 0, minorMin = 0] = nodeVersionMin.split(".").map(Number);
  if (major > majorMin || (major === majorMin && minor >= minorMin)) return undefined;
  return `Node.js ${found} at ${process.execPath} is too old. Install Node.js ${majorMin}.${minorMin} or later: https://nodejs.org`;
}
