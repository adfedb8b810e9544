import type { CID } from '#crypto';
import { objectShape, type Fields, type Given, type Shape, type ValueOf, type ValuesOf } from '../shape.ts';
import type { Get } from './entry.ts';
import type { Id } from './field.ts';
import type { Role } from './person.ts';

export interface Sent<Body = unknown> {
  readonly sender: Id;
  readonly body: Body;
}

/**
 * Returns the person whose erasure also deletes the sealed blocks that a transaction links. `get` reads the state at
 * the transaction's block or later.
 */
type About<Body> = (transaction: Sent<Body>, get: Get) => Id;

interface Terms {
  /** The roles that may send this kind. Its rule checks any further conditions. */
  readonly by: readonly Role[];
  /** Uses the mempool's priority lane, which goes first in a block. This is for revocations and emergencies. */
  readonly priority?: true;
  /**
   * From `RULES.objections` on, suspended people may also send this kind. Its rule checks which of them may.
   */
  readonly objection?: true;
  /** A suspended patient may also send this kind if nobody can reinstate her; see `isStranded`. */
  readonly whileStranded?: true;
  /** The rules version that introduced this kind. The default is 1. */
  readonly since?: number;
  /** Roles that a later version added to `by`. */
  readonly alsoBy?: { readonly roles: readonly Role[]; readonly since: number };
  /**
   * For a kind that clients of release 0.3.0 cannot decode: the nearest kind that they know. Its audit lines and events carry
   * that kind, and it comes last in a block, because those clients decode every transaction before their own.
   */
  readonly shownAs?: string;
}

/** The static description of a transaction kind. */
export interface Kind<Body> extends Terms {
  /** Checks that a body has exactly the declared fields, within their bounds. */
  readonly body: Shape<Body>;
  /** If set, every node stores the blocks that the body links. */
  readonly about?: About<Body> | null;
}

export type BodyOf<K extends { readonly body: Shape<unknown> }> = ValueOf<K['body']>;

type LinksIn<T> = T extends CID
  ? T
  : T extends Uint8Array
    ? never
    : T extends readonly (infer Item)[]
      ? LinksIn<Item>
      : T extends object
        ? LinksIn<T[keyof T]>
        : never;

/**
 * Makes `about` required for a kind whose body has a link. Without it, the linked block would be neither copied nor
 * erased.
 */
type Linking<Body> = [LinksIn<Body>] extends [never]
  ? { readonly about?: unknown }
  : { readonly about: About<Body> | null };

/** Declares a kind. A body has all fields of `body`, and optionally one field of `orWith`. */
export function kind<F extends Fields, More extends Fields = Record<never, never>>(
  declared: Terms & { readonly body: F; readonly orWith?: More } & NoInfer<
      Linking<Given<ValuesOf<F> & Partial<ValuesOf<More>>>>
    >,
): Kind<Given<ValuesOf<F> & Partial<ValuesOf<More>>>> {
  const { body, orWith = {}, ...terms }: Terms & { body: Fields; orWith?: Fields } = declared;
  const plain = objectShape(body);
  const longer = Object.entries(orWith).map(([name, more]) => ({
    name,
    shape: objectShape({ ...body, [name]: more }),
  }));
  const shapeOf = (value: unknown): Shape<unknown> =>
    longer.find(({ name }) => Object.hasOwn(value ?? {}, name))?.shape ?? plain;
  return { ...terms, body: (value, field) => shapeOf(value)(value, field) as never };
}

export const itsPatient: About<{ readonly patient: Id }> = ({ body }) => body.patient;
