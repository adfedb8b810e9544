import type { CID } from '#crypto';
import { objectShape, type Fields, type Given, type Shape, type ValueOf, type ValuesOf } from '../shape.ts';
import type { Get } from './entry.ts';
import type { Id } from './field.ts';
import type { Role } from './person.ts';

export interface Sent<Body = unknown> {
  readonly sender: Id;
  readonly body: Body;
}

/** Whose erasure takes along the sealed blocks that a transaction links. `get` is of its block or any later one. */
type About<Body> = (transaction: Sent<Body>, get: Get) => Id;

interface Terms {
  /** Who may send it at all; its rule says on which conditions. */
  readonly by: readonly Role[];
  /** For what takes rights away, and for emergencies: the mempool's own lane, placed first in a block. */
  readonly priority?: true;
  /** Taken from a suspended sender too, from `RULES.objections` on; its rule says from whom. */
  readonly objection?: true;
  /** The version of the rules from which on it is taken, when that is not the first. */
  readonly since?: number;
  /** Roles that a later version added to `by`. */
  readonly alsoBy?: { readonly roles: readonly Role[]; readonly since: number };
  /**
   * For a kind that clients of release 0.3.0 cannot decode: the nearest kind that they know. Its audit lines and events carry
   * that kind, and it comes last in a block, because those clients decode every transaction before their own.
   */
  readonly shownAs?: string;
}

/** All that is known of a kind of transaction without running it. */
export interface Kind<Body> extends Terms {
  /** Exactly these fields, within these bounds. */
  readonly body: Shape<Body>;
  /** With it, every node holds what the body links. */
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

/** A kind with a link does not compile before it says whom that is about: its block would be neither copied nor erased. */
type Linking<Body> = [LinksIn<Body>] extends [never]
  ? { readonly about?: unknown }
  : { readonly about: About<Body> | null };

/** Declares a kind. A body has all fields of `body`, and at most one of `orWith` besides. */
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
