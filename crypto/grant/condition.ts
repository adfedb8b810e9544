/**
 * The condition of a running grant, encrypted for the holders of the patient's seeds (SCHEME 5). They need it
 * to extend the grant to a later generation. It is padded, so its length reveals nothing about its content.
 */
import type { Backend } from '../backend/backend.ts';
import { CryptoError } from '../crypto-error.ts';
import { DOMAIN } from '../domain-tags.ts';
import { decode, encode } from '../encoding.ts';
import { openPadded, sealPadded, type PaddedBoxKey } from '../padded-box.ts';
import { expectList, expectMap, expectText } from '../shape.ts';

const PADDED_BYTES = 16 * 1024;
/** The smaller padded size, which fits a grant that is not running and so has at most 64 compartments. */
const SHORT_PADDED_BYTES = 4 * 1024;
const OVERHEAD_BYTES = 80;
const BOX_BYTES = PADDED_BYTES + OVERHEAD_BYTES;

/** Each selection shares all of its categories in all of its periods. */
export type GrantCondition = readonly {
  readonly categories: readonly string[];
  readonly months: readonly string[];
}[];

/** A generation seed (32 bytes), and the id of the grant to which the condition is bound. */
export interface ConditionKey {
  readonly seed: Uint8Array;
  readonly grantId: Uint8Array;
}

const keyOf = ({ seed, grantId }: ConditionKey): PaddedBoxKey => ({
  tag: DOMAIN.grantCondition,
  secret: seed,
  context: [grantId],
});

/**
 * Seals a condition into 16,464 bytes: XChaCha20-Poly1305 with a key commitment (SCHEME 5). With `isShort` the box has
 * 4,176 bytes if the condition fits.
 * @throws CryptoError `too-large` above about 2,000 months
 */
export function sealCondition(
  backend: Backend,
  conditionKey: ConditionKey,
  condition: GrantCondition,
  { isShort = false } = {},
): Uint8Array {
  const content = encode(
    condition.map(({ categories, months }) => ({ categories: [...categories], months: [...months] })),
  );
  const size = isShort && content.length + 4 <= SHORT_PADDED_BYTES ? SHORT_PADDED_BYTES : PADDED_BYTES;
  const box = sealPadded(backend, keyOf(conditionKey), content, size);
  if (box.length > BOX_BYTES) throw new CryptoError('too-large', 'grant condition');
  return box;
}

/**
 * Opens a box from `sealCondition` (SCHEME 5). Returns undefined if the seed or grant is wrong, or the box is
 * damaged. Never throws.
 */
export function openCondition(conditionKey: ConditionKey, box: Uint8Array): GrantCondition | undefined {
  const isSized = [PADDED_BYTES, SHORT_PADDED_BYTES].includes(box.length - OVERHEAD_BYTES);
  const bytes = isSized ? openPadded(keyOf(conditionKey), box) : undefined;
  if (bytes === undefined) return undefined;
  try {
    const content = decode(bytes, PADDED_BYTES);
    return expectList(content, 1, PADDED_BYTES, 'condition').map((value) => {
      const { categories, months } = expectMap(value, ['categories', 'months'], 'selection');
      return { categories: textsOf(categories, 64), months: textsOf(months, 16) };
    });
  } catch {
    return undefined;
  }
}

const textsOf = (value: unknown, lengthMax: number): string[] =>
  expectList(value, 0, PADDED_BYTES, 'selection').map((text) => expectText(text, lengthMax, 'selection'));
