/** The SDK's reference: the methods of the client, then everything that client/index.ts exports by name. */
import { relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { ESTree } from 'rolldown/utils';
import { declaredName, identifier, SourceFile, type Declaration } from './declarations.ts';
import { markdownCell, markdownTable } from './markdown.ts';

const ENTRY = fileURLToPath(new URL('../../client/index.ts', import.meta.url));
const DOCS = fileURLToPath(new URL('../../docs', import.meta.url));

/** Types that a caller must write out, which are therefore shown with their fields. */
const ARGUMENT_TYPE = /(?:Init|Options|Query)$|^(?:ChartTarget|FileUpload|Profile|Unlock|UploadRecord)$/;

/** Classes whose instances are returned by a call, keyed by the variable name used in the examples. */
const RETURNED_CLASSES = { chart: 'Chart', exported: 'ChartExport' };

export function sdkReference(): string {
  const entry = SourceFile.open(ENTRY);
  const exported = exportedNames(entry)
    .toSorted()
    .map((name) => ({ name, ...requireDeclaration(entry, name) }));
  const functions = exported.flatMap(({ name, source, node, comment }) => {
    const declared = functionIn(node);
    return declared === undefined ? [] : [section(name, signature(source, name, declared), comment)];
  });
  const argumentTypes = exported
    .filter(({ name }) => ARGUMENT_TYPE.test(name))
    .map(({ name, source, node, comment }) =>
      section(name, source.text.slice(node.start, node.end), comment),
    );
  const others = exported
    .filter(({ name, node }) => functionIn(node) === undefined && !ARGUMENT_TYPE.test(name))
    .map(({ name, source, comment }) => [
      sourceLink(`\`${name}\``, source),
      markdownCell(oneLine(comment.split(/\n\n|@\w/)[0] ?? '')),
    ]);
  return [
    ...clientSections(requireDeclaration(entry, 'PhrClient')),
    ...Object.entries(RETURNED_CLASSES).flatMap(([instance, name]) => {
      const declaration = requireDeclaration(entry, name);
      return [`## ${instance}`, oneLine(declaration.comment), ...methodSections(instance, declaration)];
    }),
    '## Functions',
    ...functions,
    '## Argument types',
    ...argumentTypes,
    '## Other types and constants',
    markdownTable(['name', 'description'], others),
  ].join('\n\n');
}

function exportedNames(entry: SourceFile): string[] {
  return entry.parsed.program.body.flatMap((statement) => {
    if (statement.type !== 'ExportNamedDeclaration') return [];
    if (statement.declaration !== null) return [declaredName(statement.declaration)];
    return statement.specifiers.map(({ exported }) => identifier(exported));
  });
}

/** A table of the client's parts, its own members, and then each part. A part is a property whose type is a class. */
function clientSections({ source, node }: Declaration): string[] {
  if (node.type !== 'TSInterfaceDeclaration') throw new Error('PhrClient is not an interface');
  const members = node.body.body.map((member) => {
    const text = source.text.slice(member.start, member.end - 1);
    const type = /^readonly \w+: (?:Methods<)?(\w+)>?$/.exec(text)?.[1];
    const declaration = type === undefined ? undefined : source.find(type);
    return {
      name: 'key' in member ? identifier(member.key) : '',
      text,
      comment: source.commentOn(member),
      part: declaration?.node.type === 'ClassDeclaration' ? declaration : undefined,
    };
  });
  const parts = members
    .flatMap(({ part, ...member }) => (part === undefined ? [] : [{ ...member, part }]))
    .toSorted((a, b) => a.name.localeCompare(b.name, 'en'));
  return [
    markdownTable(
      ['part of the client', 'purpose'],
      parts.map(({ name, comment }) => [`[${name}](#${name.toLowerCase()})`, markdownCell(oneLine(comment))]),
    ),
    '## The client',
    ...members
      .filter(({ part }) => part === undefined)
      .map(({ name, text, comment }) => section(`client.${name}`, text, comment)),
    ...parts.flatMap(({ name, comment, part }) => [
      `## ${name}`,
      `${oneLine(comment)} (${sourceLink('Source', part.source)})`,
      ...methodSections(name, part),
    ]),
  ];
}

function methodSections(part: string, { source, node }: Declaration): string[] {
  if (node.type !== 'ClassDeclaration') return [];
  const own = node.body.body.flatMap((member) => {
    if (member.type !== 'MethodDefinition' || member.kind !== 'method' || member.static) return [];
    const name = identifier(member.key);
    if (name === '' || member.accessibility === 'protected') return [];
    return [section(`${part}.${name}`, signature(source, name, member.value), source.commentOn(member))];
  });
  if (node.superClass === null) return own;
  return [...own, ...methodSections(part, requireDeclaration(source, identifier(node.superClass)))];
}

type FunctionNode = ESTree.Function | ESTree.ArrowFunctionExpression;

function functionIn(node: ESTree.Declaration): FunctionNode | undefined {
  if (node.type === 'FunctionDeclaration') return node;
  const value = node.type === 'VariableDeclaration' ? node.declarations[0]?.init : undefined;
  return value?.type === 'ArrowFunctionExpression' ? value : undefined;
}

/** A function as it is declared, without its body and indentation. */
function signature({ text }: SourceFile, name: string, node: FunctionNode): string {
  const indent = /^ */.exec(text.slice(text.lastIndexOf('\n', node.start) + 1, node.start))?.[0] ?? '';
  const head = text.slice(node.id?.end ?? node.start, node.body?.start ?? node.end);
  return name + head.replaceAll(`\n${indent}`, '\n').replace(/\s*(?:=>\s*)?$/, '');
}

function section(title: string, code: string, comment: string): string {
  const blocks = comment.split(/(?=@(?:example|throws|returns|param|deprecated)\b)/).flatMap((block) => {
    if (block.startsWith('@example')) return ['Example:', codeBlock('js', block.slice('@example'.length))];
    const prose = block
      .replace(/^@param (\S+)/, '`$1`:')
      .replace(/^@(\w)(\w+)/, (_, first: string, rest: string) => `${first.toUpperCase()}${rest}:`);
    return prose.split('\n\n').map(oneLine);
  });
  return [`### ${title}`, codeBlock('ts', code), ...blocks.filter((block) => block !== '')].join('\n\n');
}

function requireDeclaration(source: SourceFile, name: string): Declaration {
  const declaration = source.find(name);
  if (declaration === undefined) throw new Error(`${source.path} does not declare or import ${name}`);
  return declaration;
}

const oneLine = (text: string): string => text.replaceAll(/\s+/g, ' ').trim();
const codeBlock = (language: string, code: string): string => `\`\`\`${language}\n${code.trim()}\n\`\`\``;
const sourceLink = (text: string, { path }: SourceFile): string =>
  `[${text}](${relative(DOCS, path).replaceAll('\\', '/')})`;
