/** Backups in a real MinIO, with a long listing and with the permissions that the manual lists. */
import { readFileSync } from "node:fs";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { findSnapshot, listBackups, markVerified } from "../../../../src/node/backup/catalog.ts";
import { elementOf } from "../../../../src/node/backup/s3-http.ts";
import { s3Location } from "../../../../src/node/backup/s3-location.ts";
import { lacks } from "../../../programs.ts";
import { startMinio } from "./minio.ts";

const url = "s3://backups/keyhold";
const mebibyte = 1024 * 1024;

describe.skipIf(lacks("minio"))("with MinIO", () => {
  let minio: Awaited<ReturnType<typeof startMinio>>;
  beforeEach(async () => {
    minio = await startMinio();
  }, 90_000);
  afterEach(() => minio?.stop());

  /** Credentials that have only the permissions that the manual lists. */
  async function documentedIdentity() {
    const page = readFileSync("docs/operations/object-stores.md", "utf8");
    const [onBucket, onPrefix] = /The identity needs (.*?) on the bucket, (.*?) on the prefix/s
      .exec(page)
      .slice(1)
      .map((text) => text.match(/s3:\w+/g));
    const Statement = [
      { Effect: "Allow", Action: onBucket, Resource: ["arn:aws:s3:::backups"] },
      { Effect: "Allow", Action: onPrefix, Resource: ["arn:aws:s3:::backups/keyhold/*"] },
    ];
    const body = new URLSearchParams({
      Action: "AssumeRoleWithWebIdentity",
      Version: "2011-06-15",
      RoleArn: minio.roleArn,
      WebIdentityToken: await minio.webToken("sts"),
      Policy: JSON.stringify({ Version: "2012-10-17", Statement }),
    });
    const response = await fetch(minio.settings.endpoint, { method: "POST", body });
    const xml = await response.text();
    expect(response.status, xml).toBe(200);
    return {
      ...minio.settings,
      accessKeyId: elementOf(xml, "AccessKeyId"),
      secretAccessKey: elementOf(xml, "SecretAccessKey"),
      sessionToken: elementOf(xml, "SessionToken"),
    };
  }

  test("the newest backup is found beyond the 1,000 names of one listing", async () => {
    const location = s3Location(url, minio.settings);
    const nameOf = (revision) =>
      `keyhold-20260101T000000${String(revision).padStart(3, "0")}Z-old-r${revision}.snapshot`;
    for (let revision = 1; revision <= 520; revision++) {
      await location.write(nameOf(revision), [Buffer.of(1)]);
      await markVerified(location, nameOf(revision));
    }
    expect((await listBackups(location)).filter(({ isVerified }) => isVerified)).toHaveLength(520);
    expect((await findSnapshot(url, minio.settings)).name).toBe(nameOf(520));
  });

  test("the documented permissions abort an upload, and allow nothing outside the prefix", async () => {
    const identity = await documentedIdentity();
    const chunks = function* () {
      yield Buffer.alloc(9 * mebibyte);
      throw new Error("the source failed");
    };
    await expect(s3Location(url, identity).write("file", chunks())).rejects.toThrow(
      "the source failed",
    );
    const uploads = await minio.client.fetch(
      `${minio.settings.endpoint}/backups?uploads&prefix=keyhold/file`,
    );
    expect(uploads.status).toBe(200);
    expect(await uploads.text()).not.toContain("<UploadId>");
    await expect(s3Location("s3://backups/other", identity).write("file", [])).rejects.toThrow(
      "HTTP 403 AccessDenied",
    );
  });
});
