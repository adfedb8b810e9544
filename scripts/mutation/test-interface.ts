/**
 * Replaces `vitest` in test files while this tool runs them. Its `describe` and `it` only register the tests,
 * so that each can be run alone and repeatedly. `expect` and `vi` are vitest's own.
 */
import { format } from 'node:util';
export { expect, vi } from 'vitest';

type Body = (...parameters: never[]) => unknown;

export interface CollectedTest {
  readonly name: string;
  run(): Promise<void>;
}

interface Hooks {
  readonly before: Body[];
  readonly after: Body[];
}

interface Group {
  readonly names: readonly string[];
  readonly hooks: readonly Hooks[];
}

interface WaitingGroup extends Group {
  readonly body: Body;
  readonly parameters: readonly unknown[];
}

const outermost = (): Group => ({ names: [], hooks: [{ before: [], after: [] }] });

let tests: CollectedTest[] = [];
let group = outermost();
let waiting: WaitingGroup[] = [];

/**
 * Loads a test file through `load` and returns its tests: the top-level ones, then those of its groups in
 * order.
 */
export async function collectTests(load: () => Promise<unknown>): Promise<readonly CollectedTest[]> {
  tests = [];
  waiting = [];
  group = outermost();
  await load();
  // Process groups one at a time, because a group may be asynchronous and registers into the current one.
  for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
    group = { names: next.names, hooks: next.hooks };
    await next.body(...(next.parameters as never[]));
  }
  return tests;
}

function bodyOf(rest: readonly unknown[]): Body {
  const body = rest.find((one) => typeof one === 'function');
  if (body === undefined) throw new TypeError('a test without a body');
  return body as Body;
}

function noteTest(name: string, body: Body, parameters: readonly unknown[]): void {
  const { names, hooks } = group;
  const run = async (): Promise<void> => {
    try {
      for (const one of hooks.flatMap(({ before }) => before)) await one();
      await body(...(parameters as never[]));
    } finally {
      for (const one of hooks.flatMap(({ after }) => after)) await one();
    }
  };
  tests.push({ name: [...names, name].join(' > '), run });
}

function noteGroup(name: string, body: Body, parameters: readonly unknown[]): void {
  const { names, hooks } = group;
  const own: Hooks = { before: [], after: [] };
  waiting.push({ names: [...names, name], hooks: [...hooks, own], body, parameters });
}

/** Fills in `$name` from an object, or else printf placeholders. */
function nameOf(name: string, row: readonly unknown[]): string {
  const [first] = row;
  const fields = typeof first === 'object' && first !== null ? (first as Record<string, unknown>) : {};
  const named = name.replaceAll(/\$(\w+)/g, (_, field: string) => String(fields[field]));
  const placeholders = named.match(/%[sdifjo]/g)?.length ?? 0;
  return format(named, ...row.slice(0, placeholders));
}

function forEach(note: typeof noteTest) {
  return (rows: readonly unknown[]) =>
    (name: string, ...rest: readonly unknown[]): void => {
      for (const row of rows) {
        const parameters: readonly unknown[] = Array.isArray(row) ? row : [row];
        note(nameOf(name, parameters), bodyOf(rest), parameters);
      }
    };
}

export const it = Object.assign(
  (name: string, ...rest: readonly unknown[]): void => noteTest(name, bodyOf(rest), []),
  { each: forEach(noteTest) },
);
export const describe = Object.assign(
  (name: string, ...rest: readonly unknown[]): void => noteGroup(name, bodyOf(rest), []),
  { each: forEach(noteGroup) },
);
export const beforeEach = (body: Body): void => void group.hooks.at(-1)?.before.push(body);
export const afterEach = (body: Body): void => void group.hooks.at(-1)?.after.push(body);
export { it as test };
// Every test runs alone, so `beforeAll` and `afterAll` hooks run for each.
export { beforeEach as beforeAll, afterEach as afterAll };
