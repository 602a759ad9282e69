// Credentials from the variables that all AWS tools share. The AWS SDK's providers are not used:
// they add 15 MB to an installation.

import { messageOf } from "../../core/base/assert.ts";
import {
  type AwsVariables,
  configuredEndpoint,
  credentialSourceOf,
  credentialsAdvice,
} from "../settings/aws.ts";
import { readText } from "../system/files.ts";
import type { HttpRequest } from "../system/http-client.ts";
import { LocationUnavailable } from "./location.ts";
import { describeError, elementOf, sendToStore, textOf } from "./s3-http.ts";

export type CredentialSettings = {
  readonly region: string;
  /** Empty if the credentials come from another source. */
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  /** Empty unless the access key is temporary. */
  readonly sessionToken: string;
  /** Names the other sources. */
  readonly variables?: AwsVariables;
  /** Allows asking the EC2 instance metadata service, if there is no other source. */
  readonly instanceRole?: boolean;
  /** Aborts all requests. */
  readonly signal?: AbortSignal | undefined;
};

type Credentials = {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken: string;
};
type Issued = Credentials & { readonly expiresAtMs: number };
type Request = Omit<HttpRequest, "timeoutMs" | "signal"> & { readonly timeoutMs?: number };
/** Resolves with the body of a successful response. Errors do not quote `secret`. */
type Fetch = (request: Request, secret?: string) => Promise<string>;

export type CredentialProvider = {
  get(): Promise<Credentials>;
  /** Drops credentials that the store rejected. Returns false if `get` cannot have others. */
  forget(): boolean;
};

/**
 * Credentials are renewed this long before they expire, which covers a request and a small clock
 * error.
 */
const renewalMs = 5 * 60_000;
/** While the old credentials are valid, a source is asked at most this often. */
const renewalPauseMs = 30_000;

export function awsDomainOf(region: string): string {
  if (region.startsWith("eusc-")) return "amazonaws.eu";
  return region.startsWith("cn-") ? "amazonaws.com.cn" : "amazonaws.com";
}

/** Throws if the settings name no source, or an invalid one. */
export function credentialProvider(
  settings: CredentialSettings,
  timeoutMs: number,
): CredentialProvider {
  const { variables = {}, signal } = settings;
  const fetchText: Fetch = async (request, secret = "") => {
    const response = await sendToStore({ timeoutMs, ...request, signal });
    const text = await textOf(response);
    if (response.status === 200) return text;
    throw new Error(
      describeError(response.status, secret === "" ? text : text.replaceAll(secret, "[token]")),
    );
  };

  switch (credentialSourceOf(settings)) {
    case "key": {
      const { accessKeyId, secretAccessKey, sessionToken } = settings;
      assertHeaderText("AWS_ACCESS_KEY_ID", accessKeyId);
      assertHeaderText("AWS_SESSION_TOKEN", sessionToken);
      const fixed = {
        accessKeyId: accessKeyId.trim(),
        secretAccessKey,
        sessionToken: sessionToken.trim(),
      };
      return { get: async () => fixed, forget: () => false };
    }
    case "file":
      return renewing(sharedFile(variables), timeoutMs);
    case "webIdentity":
      return renewing(webIdentity(variables, settings.region, fetchText), timeoutMs);
    case "container":
      return renewing(container(variables, fetchText), timeoutMs);
    case "instance":
      return renewing(instance(variables, fetchText), timeoutMs);
    case undefined:
      throw new Error(`S3 needs credentials. ${credentialsAdvice}`);
  }
}

type Source = { readonly name: string; issue(): Promise<Issued> };

/**
 * Any failure of a source counts as an outage: its token, its policy and its agent all change
 * without a restart of the node.
 */
