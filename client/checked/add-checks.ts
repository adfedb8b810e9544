/**
 * Wraps an object's methods in the checks of a table of signatures. A method is asynchronous unless its row is
 * `immediate` or `streamed`. tests/unit/sdk/arguments.slow.test.ts compares the tables with the declared types.
 */
import { checked, type Checks } from './checks.ts';

type Method = (...args: unknown[]) => unknown;
type Signature = Checks | ((method: Method) => Method);
export type Signatures<Part> = { readonly [Name in keyof Part]?: Signature };
/** Adds checks to the methods of a result. */
type Wrap = (result: never) => unknown;

const same = (result: unknown): unknown => result;

export const promised =
  (parameters: Checks, wrap: Wrap = same) =>
  (method: Method): Method =>
  async (...args) =>
    wrap((await method(...checked(args, parameters))) as never);

export const immediate =
  (parameters: Checks, wrap: Wrap = same) =>
  (method: Method): Method =>
  (...args) =>
    wrap(method(...checked(args, parameters)) as never);

export const streamed = (parameters: Checks) => (method: Method) =>
  async function* (...args: unknown[]): AsyncGenerator {
    return yield* method(...checked(args, parameters)) as AsyncGenerator;
  };

/** Replaces an object's methods with checked ones. Inherited methods stay out of `Object.keys`. */
export function addChecks<Part extends object>(part: Part, signatures: Signatures<Part>): Part {
  for (const [name, signature] of Object.entries<Signature | undefined>(signatures)) {
    const method = (Reflect.get(part, name) as Method).bind(part);
    const value = (typeof signature === 'function' ? signature : promised(signature ?? {}))(method);
    Object.defineProperty(part, name, { value, writable: true, configurable: true });
  }
  return part;
}
