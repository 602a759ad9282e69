import { parseAllDocuments } from "yaml";

/** The check for repeated names takes quadratic time. */
const checkedNamesLengthMax = 50_000;

/**
 * The first syntax error in YAML that is stored as text. Unlike `parseYaml`, it accepts what JSON
 * cannot hold, such as custom tags.
 */
export function yamlSyntaxError(text: string): string | undefined {
  try {
    const documents = parseAllDocuments(text, { uniqueKeys: text.length <= checkedNamesLengthMax });
    const [error] = documents.flatMap(({ errors }) => errors);
    return error?.message.replace(/:?\n.*/s, "");
  } catch {
    return "It is nested too deeply";
  }
}
