import { reasonOf } from '../world.ts';

/**
 * A violation of behaviour that the manual promises. The shrinker compares failures by `kind`, so `kind` must
 * not name a person or entry.
 */
export class Failure extends Error {
  readonly kind: string;

  constructor(kind: string, detail = '', options?: ErrorOptions) {
    super(detail ? `${kind}: ${detail}` : kind, options);
    this.kind = kind;
  }
}

export function must(holds: unknown, kind: string, detail = ''): asserts holds {
  if (!holds) throw new Failure(kind, detail);
}

/** Returns the result of a call that must not fail. */
export const mustWork = <T>(call: Promise<T>, kind: string): Promise<T> =>
  call.catch((error: unknown) => {
    throw error instanceof Failure
      ? error
      : new Failure(`${kind} (${reasonOf(error)})`, '', { cause: error });
  });
