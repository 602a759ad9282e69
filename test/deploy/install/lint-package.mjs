/**
 * Checks tarballs with publint and arethetypeswrong, and prints one line per problem: node
 * test/deploy/install/lint-package.mjs FILE.tgz...
 */
import { readFileSync } from "node:fs";
import { checkPackage, createPackageFromTarballData } from "@arethetypeswrong/core";
import { publint } from "publint";
import { formatMessage } from "publint/utils";

for (const file of process.argv.slice(2)) {
  const data = readFileSync(file);
  const tarball = data.buffer.slice(data.byteOffset, data.byteOffset + data.byteLength);
  const { messages, pkg } = await publint({ pack: { tarball }, strict: true });
  const { types, problems = [] } = await checkPackage(
    createPackageFromTarballData(new Uint8Array(data)),
  );
  const found = [
    ...messages.map((message) => formatMessage(message, pkg, { color: false }) ?? message.code),
    ...(types === false ? ["it has no types"] : []),
    ...problems
      .filter(({ entrypoint }) => entrypoint !== "./keyhold.yaml")
      .map((problem) => JSON.stringify(problem)),
  ];
  for (const line of found) process.stdout.write(`${pkg.name}: ${line}\n`);
}
