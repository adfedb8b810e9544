import { ZxcvbnFactory } from '@zxcvbn-ts/core';
import { adjacencyGraphs, dictionary } from '@zxcvbn-ts/language-common';

/**
 * The minimum number of guesses, as a power of ten, for an attacker who tries the likeliest first: zxcvbn's
 * "very unguessable". Each guess also costs two passes of Argon2id with 19 MiB.
 */
const GUESSES_LOG10_MIN = 10;

/** Limits the length checked, because the estimate takes quadratic time. */
const LOOKED_AT_LENGTH_MAX = 128;

const zxcvbn = new ZxcvbnFactory({ dictionary, graphs: adjacencyGraphs, maxLength: LOOKED_AT_LENGTH_MAX });

/**
 * Whether a passphrase is easy to guess. It checks the 49,233 most common leaked passwords, whole or in part,
 * with substitutions or reversed, and keyboard runs, repetitions, years and dates. The list is bundled so
 * that no service is contacted; load this module only where a passphrase is chosen.
 *
 * @param context words related to the institution or the person, which are assumed to be guessed first
 */
export function isKnownPassphrase(passphrase: string, context: readonly string[] = []): boolean {
  const words = context
    .flatMap((name) => [name, ...name.split(/[^\p{L}\p{N}]+/u)])
    .filter(({ length }) => length > 2);
  const { guessesLog10 } = zxcvbn.check(passphrase.normalize('NFKC'), words);
  return guessesLog10 < GUESSES_LOG10_MIN;
}
