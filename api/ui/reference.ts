/** Generates the API reference from the OpenAPI spec, as one page that the browser can search. */
import { marked } from "marked";
import { escaped, markdown, referenceHtml } from "./reference-frame.ts";
import { anchorOf, type Json, listOf, recordOf, textOf, typeText } from "./type-text.ts";

const verbs = ["get", "put", "patch", "post", "delete"] as const;

type Operation = { readonly verb: string; readonly path: string; readonly about: Json };

export function referencePage(document: Json): string {
  const info = recordOf(document["info"]);
  const operations = operationsOf(document);
  const tags = listOf(document["tags"]).map(recordOf);
  const schemas = Object.entries(recordOf(recordOf(document["components"])["schemas"]));
  const inGroup = (tag: Json) => operations.filter(({ about }) => listOf(about["tags"]).includes(tag["name"]));
  const menu = [
    ...tags.map((tag) => ({
      id: textOf(tag["name"]),
      title: titled(textOf(tag["name"])),
      inside: inGroup(tag).map(({ about }) => ({ id: idOf(about), title: textOf(about["summary"]) })),
    })),
    { id: "watches", title: "Watches" },
    { id: "refused", title: "Errors before routing" },
    { id: "schemas", title: "Schemas" },
  ];
  const groups = tags.map(
    (tag) => `<section id="${textOf(tag["name"])}"><h2>${escaped(titled(textOf(tag["name"])))}</h2>${markdown(tag["description"])}
${inGroup(tag)
  .map((operation) => operationHtml(document, operation))
  .join("\n")}</section>`,
  );
  const body = `<p class="soft">${escaped(textOf(info["summary"]))} Version ${escaped(textOf(info["version"]))}.</p>
${markdown(info["description"])}
${groups.join("\n")}
${watchesHtml(document)}
<section id="refused"><h2>Errors before routing</h2>
<p>Any request can get one of these responses before it is routed.</p>
${responsesHtml(document, recordOf(document["x-refused"]))}</section>
<section id="schemas"><h2>Schemas</h2>
${schemas.map(([name, schema]) => schemaHtml(name, recordOf(schema))).join("\n")}
</section>`;
  return referenceHtml({ path: "docs", title: `${textOf(info["title"])} API`, menu, body });
}

function operationsOf(document: Json): readonly Operation[] {
  return Object.entries(recordOf(document["paths"])).flatMap(([path, item]) => {
    const { parameters: shared, ...methods } = recordOf(item);
    return verbs.flatMap((verb) => {
      if (methods[verb] === undefined) return [];
      const about = recordOf(methods[verb]);
      return [{ verb, path, about: { ...about, parameters: [...listOf(shared), ...listOf(about["parameters"])] } }];
    });
  });
}

function operationHtml(document: Json, { verb, path, about }: Operation): string {
  const samples = listOf(about["x-codeSamples"]).map((sample) => textOf(recordOf(sample)["source"]));
  const body = recordOf(about["requestBody"]);
  return `<article id="${idOf(about)}">
<h3>${escaped(textOf(about["summary"]))}</h3>
<p class="call"><b class="${verb}">${verb.toUpperCase()}</b> <code>${escaped(path)}</code></p>
${markdown(about["description"])}
${samples.length === 0 ? "" : `<pre>${escaped(samples.join("\n"))}</pre>`}
${parametersHtml(listOf(about["parameters"]).map((parameter) => resolved(document, parameter)))}
${Object.keys(body).length === 0 ? "" : `<h4>Body</h4>${contentHtml(body)}`}
<h4>Responses</h4>
${responsesHtml(document, recordOf(about["responses"]))}
</article>`;
}

function responsesHtml(document: Json, responses: Json): string {
  const rows = Object.entries(responses).map(([status, response]) => {
    const { description, content } = resolved(document, response);
    return `<div><dt>${status}</dt><dd>${marked.parseInline(textOf(description), { async: false })}${contentHtml({ content })}</dd></div>`;
  });
  return `<dl>${rows.join("")}</dl>`;
}

/** The watch protocol's messages, grouped by sender. */
function watchesHtml(document: Json): string {
  const { path, namespace, serverToClient, clientToServer } = recordOf(document["x-socket-io"]);
  const messages = (sent: unknown) =>
    Object.entries(recordOf(sent)).map(([name, about]) => {
      const { payload, ack } = recordOf(about);
      const answer = ack === undefined ? "" : ` <span class="soft">acknowledged with</span> ${typeHtml(recordOf(ack))}`;
      return `<div><dt><code>${escaped(name)}</code></dt><dd>${typeHtml(recordOf(payload))}${answer}</dd></div>`;
    });
  return `<section id="watches"><h2>Watches</h2>
<p>Watches use <a href="https://socket.io">Socket.IO</a>: path <code>${escaped(textOf(path))}</code>, namespace
<code>${escaped(textOf(namespace))}</code>, transport websocket. A client can resume a watch on any node, from the last revision it received.</p>
<article><h3>Client messages</h3><dl>${messages(clientToServer).join("")}</dl></article>
<article><h3>Server messages</h3><dl>${messages(serverToClient).join("")}</dl></article></section>`;
}

function parametersHtml(parameters: readonly Json[]): string {
  if (parameters.length === 0) return "";
  const rows = parameters.map(({ name, in: where, required, description, schema }) => {
    const place = `${textOf(where)}${required === true ? ", required" : ""}`;
    const text = marked.parseInline(textOf(description), { async: false });
    return `<div><dt><code>${escaped(textOf(name))}</code></dt><dd><span class="soft">${place}</span> ${typeHtml(recordOf(schema))}<br>${text}</dd></div>`;
  });
  return `<h4>Parameters</h4><dl>${rows.join("")}</dl>`;
}

/** A body's media types, each with its example if it has one. */
function contentHtml({ content }: Json): string {
  return Object.entries(recordOf(content))
    .map(([mediaType, about]) => {
      const { schema, example } = recordOf(about);
      const shown = example === undefined ? "" : `<pre>${escaped(JSON.stringify(example, null, 2))}</pre>`;
      const name = mediaType === "application/problem+json" ? "" : ` <span class="soft">${escaped(mediaType)}</span>`;
      return `<div class="content">${typeHtml(recordOf(schema))}${name}${shown}</div>`;
    })
    .join("");
}

function schemaHtml(name: string, schema: Json): string {
  const { description, example } = schema;
  return `<article id="${anchorOf(name)}"><h3><code>${name}</code></h3>${markdown(description)}
<pre>${typeText(schema, linked)}</pre>
${example === undefined ? "" : `<p class="soft">Example</p><pre>${escaped(JSON.stringify(example, null, 2))}</pre>`}</article>`;
}

function typeHtml(schema: Json): string {
  return `<code class="type">${typeText(schema, linked)}</code>`;
}

/** Makes `typeText` emit HTML with links. */
const linked = {
  text: escaped,
  comment: (text: string) => `<span class="soft">// ${escaped(text)}</span>`,
  name: (name: string) => `<a href="#${anchorOf(name)}">${name}</a>`,
};

function resolved(document: Json, value: unknown): Json {
  const record = recordOf(value);
  const { $ref } = record;
  if (typeof $ref !== "string") return record;
  return $ref
    .slice(2)
    .split("/")
    .reduce((at, name) => recordOf(at[name]), document);
}

function idOf(about: Json): string {
  return textOf(about["operationId"]);
}

function titled(name: string): string {
  return name.slice(0, 1).toUpperCase() + name.slice(1);
}
