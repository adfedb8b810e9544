/**
 * The mutation operators, which give the replacement texts for a syntax tree node. `exclusions.ts` defines
 * what is not mutated, and why.
 */
import {
  isErrorText,
  isInAssignmentTarget,
  isName,
  isUnobservable,
  isUnreachableDefault,
} from './exclusions.ts';
import { childField, listField, textField, type SyntaxNode } from './syntax-tree.ts';

export interface Alternative {
  readonly operator: string;
  /** The replacement text; empty if a statement is removed. */
  readonly text: string;
}

/** A node and its ancestors, nearest first. `field` is its field in the parent. */
export interface MutationSite {
  readonly node: SyntaxNode;
  readonly field: string;
  readonly ancestors: readonly MutationSite[];
}

const BINARY: Readonly<Record<string, { operator: string; others: readonly string[] }>> = {
  '<': { operator: 'comparison', others: ['<=', '>='] },
  '<=': { operator: 'comparison', others: ['<', '>'] },
  '>': { operator: 'comparison', others: ['>=', '<='] },
  '>=': { operator: 'comparison', others: ['>', '<'] },
  '===': { operator: 'comparison', others: ['!=='] },
  '!==': { operator: 'comparison', others: ['==='] },
  '+': { operator: 'arithmetic', others: ['-'] },
  '-': { operator: 'arithmetic', others: ['+'] },
  '*': { operator: 'arithmetic', others: ['/'] },
  '/': { operator: 'arithmetic', others: ['*'] },
  '%': { operator: 'arithmetic', others: ['*'] },
  '**': { operator: 'arithmetic', others: ['*'] },
  '<<': { operator: 'arithmetic', others: ['>>'] },
  '>>': { operator: 'arithmetic', others: ['<<'] },
  '&': { operator: 'arithmetic', others: ['|'] },
  '|': { operator: 'arithmetic', others: ['&'] },
  '^': { operator: 'arithmetic', others: ['|'] },
};

const ASSIGNMENT: Readonly<Record<string, string>> = { '+=': '-=', '-=': '+=', '|=': '&=', '^=': '|=' };

const METHODS = new Map<string, readonly string[]>(
  Object.entries({
    some: ['every'],
    every: ['some'],
    min: ['max'],
    max: ['min'],
    floor: ['ceil'],
    ceil: ['floor'],
    startsWith: ['endsWith'],
  }),
);

/** Methods whose call is replaced by its receiver. */
const DROPPED_METHODS = [
  'filter',
  'trim',
  'toLowerCase',
  'toUpperCase',
  'normalize',
  'toWellFormed',
  'replace',
];

/** Calls that hash or join all their arguments, each of which can be dropped. */
const INPUTS_FROM = new Map<string, number>(
  Object.entries({
    hash: 1,
    prf: 2,
    hashToScalar: 1,
    frame: 0,
    concatBytes: 0,
  }),
);

/** All replacement texts for this node. */
export function alternativesOf(site: MutationSite, source: string): readonly Alternative[] {
  const { node } = site;
  if (isInAssignmentTarget(site) || isName(site) || isErrorText(site, source) || isUnobservable(site)) {
    return [];
  }
  const text = (of: SyntaxNode | undefined): string =>
    of === undefined ? '' : source.slice(of.start, of.end);
  const found = [...(isBound(site) ? [] : byType(node, text)), ...byPosition(site)];
  const unique = new Map(found.map((one) => [one.text, one]));
  unique.delete(text(node));
  return isUnreachableDefault(site) ? [] : [...unique.values()];
}

/** Whether a number is a bound of a slice, which the slice's own mutants already shift. */
function isBound({ node, ancestors }: MutationSite): boolean {
  const callee = childField(ancestors[0]?.node ?? node, 'callee');
  const method = textField(childField(callee ?? node, 'property'), 'name');
  return node.type === 'Literal' && ['slice', 'subarray'].includes(method);
}

type TextOf = (of: SyntaxNode | undefined) => string;

