/**
 * Finds the guards of a file, and makes each call `$refuses(key)` just before it refuses. If that returns false, the
 * code goes on as if the guard were not there.
 */
import { parseAst } from 'vitest/node';
import { stripTypes } from '../sources.ts';
import {
  childField,
  childNodes,
  isSyntaxNode,
  listField,
  textField,
  type SyntaxNode,
} from '../syntax-tree.ts';
import type { Area } from './area.ts';

export interface Guard {
  readonly file: string;
  readonly line: number;
  /** The enclosing function's name and the guard's text, which is unique in its file. */
  readonly label: string;
  /** The file and the label. It does not change when lines move. */
  readonly key: string;
}

type Patterns = Pick<Area, 'sources' | 'helpers' | 'refusals' | 'permissions' | 'clauses'>;

/** The node that is wrapped, and the text before and after it. */
interface Site {
  readonly node: SyntaxNode;
  readonly wrap: (refuses: string) => readonly [before: string, after: string];
}

const HELPERS = /^(?:require|assert|check|ensure|verify|authorize|refuse)(?:[A-Z]|$)/;
const REFUSALS = /^(?:await )?(?:this\.#?)?refus(?:e|al)\w*\(|^\{ (?:ok|allowed|admitted): false/;
const EMPTY = /^(?:false|undefined|null|\[\])$/;
const LABEL_LENGTH_MAX = 100;

const refusesIfTrue = (node: SyntaxNode): Site => ({ node, wrap: (refuses) => ['((', `) && ${refuses})`] });
const refusesIfFalse = (node: SyntaxNode): Site => ({ node, wrap: (refuses) => ['((', `) || !${refuses})`] });
/** A refusal keeps its value, which may be undefined rather than false. */
const grantsIfDisabled = (node: SyntaxNode): Site => ({
  node,
  wrap: (refuses) => [`(($result) => ($result || ${refuses} ? $result : true))(`, ')'],
});

class GuardFinder {
  readonly guards: Guard[] = [];
  /** The area's clauses that the file has. */
  readonly foundClauses = new Set<string>();
  readonly #file: string;
  readonly #source: string;
  readonly #patterns: Patterns;
  readonly #sites = new Map<SyntaxNode, Site>();
  /** The refusals that belong to the guard of their `if`. */
  readonly #covered = new Set<SyntaxNode>();
  readonly #counts = new Map<string, number>();

  constructor(file: string, source: string, patterns: Patterns) {
    this.#file = file;
    this.#source = source;
    this.#patterns = patterns;
  }

  /** @param owner the name of the nearest named function; `isDirect` if no callback lies between */
  render(node: SyntaxNode, owner: string, isDirect: boolean): string {
    const isPermission = isDirect && this.#patterns.permissions?.test(owner) === true;
    const isSearched = this.#patterns.sources.includes(this.#file) && !this.#covered.has(node);
    const found = isSearched ? this.#siteIn(node, isPermission) : undefined;
    if (found !== undefined) this.#sites.set(found.node, found);
    const site = this.#sites.get(node) ?? this.#clauseAt(node, owner);
    const [before, after] = site?.wrap(`$refuses(${JSON.stringify(this.#add(node, owner))})`) ?? ['', ''];
    let text = before;
    let at = node.start;
    for (const { child } of childNodes(node)) {
      // Shorthand properties hold one node twice.
      if (child.start < at) continue;
      const isFunction = child.type.includes('Function');
      const name = isFunction ? nameOf(childField(child, 'id') ?? keyOf(node)) : '';
      text += this.#source.slice(at, child.start);
      text += this.render(child, name || owner, isFunction ? name !== '' : isDirect);
      at = child.end;
    }
    return text + this.#source.slice(at, node.end) + after;
  }

  #add(node: SyntaxNode, owner: string): string {
    const text = `${owner}: ${this.#textOf(node)}`.slice(0, LABEL_LENGTH_MAX).trim();
    const count = (this.#counts.get(text) ?? 0) + 1;
    this.#counts.set(text, count);
    const label = count === 1 ? text : `${text} (${count})`;
    const key = `${this.#file} ${label}`;
    const line = this.#source.slice(0, node.start).split('\n').length;
    this.guards.push({ file: this.#file, line, label, key });
    return key;
  }

  #textOf(node: SyntaxNode | undefined): string {
    return node === undefined ? '' : this.#source.slice(node.start, node.end).replaceAll(/\s+/g, ' ');
  }

  #clauseAt(node: SyntaxNode, owner: string): Site | undefined {
    const clauses = this.#patterns.clauses[this.#file];
    // A chain has the same text as the call inside it.
    if (clauses === undefined || node.type === 'ChainExpression') return undefined;
    const text = `${owner}: ${this.#textOf(node)}`;
    const isTrue = clauses.true?.includes(text) === true;
    if (!isTrue && clauses.false?.includes(text) !== true) return undefined;
    this.foundClauses.add(text);
    return isTrue ? refusesIfTrue(node) : refusesIfFalse(node);
  }

  #siteIn(node: SyntaxNode, isPermission: boolean): Site | undefined {
    switch (node.type) {
      case 'IfStatement': {
        const test = childField(node, 'test');
        const branch = childField(node, 'consequent');
        const last = branch?.type === 'BlockStatement' ? listField(branch, 'body').at(-1) : branch;
        if (test === undefined || last === undefined || !this.#refuses(last, isPermission)) return undefined;
        this.#covered.add(last);
        return refusesIfTrue(test);
      }
      case 'ThrowStatement':
        // Passing on a caught error refuses nothing.
        if (childField(node, 'argument')?.type === 'Identifier') return undefined;
        return { node, wrap: (refuses) => [`{ if (${refuses}) `, ' }'] };
      case 'ExpressionStatement': {
        const name = calledBy(node);
        if (!HELPERS.test(name) && this.#patterns.helpers?.test(name) !== true) return undefined;
        return { node, wrap: (refuses) => ['try { ', ` } catch ($error) { if (${refuses}) throw $error; }`] };
      }
      case 'ReturnStatement':
        return this.#siteInResult(childField(node, 'argument'), isPermission);
      case 'ArrowFunctionExpression':
        return this.#siteInResult(childField(node, 'body'), isPermission);
      default:
        return undefined;
    }
  }

  #siteInResult(result: SyntaxNode | undefined, isPermission: boolean): Site | undefined {
    if (result === undefined) return undefined;
    const test = childField(result, 'test');
    if (result.type === 'ConditionalExpression' && test !== undefined) {
      if (this.#isRefusal(childField(result, 'consequent'), isPermission)) return refusesIfTrue(test);
      return this.#isRefusal(childField(result, 'alternate'), isPermission)
        ? refusesIfFalse(test)
        : undefined;
    }
    const isDecision = /^(?:Logical|Binary|Unary|Call|Await)Expression$/.test(result.type);
    return isPermission && (isDecision || result['value'] === false) ? grantsIfDisabled(result) : undefined;
  }

  #refuses(statement: SyntaxNode, isPermission: boolean): boolean {
    if (statement.type === 'ThrowStatement' || calledBy(statement) === 'refuse') return true;
    return (
      statement.type === 'ReturnStatement' && this.#isRefusal(childField(statement, 'argument'), isPermission)
    );
  }

  #isRefusal(result: SyntaxNode | undefined, isPermission: boolean): boolean {
    const text = this.#textOf(result) || 'undefined';
    return (
      REFUSALS.test(text) ||
      this.#patterns.refusals?.test(text) === true ||
      (isPermission && EMPTY.test(text))
    );
  }
}

