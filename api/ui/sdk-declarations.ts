/**
 * This file reads from the sources of the SDK what a program can use of it: names, types, docstrings and examples, as an editor shows them.
 */
import { readdirSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import ts from "typescript";

const root = fileURLToPath(new URL("../..", import.meta.url));
const folders = ["openapi/client", "openapi/node", "openapi/redis"];
/** `keyhold/testing`, the one entry of the service's package. */
const testing = "src/server/test-cluster.ts";

/** A name that a program can use, or a type that such a name mentions. */
export type Declaration = {
  readonly name: string;
  /** The path of its file, from the top. */
  readonly file: string;
  /** As it stands in the source, without what a function does. */
  readonly text: string;
  /** Markdown, examples included. */
  readonly about: string;
  /** Of a class or an object. */
  readonly members: readonly Member[];
  /** The types that it names, of its own file and of others. */
  readonly uses: readonly string[];
};

/** A method or field. */
export type Member = Pick<Declaration, "name" | "text" | "about">;

/** All declarations of the SDK, and the names that its entries export. */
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

/** The names that a file gives on from others. */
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

/** What a program sees of it: neither what a function does, nor what is private. */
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

/** The text of a declaration: `put(key: string, value: unknown): Promise<...>` for whatever can be called. */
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

/** Lines of the source without the indentation of the line on which the node begins. */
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