function byType(node: SyntaxNode, text: TextOf): readonly Alternative[] {
  switch (node.type) {
    case 'BinaryExpression':
      return binary(node, text);
    case 'LogicalExpression':
      return logical(node, text);
    case 'UnaryExpression':
      return unary(node, text);
    case 'UpdateExpression': {
      const other = textField(node, 'operator') === '++' ? '--' : '++';
      const argument = text(childField(node, 'argument'));
      const isPrefix = node['prefix'] === true;
      return [{ operator: 'arithmetic', text: isPrefix ? `${other}${argument}` : `${argument}${other}` }];
    }
    case 'AssignmentExpression': {
      const other = ASSIGNMENT[textField(node, 'operator')];
      if (other === undefined) return [];
      const [left, right] = [text(childField(node, 'left')), text(childField(node, 'right'))];
      return [{ operator: 'arithmetic', text: `${left} ${other} ${right}` }];
    }
    case 'Literal':
      return literal(node, text);
    case 'TemplateLiteral':
      return [{ operator: 'string', text: '``' }];
    case 'ArrayExpression':
      return array(node, text);
    case 'MemberExpression':
      return text(childField(node, 'object')) === 'DOMAIN'
        ? [{ operator: 'tag', text: `'phr-mesh/v1/mutant'` }]
        : [];
    case 'CallExpression':
      return call(node, text);
    case 'ExpressionStatement':
    case 'ThrowStatement':
    case 'ContinueStatement':
    case 'BreakStatement':
    case 'ReturnStatement': {
      // A return with a value is handled by the 'return' operator; only early exits are removed here.
      if (node.type === 'ReturnStatement' && childField(node, 'argument') !== undefined) return [];
      return [{ operator: node.type === 'ThrowStatement' ? 'throw' : 'statement', text: '' }];
    }
    default:
      return [];
  }
}

function binary(node: SyntaxNode, text: TextOf): readonly Alternative[] {
  const rule = BINARY[textField(node, 'operator')];
  const [left, right] = [text(childField(node, 'left')), text(childField(node, 'right'))];
  return (rule?.others ?? []).map((other) => ({
    operator: rule?.operator ?? '',
    text: `(${left}) ${other} (${right})`,
  }));
}

function logical(node: SyntaxNode, text: TextOf): readonly Alternative[] {
  const operator = textField(node, 'operator');
  const [left, right] = [text(childField(node, 'left')), text(childField(node, 'right'))];
  if (operator === '??') return [left, right].map((side) => ({ operator: 'conditional', text: side }));
  const other = operator === '&&' ? '||' : '&&';
  return [
    { operator: 'conditional', text: `(${left}) ${other} (${right})` },
    { operator: 'conditional', text: left },
    { operator: 'conditional', text: right },
  ];
}

function unary(node: SyntaxNode, text: TextOf): readonly Alternative[] {
  const operator = textField(node, 'operator');
  const argument = text(childField(node, 'argument'));
  if (operator === '!') return [{ operator: 'boolean', text: argument }];
  return operator === '-' ? [{ operator: 'arithmetic', text: argument }] : [];
}

function literal(node: SyntaxNode, text: TextOf): readonly Alternative[] {
  const { value } = node;
  if (typeof value === 'boolean') return [{ operator: 'boolean', text: String(!value) }];
  if (typeof value === 'string') return [{ operator: 'string', text: value === '' ? `'mutant'` : `''` }];
  if (typeof value === 'number') {
    const less = value > 0 ? [{ operator: 'number', text: `${value - 1}` }] : [];
    return [{ operator: 'number', text: `${value + 1}` }, ...less];
  }
  if (typeof value === 'bigint') return [{ operator: 'number', text: `${value + 1n}n` }];
  return node['regex'] === undefined ? [] : pattern(text(node));
}

