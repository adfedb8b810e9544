/** Finds declarations and their doc comments by parsing the sources, which is far quicker than a type check. */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { parseSync, type ESTree, type ParseResult } from 'rolldown/utils';

export interface Declaration {
  source: SourceFile;
  node: ESTree.Declaration;
  comment: string;
}

export class SourceFile {
  static readonly #cache = new Map<string, SourceFile>();
  readonly path: string;
  readonly text: string;
  readonly parsed: ParseResult;

  private constructor(path: string) {
    this.path = path;
    this.text = readFileSync(path, 'utf8');
    this.parsed = parseSync(path, this.text);
  }

  static open(path: string): SourceFile {
    const source = SourceFile.#cache.get(path) ?? new SourceFile(path);
    SourceFile.#cache.set(path, source);
    return source;
  }

  /** Follows imports and re-exports to the declaration of `name`. Names from other packages are not found. */
  find(name: string): Declaration | undefined {
    for (const statement of this.parsed.program.body) {
      const found = this.#findIn(statement, name);
      if (found !== undefined) return found;
    }
    return undefined;
  }

  /** The text of the doc comment directly before a node; empty if there is none. */
  commentOn({ start }: { start: number }): string {
    const comment = this.parsed.comments.findLast(({ end }) => end <= start);
    if (comment === undefined || !comment.value.startsWith('*')) return '';
    return this.text.slice(comment.end, start).trim() === ''
      ? comment.value.replaceAll(/^ *\* ?/gm, '').trim()
      : '';
  }

  #findIn(statement: ESTree.Program['body'][number], name: string): Declaration | undefined {
    if (statement.type === 'ExportAllDeclaration') return this.#follow(statement.source.value, name);
    if (statement.type === 'ImportDeclaration') {
      const match = statement.specifiers.find(({ local }) => local.name === name);
      return match?.type === 'ImportSpecifier'
        ? this.#follow(statement.source.value, identifier(match.imported))
        : undefined;
    }
    if (statement.type === 'ExportNamedDeclaration' && statement.source !== null) {
      const match = statement.specifiers.find(({ exported }) => identifier(exported) === name);
      return match && this.#follow(statement.source.value, identifier(match.local));
    }
    const node = statement.type === 'ExportNamedDeclaration' ? statement.declaration : statement;
    if (node === null || declaredName(node) !== name) return undefined;
    return { source: this, node: node as ESTree.Declaration, comment: this.commentOn(statement) };
  }

  #follow(specifier: string, name: string): Declaration | undefined {
    if (!/^[.#]/.test(specifier)) return undefined;
    return SourceFile.open(createRequire(this.path).resolve(specifier)).find(name);
  }
}

export const identifier = (node: ESTree.Node | null | undefined): string =>
  node?.type === 'Identifier' ? node.name : '';

export function declaredName(node: ESTree.Node): string {
  if (node.type === 'VariableDeclaration') return identifier(node.declarations[0]?.id);
  return 'id' in node ? identifier(node.id) : '';
}