function renewing(source: Source, timeoutMs: number): CredentialProvider {
  let current: Issued | undefined;
  let renewAtMs = 0;
  /** One at a time, so that a file system that hangs takes only one thread. */
  let issuing: Promise<Issued> | undefined;
  return {
    async get() {
      if (current !== undefined && Date.now() < Math.min(renewAtMs, current.expiresAtMs))
        return current;
      issuing ??= source.issue().finally(() => {
        issuing = undefined;
      });
      let timer: NodeJS.Timeout | undefined;
      const timeout = new Promise<never>((_, reject) => {
        timer = setTimeout(
          () => reject(new Error(`no response within ${timeoutMs / 1000} s`)),
          timeoutMs,
        );
      });
      try {
        current = await Promise.race([issuing, timeout]);
      } catch (error) {
        if (current === undefined || Date.now() >= current.expiresAtMs)
          throw new LocationUnavailable(
            `cannot get credentials from ${source.name}: ${messageOf(error)}`,
          );
      } finally {
        clearTimeout(timer);
      }
      renewAtMs = Math.max(current.expiresAtMs - renewalMs, Date.now() + renewalPauseMs);
      return current;
    },
    forget() {
      current = undefined;
      return true;
    },
  };
}

/** The file states no expiry, so it is read for each request. */
function sharedFile({
  AWS_SHARED_CREDENTIALS_FILE: path = "",
  AWS_PROFILE: profile = "default",
}: AwsVariables): Source {
  return {
    name: `profile ${profile} in ${path}`,
    async issue() {
      const values = new Map<string, string>();
      let section: string | undefined;
      for (const line of (await readText(path)).split("\n")) {
        section = /^\s*\[\s*(.*?)\s*\]/.exec(line)?.[1] ?? section;
        const [, key, value] = /^\s*(\w+)\s*=\s*(\S+)/.exec(line) ?? [];
        if (section === profile && key !== undefined && value !== undefined)
          values.set(key.toLowerCase(), value);
      }
      return checked(
        values.get("aws_access_key_id"),
        values.get("aws_secret_access_key"),
        values.get("aws_session_token"),
        0,
      );
    },
  };
}

/**
 * IAM roles for service accounts on EKS. The request needs no signature, and the kubelet replaces
 * the token regularly.
 */
function webIdentity(variables: AwsVariables, bucketRegion: string, fetchText: Fetch): Source {
  const region = variables.AWS_REGION ?? bucketRegion;
  const endpoint = configuredEndpoint(variables, "STS") ?? {
    name: "the STS endpoint",
    url: `https://sts.${region}.${awsDomainOf(region)}`,
  };
  const url = urlOf(endpoint.name, endpoint.url);
  return {
    name: `STS at ${url.origin}`,
    async issue() {
      const token = (await readText(variables.AWS_WEB_IDENTITY_TOKEN_FILE ?? "")).trim();
      const form = new URLSearchParams({
        Action: "AssumeRoleWithWebIdentity",
        Version: "2011-06-15",
        RoleArn: variables.AWS_ROLE_ARN ?? "",
        RoleSessionName: variables.AWS_ROLE_SESSION_NAME ?? "keyhold",
        WebIdentityToken: token,
      });
      const headers = { "content-type": "application/x-www-form-urlencoded" };
      const xml = await fetchText(
        { method: "POST", url, headers, body: Buffer.from(String(form)) },
        token,
      );
      const [id, secret, session, expiry] = [
        "AccessKeyId",
        "SecretAccessKey",
        "SessionToken",
        "Expiration",
      ].map((name) => elementOf(xml, name));
      return checked(id, secret, session, Date.parse(expiry ?? ""));
    },
  };
}

/**
 * Loopback, and the agents of ECS and EKS. As in the AWS SDKs, the token goes to no other host
 * without TLS.
 */
const agentHosts = /^(localhost|127(\.\d+){3}|\[::1\]|169\.254\.170\.23?|\[fd00:ec2::23\])$/;

