/** Extracts the SDK's public names, types, doc comments and examples from its source. */
import { readdirSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import ts from "typescript";

const root = fileURLToPath(new URL("../..", import.meta.url));
const folders = ["openapi/client", "openapi/node", "openapi/redis"];
/** `keyhold/testing`, the server package's only entry point. */
const testing = "src/server/test-cluster.ts";

/** A public name, or a type that one refers to. */
export type Declaration = {
  readonly name: string;
  /** Relative to the repository root. */
  readonly file: string;
  /** The source text, without function bodies. */
  readonly text: string;
  /** Markdown, examples included. */
  readonly about: string;
  /** The members of a class or object. */
  readonly members: readonly Member[];
  /** The types that it refers to, from any file. */
  readonly uses: readonly string[];
};

/** A method or field. */
export type Member = Pick<Declaration, "name" | "text" | "about">;

/** Returns all SDK declarations and the names that the entry points export. */
export function readSdk(): { readonly declarations: readonly Declaration[]; readonly names: readonly string[] } {
  const inFolders = folders.flatMap((folder) => readdirSync(root + folder).map((name) => `${folder}/${name}`));
  const files = [...inFolders.filter((path) => path.endsWith(".ts")), testing];
  const names = [...exportsOf("openapi/client/index.ts"), "cacheFile", "fencedRedis", "createTestCluster"];
  return { declarations: files.flatMap(declarationsIn), names };
}

function parsed(file: string): ts.SourceFile {
  return ts.createSourceFile(file, readFileSync(root + file, "utf8"), ts.ScriptTarget.Latest, true);
}

function declarationsIn(file: string): readonly Declaration[] {
  return parsed(file).statements.flatMap((statement): readonly Declaration[] => {
    if (ts.isVariableStatement(statement)) {
      const text = textOf(statement).replace("export ", "");
      return statement.declarationList.declarations.map(({ name }) => ({
        ...{ name: name.getText(), file, text, about: aboutOf(statement), members: [], uses: [] },
      }));
    }
    const isType = ts.isTypeAliasDeclaration(statement) || ts.isClassDeclaration(statement);
    if (!isType && !ts.isFunctionDeclaration(statement)) return [];
    const members = isType ? membersOf(statement) : [];
    const name = statement.name?.text ?? "";
    const text = ts.isClassDeclaration(statement) ? `class ${name}` : textOf(statement).replace(/^export (async )?/, "");
    return [{ name, file, text, about: aboutOf(statement), members, uses: typesIn(statement, new Set()) }];
  });
}

/** The names that a file re-exports. */
function exportsOf(file: string): readonly string[] {
  return parsed(file).statements.flatMap((statement) =>
    ts.isExportDeclaration(statement) && statement.exportClause !== undefined && ts.isNamedExports(statement.exportClause)
      ? statement.exportClause.elements.map(({ name }) => name.text)
      : [],
  );
}

function membersOf(type: ts.TypeAliasDeclaration | ts.ClassDeclaration): readonly Member[] {
  const members = ts.isClassDeclaration(type) ? type.members : literalsIn(type.type).flatMap((literal) => [...literal.members]);
  return members.flatMap((member) =>
    member.name !== undefined && ts.isIdentifier(member.name)
      ? [{ name: member.name.text, text: textOf(member), about: aboutOf(member) }]
      : [],
  );
}

/** The types in a node's public signature, ignoring function bodies and private members. */
function typesIn(node: ts.Node, parameters: Set<string>): readonly string[] {
  if (ts.isTypeParameterDeclaration(node)) parameters.add(node.name.text);
  if (ts.isBlock(node) || ts.isConstructorDeclaration(node) || ts.isPropertyDeclaration(node)) return [];
  const own = ts.isTypeReferenceNode(node) && ts.isIdentifier(node.typeName) ? [node.typeName.text] : [];
  const inside: string[] = [];
  ts.forEachChild(node, (child) => void inside.push(...typesIn(child, parameters)));
  return [...own, ...inside].filter((name) => !parameters.has(name));
}

function literalsIn(type: ts.TypeNode): readonly ts.TypeLiteralNode[] {
  if (ts.isTypeLiteralNode(type)) return [type];
  return ts.isIntersectionTypeNode(type) ? type.types.flatMap(literalsIn) : [];
}

/** A declaration's text. Callables look like `put(key: string, value: unknown): Promise<...>`. */
function textOf(node: ts.Node): string {
  const isProperty = ts.isPropertySignature(node) || ts.isPropertyDeclaration(node);
  if (isProperty && node.type !== undefined) return signaturesOf(node.name.getText(), node.type).join("\n");
  const hasBody = ts.isFunctionDeclaration(node) || ts.isMethodDeclaration(node) || ts.isGetAccessor(node);
  const end = hasBody && node.body !== undefined ? node.body.getStart() : node.getEnd();
  const text = dedented(node, node.getSourceFile().text.slice(node.getStart(), end).trimEnd());
  return ts.isGetAccessor(node) ? `${node.name.getText()}: ${node.type?.getText() ?? "unknown"}` : text.replace(/^async /, "");
}

function signaturesOf(name: string, type: ts.TypeNode): readonly string[] {
  if (ts.isFunctionTypeNode(type)) {
    const [head = "", result = ""] = [type.getText().slice(0, type.type.pos - type.pos), type.type.getText()];
    return [dedented(type, `${name}${head.slice(0, head.lastIndexOf("=>")).trimEnd()}: ${result}`)];
  }
  if (ts.isTypeLiteralNode(type) && type.members.every(ts.isCallSignatureDeclaration)) {
    return type.members.map((member) => dedented(member, name + member.getText().replace(/;$/, "")));
  }
  return [dedented(type, `${name}: ${type.getText()}`)];
}

/** Removes the indentation of the node's first line from every line. */
function dedented(node: ts.Node, text: string): string {
  const { text: source } = node.getSourceFile();
  const [indent = ""] = /^ */.exec(source.slice(source.lastIndexOf("\n", node.getStart()) + 1)) ?? [];
  return text.replaceAll(`\n${indent}`, "\n");
}

function aboutOf(node: ts.Node): string {
  const docs = ts.getJSDocCommentsAndTags(node).filter(ts.isJSDoc).at(-1);
  const texts = [docs?.comment, ...(docs?.tags ?? []).map(({ comment }) => comment)].map((part) =>
    ts.getTextOfJSDocComment(part),
  );
  return texts.filter((text) => text !== undefined).join("\n\n");
}