const nameOf = (node: SyntaxNode | undefined): string => textField(node, 'name');

/** The name that a declaration, method or property gives to its value. */
const keyOf = (node: SyntaxNode): SyntaxNode | undefined => childField(node, 'id') ?? childField(node, 'key');

/** The function or method that a statement calls, or the empty text. */
function calledBy(statement: SyntaxNode): string {
  const expression = childField(statement, 'expression');
  const call = expression?.type === 'AwaitExpression' ? childField(expression, 'argument') : expression;
  const callee = call?.type === 'CallExpression' ? childField(call, 'callee') : undefined;
  return callee === undefined ? '' : nameOf(childField(callee, 'property') ?? callee);
}

/** Returns the guards of a TypeScript file, and its JavaScript with the switches, on the same lines. */
export function instrumentGuards(
  file: string,
  original: string,
  patterns: Patterns,
): { readonly guards: readonly Guard[]; readonly source: string } {
  const stripped = stripTypes(original);
  const program: unknown = parseAst(stripped);
  if (!isSyntaxNode(program)) throw new TypeError(`${file} has no syntax tree`);
  const finder = new GuardFinder(file, stripped, patterns);
  const source = stripped.slice(0, program.start) + finder.render(program, '', false);
  const { true: ifTrue = [], false: ifFalse = [] } = patterns.clauses[file] ?? {};
  const missing = [...ifTrue, ...ifFalse].filter((clause) => !finder.foundClauses.has(clause));
  if (missing.length > 0) throw new Error(`${file} lacks these clauses:\n${missing.join('\n')}`);
  return { guards: finder.guards, source };
}
