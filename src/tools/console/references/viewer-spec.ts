type Reference = { readonly $ref: string };
type Described = { readonly description?: string };
type Body = Described & {
  readonly content?: Readonly<Record<string, { readonly example?: unknown }>>;
};
type Schema = { readonly example?: unknown; readonly examples?: readonly unknown[] };
type Parameter = Described & {
  readonly name: string;
  readonly in: string;
  readonly example?: unknown;
  readonly schema: Schema | Reference;
};
type Parameters = readonly (Parameter | Reference)[];
type Operation = Described & {
  readonly parameters?: Parameters;
  readonly "x-permission"?: string;
  readonly "x-repeat"?: string;
  readonly requestBody?: Body;
  readonly responses?: Readonly<Record<string, Body>>;
  readonly "x-codeSamples"?: readonly { readonly lang: string; readonly source: string }[];
};
type PathItem = { readonly parameters?: Parameters } & {
  readonly [Method in "get" | "put" | "post" | "patch" | "delete"]?: Operation;
};
type Messages = Readonly<Record<string, { readonly payload: Reference; readonly ack?: Reference }>>;

/** The parts of the OpenAPI spec that `forViewer` reads. */
export type Spec = {
  readonly tags: readonly object[];
  readonly paths: Readonly<Record<string, PathItem>>;
  readonly components: {
    readonly responses: Readonly<Record<string, Body>>;
    readonly parameters: Readonly<Record<string, Parameter>>;
    readonly schemas: Readonly<Record<string, Schema>>;
  };
  readonly "x-refused": Readonly<Record<string, Reference>>;
  readonly "x-socket-io": {
    readonly path: string;
    readonly namespace: string;
    readonly clientToServer: Messages;
    readonly serverToClient: Messages;
  };
};

/**
 * Rewrites Keyhold's extensions as Markdown, because the viewer ignores extensions that it does not
 * know.
 */
export function forViewer(spec: Spec, serverUrl: string): object {
  return {
    ...spec,
    servers: [{ url: serverUrl }],
    tags: [
      ...spec.tags,
      { name: "Socket.IO", description: socketPage(spec) },
      { name: "errors", description: errorsPage(spec) },
    ],
    components: {
      ...spec.components,
      responses: mapValues(spec.components.responses, withNamedExample),
    },
    paths: mapValues(spec.paths, ({ parameters: shared = [], ...operations }, path) =>
      mapValues(operations, (operation) => {
        const sent = sentBySample(path, operation);
        const parameters = [...shared, ...(operation.parameters ?? [])].map((parameter) =>
          withSentExample(parameter, sent, spec),
        );
        return { ...withNamedExamples(withExtensions(operation)), parameters };
      }),
    ),
  };
}

type Sent = Readonly<Record<string, URLSearchParams>>;

/** The path and query parameters in the URL of the operation's first sample. */
function sentBySample(path: string, operation: Operation): Sent {
  const source = operation["x-codeSamples"]?.[0]?.source ?? "";
  const [, sentPath = "", query] = /\$KEYHOLD([^"?]*)\??([^"]*)/.exec(source) ?? [];
  const pattern = new RegExp(`^${path.replaceAll(/\{(\w+)\}/g, "(?<$1>.+)")}$`);
  return {
    path: new URLSearchParams(pattern.exec(sentPath)?.groups),
    query: new URLSearchParams(query),
  };
}

/**
 * "Fill example" fills every parameter that has an example, also from its schema. Together those
 * make no valid request: `exactKey` excludes a key in the path, and `If-Match` contradicts
 * `If-None-Match`. So only what the sample sends stays an example, and the rest becomes text.
 */
function withSentExample(
  given: Parameter | Reference,
  sent: Sent,
  { components }: Spec,
): Parameter {
  const { example: own, ...parameter } = resolved(given, components.parameters);
  const {
    example: inherited,
    examples,
    ...schema
  } = resolved(parameter.schema, components.schemas);
  const example = sent[parameter.in]?.get(parameter.name) ?? undefined;
  if (example !== undefined) return { ...parameter, schema, example };

  const unsent = own ?? inherited ?? examples?.[0];
  if (unsent === undefined) return parameter;
  const description = `${parameter.description?.trim() ?? ""} Example: \`${unsent}\``;
  return { ...parameter, schema, description };
}

function resolved<Value extends object>(
  given: Value | Reference,
  components: Readonly<Record<string, Value>>,
): Value {
  if (!("$ref" in given)) return given;
  const { $ref: _, ...siblings } = given;
  return { ...resolved(components[nameOf(given)] as Value, components), ...siblings };
}

function withExtensions(operation: Operation): Operation {
  const {
    description = "",
    "x-permission": permission,
    "x-repeat": repeat,
    "x-codeSamples": samples,
  } = operation;
  if (permission === undefined) return operation;
  const retries = repeat === undefined ? "" : `\n\n**Retries:** ${repeat}`;
  // One block, because each sample would get a tab named "curl".
  const source = samples?.map((sample) => sample.source.trim()).join("\n\n");
  const merged = source === undefined ? {} : { "x-codeSamples": [{ lang: "curl", source }] };
  return {
    ...operation,
    ...merged,
    description: `${description}\n\n**Permission:** \`${permission}\`${retries}`,
  };
}

/**
 * The viewer mistakes an `example` that is an object for a map of named examples, and then drops it
 * or shows only a part.
 */
function withNamedExample<Value extends Body>(body: Value): Value {
  if (body.content === undefined) return body;
  const content = mapValues(body.content, ({ example, ...media }) =>
    example === undefined ? media : { ...media, examples: { Example: { value: example } } },
  );
  return { ...body, content };
}

function withNamedExamples(operation: Operation): Operation {
  const { requestBody, responses } = operation;
  if (responses === undefined) return operation;
  const body = requestBody === undefined ? {} : { requestBody: withNamedExample(requestBody) };
  return { ...operation, ...body, responses: mapValues(responses, withNamedExample) };
}

function socketPage({
  "x-socket-io": { path, namespace, clientToServer, serverToClient },
}: Spec): string {
  const link = (schema?: Reference) =>
    schema === undefined ? "" : `[${nameOf(schema)}](#${schemaAnchor(nameOf(schema))})`;
  const list = (messages: Messages) =>
    Object.entries(messages).map(
      ([name, { payload, ack }]) =>
        `- \`${name}\`: ${link(payload)}${ack === undefined ? "" : `, acknowledged with ${link(ack)}`}`,
    );
  return [
    `Connect with the path \`${path}\`, the namespace \`${namespace}\` and the websocket transport.`,
    "A client can resume a watch on any node, from the last revision that it received.",
    "### Client messages",
    ...list(clientToServer),
    "### Server messages",
    ...list(serverToClient),
  ].join("\n");
}

function errorsPage({ "x-refused": refused, components }: Spec): string {
  const items = Object.entries(refused).map(
    ([status, response]) =>
      `- **${status}** ${components.responses[nameOf(response)]?.description?.trim()}`,
  );
  return ["Any request can get one of these responses before it is routed.", ...items].join("\n");
}

/** The fragment of `/docs` that shows a schema. */
export function schemaAnchor(name: string): string {
  return `cmp--schemas-${name.toLowerCase()}`;
}

function nameOf({ $ref }: Reference): string {
  return $ref.slice($ref.lastIndexOf("/") + 1);
}

function mapValues<Value, Mapped>(
  record: Readonly<Record<string, Value>>,
  map: (value: Value, name: string) => Mapped,
): Record<string, Mapped> {
  return Object.fromEntries(
    Object.entries(record).map(([name, value]) => [name, map(value, name)]),
  );
}