/** Variants of a regular expression with one anchor, repetition, negation or flag removed. */
function pattern(written: string): readonly Alternative[] {
  const end = written.lastIndexOf('/');
  const [body, flags] = [written.slice(1, end), written.slice(end + 1)];
  const bodies = [
    body.replace(/^\^/, ''),
    body.replace(/(?<!\\)\$$/, ''),
    body.replace(/([\])])[*+]/, '$1'),
    body.replace(/\{\d+,\d+\}/, ''),
    body.replace('[^', '['),
  ].filter((other) => other !== body);
  const texts = bodies.map((other) => `/${other}/${flags}`);
  for (const flag of flags.replace('u', '')) texts.push(`/${body}/${flags.replace(flag, '')}`);
  return texts.map((other) => ({ operator: 'pattern', text: other }));
}

function array(node: SyntaxNode, text: TextOf): readonly Alternative[] {
  const elements = listField(node, 'elements').map(text);
  if (elements.length === 0) return [];
  const without = elements.map((_, skipped) => elements.filter((_element, i) => i !== skipped));
  return [[], ...without].map((left) => ({ operator: 'array', text: `[${left.join(', ')}]` }));
}

function call(node: SyntaxNode, text: TextOf): readonly Alternative[] {
  const callee = childField(node, 'callee');
  const argumentTexts = listField(node, 'arguments').map(text);
  const called = (name: string, list: readonly string[]): string => `${name}(${list.join(', ')})`;
  const from = INPUTS_FROM.get(textField(callee, 'name'));
  if (from !== undefined) {
    return argumentTexts.flatMap((_, skipped) => {
      const left = argumentTexts.filter((_text, i) => i !== skipped);
      return skipped < from ? [] : [{ operator: 'input', text: called(text(callee), left) }];
    });
  }
  if (callee?.type !== 'MemberExpression') return [];
  const receiver = text(childField(callee, 'object'));
  const method = textField(childField(callee, 'property'), 'name');
  if (['slice', 'subarray'].includes(method)) return bounds(`${receiver}.${method}`, argumentTexts);
  if (DROPPED_METHODS.includes(method)) return [{ operator: 'method', text: receiver }];
  return (METHODS.get(method) ?? []).map((other) => ({
    operator: 'method',
    text: called(`${receiver}.${other}`, argumentTexts),
  }));
}

/** Variants of a slice: each bound plus and minus one, the end omitted, and no slicing at all. */
function bounds(callee: string, list: readonly string[]): readonly Alternative[] {
  const moved = list.flatMap((bound, i) =>
    [`(${bound}) + 1`, `(${bound}) - 1`].map((other) => list.map((one, k) => (k === i ? other : one))),
  );
  const all = [...moved, ...list.map((_, i) => list.slice(0, i))];
  return all.map((one) => ({ operator: 'bounds', text: `${callee}(${one.join(', ')})` }));
}

/** Mutations that depend on a node's position: branch conditions and return values. */
function byPosition({ node, field, ancestors }: MutationSite): readonly Alternative[] {
  const parent = ancestors[0]?.node;
  if (parent === undefined) return [];
  const decides = ['IfStatement', 'ConditionalExpression', 'WhileStatement', 'ForStatement'];
  if (field === 'test' && decides.includes(parent.type)) {
    const isLoop = parent.type === 'WhileStatement' || parent.type === 'ForStatement';
    // A condition of `false` would duplicate the mutant that removes the only `throw` inside.
    const values = onlyThrows(parent) ? ['true'] : isLoop ? ['false'] : ['true', 'false'];
    return values.map((text) => ({ operator: 'conditional', text }));
  }
  const isResult =
    (parent.type === 'ReturnStatement' && field === 'argument') ||
    (parent.type === 'ArrowFunctionExpression' && field === 'body' && node.type !== 'BlockStatement');
  const alternatives = isResult ? [{ operator: 'return', text: 'undefined' }] : [];
  const iterated = parent.type === 'ForOfStatement' && field === 'right';
  return iterated ? [{ operator: 'array', text: '[]' }] : alternatives;
}

function onlyThrows(branch: SyntaxNode): boolean {
  if (branch.type !== 'IfStatement' || childField(branch, 'alternate') !== undefined) return false;
  const consequent = childField(branch, 'consequent');
  const [only, second] = consequent?.type === 'BlockStatement' ? listField(consequent, 'body') : [consequent];
  return only?.type === 'ThrowStatement' && second === undefined;
}
