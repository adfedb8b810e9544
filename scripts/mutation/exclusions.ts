/**
 * Rules for what is not mutated, independent of the tests: names, assignment targets, error messages (only
 * codes are part of the contract), errors that a `catch` without a binding swallows, and defaults that exist
 * only for the type checker. Every other undetectable mutant is listed with a reason in `equivalents.json`.
 */
import type { MutationSite } from './operators.ts';
import { childField, listField, textField, type SyntaxNode } from './syntax-tree.ts';

const NAME_FIELDS: Readonly<Record<string, readonly string[]>> = {
  Property: ['key'],
  PropertyDefinition: ['key'],
  MethodDefinition: ['key'],
  ImportDeclaration: ['source'],
  ExportNamedDeclaration: ['source'],
  ExportAllDeclaration: ['source'],
};

/** Whether a node is a property or module name. A callee is mutated together with its call. */
export function isName({ node, field, ancestors }: MutationSite): boolean {
  const parent = ancestors[0]?.node;
  if (parent === undefined) return false;
  if (parent.type === 'CallExpression' && field === 'callee' && node.type === 'MemberExpression') return true;
  // Splitting an optional chain would change what it short-circuits.
  if (parent.type === 'MemberExpression' && field === 'object' && isInChain(ancestors)) return true;
  const isComputed = parent['computed'] === true;
  return !isComputed && (NAME_FIELDS[parent.type] ?? []).includes(field);
}

function isInChain(ancestors: readonly MutationSite[]): boolean {
  for (const { node } of ancestors) {
    if (node.type === 'ChainExpression') return true;
    if (!['MemberExpression', 'CallExpression'].includes(node.type)) return false;
  }
  return false;
}

/** An assignment target or a pattern is not a value, but an index within it is. */
export function isInAssignmentTarget({ node, field, ancestors }: MutationSite): boolean {
  const parent = ancestors[0]?.node;
  if (parent === undefined) return false;
  if (parent.type === 'AssignmentExpression' && field === 'left') return true;
  if (parent.type === 'UpdateExpression') return true;
  return node.type.endsWith('Pattern');
}

/**
 * Whether a node is error text: `new CryptoError(code, text)`, `new RangeError(text)`, or a field name passed
 * to a shape check.
 */
export function isErrorText({ node, ancestors }: MutationSite, source: string): boolean {
  const [parent, grandparent] = ancestors.map((site) => site.node);
  const isText = node.type === 'TemplateLiteral' || typeof node['value'] === 'string';
  if (!isText || parent === undefined) return false;
  const at = listField(parent, 'arguments').indexOf(node);
  const callee = childField(parent, 'callee');
  const name = callee === undefined ? '' : source.slice(callee.start, callee.end);
  if (name === 'CryptoError') return at === 1;
  if (['RangeError', 'FetchFailure'].includes(name)) return true;
  if (name === 'refuse') return at >= 0;
  if (!/^expect[A-Z]/.test(name) || at < 1) return false;
  // `expectLink(value, field, codec)`; all others name the field last.
  return name === 'expectLink'
    ? at === 1
    : at === listField(parent, 'arguments').length - 1 && grandparent !== undefined;
}

/** Whether a node is inside a `throw` whose error is swallowed by a `catch` without a binding. */
export function isUnobservable({ node, ancestors }: MutationSite): boolean {
  if (node.type === 'ThrowStatement') return false;
  const at = ancestors.findIndex((site) => site.node.type === 'ThrowStatement');
  if (at < 0) return false;
  for (const { node: around, field } of ancestors.slice(at)) {
    if (/Function/.test(around.type) && !isCalledInPlace(ancestors, around)) return false;
    const outer = ancestors.find((site) => site.node === around)?.ancestors[0]?.node;
    if (outer?.type !== 'TryStatement' || field !== 'block') continue;
    const handler = childField(outer, 'handler');
    return handler !== undefined && childField(handler, 'param') === undefined;
  }
  return false;
}

/** Whether an arrow function runs immediately, as a callback of `map`, `some` and the like. */
function isCalledInPlace(ancestors: readonly MutationSite[], fn: SyntaxNode): boolean {
  const call = ancestors.find((site) => site.node === fn)?.ancestors[0]?.node;
  const method = textField(childField(childField(call ?? fn, 'callee') ?? fn, 'property'), 'name');
  return call?.type === 'CallExpression' && ['map', 'flatMap', 'some', 'every', 'find'].includes(method);
}

/**
 * `list[i] ?? 0` with i in range: `noUncheckedIndexedAccess` requires the default, but it is never reached.
 */
export function isUnreachableDefault({ node, field, ancestors }: MutationSite): boolean {
  const inDefault = [{ node, field }, ...ancestors].findIndex(
    (site, i) => site.field === 'right' && isDefaulted(ancestors[i]?.node),
  );
  if (inDefault >= 0) return true;
  return isDefaulted(node);
}

function isDefaulted(node: SyntaxNode | undefined): boolean {
  if (node?.type === 'AssignmentPattern') return childField(node, 'right')?.['value'] === 0;
  if (node?.type !== 'LogicalExpression' || textField(node, 'operator') !== '??') return false;
  const right = childField(node, 'right');
  const isEmpty =
    right !== undefined && ['Literal', 'NewExpression', 'ObjectExpression'].includes(right.type);
  return isEmpty && isIndexed(childField(node, 'left'));
}

/**
 * Matches `list[i]`, `list[31]` and `list[i]?.id`, but not `list[0]?.id`, which tests whether the list is
 * empty.
 */
function isIndexed(node: SyntaxNode | undefined): boolean {
  if (node?.type === 'MemberExpression') return node['computed'] === true;
  let inner = node?.type === 'ChainExpression' ? childField(node, 'expression') : undefined;
  while (inner?.type === 'MemberExpression' && inner['computed'] !== true)
    inner = childField(inner, 'object');
  return inner?.['computed'] === true && childField(inner, 'property')?.type === 'Identifier';
}
