import { ClientError, type PhrClient } from '#client/sdk';
import { mapPerTerm } from '../cache/per-client.ts';

/** Compartments that one grant holds, each a category in a month. */
const COMPARTMENTS_MAX = 64;

export interface SharePart {
  categories: readonly string[];
  months: readonly string[];
  /** Some of it in other months as well. */
  further?: readonly SharePart[];
}

type Granted = Awaited<ReturnType<PhrClient['sharing']['grant']>>;

const sizeOf = ({ categories, months, further = [] }: SharePart): number =>
  further.reduce((sum, one) => sum + sizeOf(one), categories.length * months.length);

/** A share as grants that hold it. */
export function splitShare({ further = [], ...share }: SharePart): SharePart[] {
  const parts = chunksOf(share);
  for (const one of further.flatMap(chunksOf)) {
    const roomy = parts.findIndex((part) => sizeOf(part) + sizeOf(one) <= COMPARTMENTS_MAX);
    const part = parts[roomy];
    if (part === undefined) parts.push(one);
    else parts[roomy] = { ...part, further: [...(part.further ?? []), one] };
  }
  return parts;
}

function chunksOf({ categories, months }: SharePart): SharePart[] {
  if (months.length > COMPARTMENTS_MAX)
    return chunks(months, COMPARTMENTS_MAX).flatMap((some) => chunksOf({ categories, months: some }));
  const perGrant = Math.max(1, Math.floor(COMPARTMENTS_MAX / Math.max(1, months.length)));
  return chunks(categories, perGrant).map((some) => ({ categories: some, months }));
}

/** Of as equal a length as can be, in their order. */
function chunks<T>(all: readonly T[], sizeMax: number): T[][] {
  const count = Math.ceil(all.length / sizeMax);
  return Array.from({ length: count }, (_, i) =>
    all.slice(Math.round((i * all.length) / count), Math.round(((i + 1) * all.length) / count)),
  );
}

/** Parts of a share that stand while others are missing: who presses again does not give them twice. */
const standing = mapPerTerm<Granted>();

/**
 * Grants one part after the other; those behind the first get to know which one that was.
 * @param name the same for the same share
 * @param grant makes one grant
 * @throws ClientError `no-access` when there are no keys for any part yet
 */
export async function grantParts(
  client: PhrClient,
  { name, includeNew = false, ...share }: SharePart & { name: string; includeNew?: boolean },
  grant: (part: SharePart, first: Granted | undefined) => Promise<Granted>,
): Promise<Granted[]> {
  const done = standing(client);
  const granted: Granted[] = [];
  const keys: string[] = [];
  // A grant that follows the keys has room for all of it. Under older rules it is found too large below, and split.
  const waiting = includeNew ? [share] : splitShare(share);
  for (let part = waiting.shift(); part !== undefined; part = waiting.shift()) {
    const key = JSON.stringify([name, part]);
    keys.push(key);
    try {
      const one = done.get(key) ?? (await grant(part, granted[0]));
      done.set(key, one);
      granted.push(one);
    } catch (error) {
      const halves = part === share && sizeOf(share) > COMPARTMENTS_MAX ? splitShare(share) : halvesOf(part);
      if (isTooLarge(error) && halves.length > 0) waiting.unshift(...halves);
      // Nothing was ever written there, so there are no keys yet.
      else if (!hasNoKeys(error) || (waiting.length === 0 && granted.length === 0)) throw error;
    }
  }
  for (const key of keys) done.delete(key);
  return granted;
}

/** Each time that somebody's access ended, new keys began: older months then count several times. */
const isTooLarge = (error: unknown): boolean =>
  error instanceof ClientError &&
  error.code === 'input-invalid' &&
  /^more than \d+ compartments$/.test(String(error.facts['what']));
const hasNoKeys = (error: unknown): boolean => error instanceof ClientError && error.code === 'no-access';

function halvesOf({ categories, months, further = [] }: SharePart): SharePart[] {
  if (further.length > 0) return [{ categories, months }, ...further];
  const half = <T>(all: readonly T[]): T[][] => chunks(all, Math.ceil(all.length / 2));
  if (categories.length > 1) return half(categories).map((some) => ({ categories: some, months }));
  return months.length > 1 ? half(months).map((some) => ({ categories, months: some })) : [];
}