/** EKS Pod Identity, and task roles on ECS. */
function container(variables: AwsVariables, fetchText: Fetch): Source {
  const {
    AWS_CONTAINER_CREDENTIALS_RELATIVE_URI: path,
    AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE: tokenFile,
  } = variables;
  const [name, text = ""] =
    path === undefined
      ? ["AWS_CONTAINER_CREDENTIALS_FULL_URI", variables.AWS_CONTAINER_CREDENTIALS_FULL_URI]
      : ["AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", `http://169.254.170.2${path}`];
  const url = urlOf(name, text);
  const isDirect = agentHosts.test(url.hostname);
  if (url.protocol === "http:" && !isDirect)
    throw new Error(`${name} must use https://, or name loopback or the ECS or EKS agent`);
  return {
    name: `the container agent at ${url.origin}`,
    async issue() {
      const given =
        tokenFile === undefined
          ? variables.AWS_CONTAINER_AUTHORIZATION_TOKEN
          : await readText(tokenFile);
      const token = given?.trim() ?? "";
      assertHeaderText("the authorization token", token);
      const headers = token === "" ? {} : { authorization: token };
      return fromJson(await fetchText({ method: "GET", url, headers, isDirect }, token));
    },
  };
}

/** The service is on the instance's own host. The AWS SDKs also wait for one second. */
const metadataTimeoutMs = 1_000;
/** EC2 drops the response with the token after one hop by default, and a container is a second. */
const hopLimitAdvice =
  "In a container, the instance needs a hop limit of at least 2: " +
  "aws ec2 modify-instance-metadata-options --instance-id ID --http-put-response-hop-limit 2";

/** The role of an EC2 instance, with IMDSv2. */
function instance(variables: AwsVariables, fetchText: Fetch): Source {
  const base = urlOf(
    "AWS_EC2_METADATA_SERVICE_ENDPOINT",
    variables.AWS_EC2_METADATA_SERVICE_ENDPOINT ?? "http://169.254.169.254",
  );
  const query = (method: string, path: string, headers: Readonly<Record<string, string>>) =>
    fetchText({
      method,
      url: new URL(`/latest/${path}`, base),
      headers,
      isDirect: true,
      timeoutMs: metadataTimeoutMs,
    });
  return {
    name: `the instance metadata at ${base.origin}`,
    async issue() {
      const token = await query("PUT", "api/token", {
        "x-aws-ec2-metadata-token-ttl-seconds": "300",
      }).catch((error: unknown) => {
        // Any other error is a response, so it has arrived.
        if (!(error instanceof LocationUnavailable)) throw error;
        throw new Error(`${error.message}. ${hopLimitAdvice}`);
      });
      const [roles, headers] = [
        "meta-data/iam/security-credentials/",
        { "x-aws-ec2-metadata-token": token.trim() },
      ];
      const role = await query("GET", roles, headers);
      return fromJson(await query("GET", roles + role.trim(), headers));
    },
  };
}

function fromJson(text: string): Issued {
  let fields: Readonly<Record<string, unknown>>;
  try {
    fields = Object(JSON.parse(text));
  } catch {
    // The parser's message would quote the text.
    throw new Error("the response is not JSON");
  }
  return checked(
    fields["AccessKeyId"],
    fields["SecretAccessKey"],
    fields["Token"],
    Date.parse(String(fields["Expiration"])),
  );
}

function checked(
  accessKeyId: unknown,
  secretAccessKey: unknown,
  token: unknown,
  expiresAtMs: number,
): Issued {
  if (
    typeof accessKeyId !== "string" ||
    typeof secretAccessKey !== "string" ||
    accessKeyId === "" ||
    secretAccessKey === ""
  )
    throw new Error("found no access key with a secret");
  if (Number.isNaN(expiresAtMs)) throw new Error("found no expiry time");
  const sessionToken = typeof token === "string" ? token.trim() : "";
  assertHeaderText("the access key and session token", accessKeyId + sessionToken);
  return { accessKeyId, secretAccessKey, sessionToken, expiresAtMs };
}

/** Otherwise `Headers` throws an error that quotes the value. */
function assertHeaderText(name: string, text: string): void {
  if (/[^ -~]/.test(text.trim()))
    throw new Error(`${name} must be one line of printable ASCII characters`);
}

export function urlOf(name: string, text: string): URL {
  if (/^https?:\/\//i.test(text) && URL.canParse(text)) return new URL(text);
  throw new Error(`${name} must be an http:// or https:// URL`);
}
