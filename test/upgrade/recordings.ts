/** Stores what a release wrote, as compressed MessagePack in `fixtures`. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { brotliCompressSync, brotliDecompressSync, constants } from "node:zlib";
import { pack, unpack } from "msgpackr";
import { projectRoot } from "../kit/project-root.ts";

function fileOf(name: string): string {
  return join(projectRoot(), "test/upgrade/fixtures", `${name}.br`);
}

export function saveRecording(name: string, recording: unknown): void {
  const params = { [constants.BROTLI_PARAM_QUALITY]: 9, [constants.BROTLI_PARAM_LGWIN]: 24 };
  writeFileSync(fileOf(name), brotliCompressSync(pack(recording), { params }));
}

export function readRecording(name: string) {
  return unpack(brotliDecompressSync(readFileSync(fileOf(name))));
}
