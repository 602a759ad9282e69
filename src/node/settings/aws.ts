// The standard AWS variables that name a source of credentials or an endpoint. Platforms such as
// EKS set them, so they are not settings: they have no flags, and no keys in a config file.

const names = [
  "AWS_SHARED_CREDENTIALS_FILE",
  "AWS_PROFILE",
  "AWS_ROLE_ARN",
  "AWS_WEB_IDENTITY_TOKEN_FILE",
  "AWS_ROLE_SESSION_NAME",
  "AWS_REGION",
  "AWS_ENDPOINT_URL",
  "AWS_ENDPOINT_URL_S3",
  "AWS_ENDPOINT_URL_STS",
  "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS",
  "AWS_CONTAINER_CREDENTIALS_FULL_URI",
  "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI",
  "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE",
  "AWS_CONTAINER_AUTHORIZATION_TOKEN",
  "AWS_EC2_METADATA_SERVICE_ENDPOINT",
] as const;

/** Only those that are set and not empty. */
export type AwsVariables = { readonly [Name in (typeof names)[number]]?: string };

export function awsVariablesOf(env: Readonly<Record<string, string | undefined>>): AwsVariables {
  return Object.fromEntries(
    names.map((name) => [name, env[name]?.trim()]).filter(([, value]) => value),
  );
}

/**
 * The endpoint that the variables give a service, and the variable that it comes from. As in the
 * AWS SDKs, the service's own variable comes before the one for all services.
 */
export function configuredEndpoint(
  variables: AwsVariables,
  service: "S3" | "STS",
): { readonly name: string; readonly url: string } | undefined {
  if (variables.AWS_IGNORE_CONFIGURED_ENDPOINT_URLS?.toLowerCase() === "true") return undefined;
  for (const name of [`AWS_ENDPOINT_URL_${service}`, "AWS_ENDPOINT_URL"] as const) {
    const url = variables[name];
    if (url !== undefined) return { name, url };
  }
  return undefined;
}

export const credentialsAdvice =
  "Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_SHARED_CREDENTIALS_FILE. On EKS, give the service account an IAM role. " +
  "On EC2, set KEYHOLD_BACKUP_S3_INSTANCE_ROLE=true";

type Given = {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly variables?: AwsVariables;
  readonly instanceRole?: boolean;
};

/**
 * The first source that is configured. A source that is incomplete or fails is never replaced by
 * the next one, which would be another identity.
 */
export function credentialSourceOf({
  accessKeyId,
  secretAccessKey,
  variables = {},
  instanceRole,
}: Given) {
  if (accessKeyId !== "" || secretAccessKey !== "")
    return accessKeyId !== "" && secretAccessKey !== "" ? "key" : undefined;
  if (variables.AWS_SHARED_CREDENTIALS_FILE) return "file";
  if (variables.AWS_WEB_IDENTITY_TOKEN_FILE)
    return variables.AWS_ROLE_ARN ? "webIdentity" : undefined;
  if (
    variables.AWS_CONTAINER_CREDENTIALS_RELATIVE_URI ||
    variables.AWS_CONTAINER_CREDENTIALS_FULL_URI
  )
    return "container";
  return instanceRole === true ? "instance" : undefined;
}
