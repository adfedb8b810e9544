/**
 * A key generation: one random secret, from which the seed of every category is derived (SCHEME 11). The
 * ledger keeps a commitment to each secret, so nobody can substitute another. Never reuse a secret when
 * retrying `keyring.start`.
 */
import { equalBytes, uint32, utf8, xorBytes } from '../bytes.ts';
import { CryptoError } from '../crypto-error.ts';
import { DOMAIN } from '../domain-tags.ts';
import { hash, prf } from '../hash.ts';

export type Scope = 'full' | 'summary';
/** 32 bytes for each scope. */
export type ScopedBytes = Readonly<Record<Scope, Uint8Array>>;

/** A generation's public data, as stored on the ledger. Ids are 32 bytes. */
export interface Generation {
  readonly chainId: Uint8Array;
  readonly patient: Uint8Array;
  readonly serial: number;
  readonly starter: Uint8Array;
  readonly commitments: ScopedBytes;
}

/** A secret of 32 bytes, and its scope if that is not `full`. */
export interface GenerationSecret {
  readonly secret: Uint8Array;
  readonly scope?: Scope;
}

export interface OpenGeneration extends Generation, GenerationSecret {}

/** The secrets of the earlier generation `serial`, masked with those of a later one. */
export interface BackLink extends ScopedBytes {
  readonly serial: number;
}

type GenerationName = Pick<Generation, 'chainId' | 'patient' | 'serial'>;

const SUMMARY_CATEGORIES = new Set(['demographics', 'allergy', 'medication', 'condition', 'emergency']);

/** The narrowest scope that includes a category. */
export const scopeOfCategory = (category: string): Scope =>
  SUMMARY_CATEGORIES.has(category) ? 'summary' : 'full';

/** The secret of one scope, 32 bytes. Throws CryptoError('input-invalid') for a wider scope than the one held. */
export function secretOfScope({ secret, scope: held = 'full' }: GenerationSecret, scope: Scope): Uint8Array {
  if (held === scope) return secret;
  if (scope === 'full') throw new CryptoError('input-invalid', 'scope');
  return prf(DOMAIN.generationScope, secret, utf8(scope));
}

/** The seed of a category (SCHEME 3), 32 bytes. Throws as `secretOfScope`. */
export const categorySeed = (held: GenerationSecret, category: string): Uint8Array =>
  prf(DOMAIN.generationSeed, secretOfScope(held, scopeOfCategory(category)), utf8(category));

const forEachScope = (make: (scope: Scope) => Uint8Array): ScopedBytes => ({
  full: make('full'),
  summary: make('summary'),
});

const commitment = (
  { chainId, patient, serial }: GenerationName,
  scope: Scope,
  secret: Uint8Array,
): Uint8Array => hash(DOMAIN.generation, chainId, patient, uint32(serial), utf8(scope), secret);

/** The commitments that `keyring.start` puts on the ledger. */
export const commitGeneration = (name: GenerationName, secret: Uint8Array): ScopedBytes =>
  forEachScope((scope) => commitment(name, scope, secretOfScope({ secret }, scope)));

/** Whether `secret` is the one that the ledger commits to for this scope. */
export const fitsCommitment = (generation: Generation, scope: Scope, secret: Uint8Array): boolean =>
  equalBytes(commitment(generation, scope, secret), generation.commitments[scope]);

const backMask = (later: OpenGeneration, scope: Scope, serial: number): Uint8Array =>
  prf(DOMAIN.generationBack, secretOfScope(later, scope), later.commitments[scope], uint32(serial));

/** Creates a back link, which lets anybody who has a scope of `later` compute the same scope of `earlier`. */
export const sealBackLink = (later: OpenGeneration, earlier: OpenGeneration): BackLink => ({
  serial: earlier.serial,
  ...forEachScope((scope) => xorBytes(secretOfScope(earlier, scope), backMask(later, scope, earlier.serial))),
});

/** The earlier secret that a link claims for a scope. The caller must check it against its commitment. */
export const openBackLink = (later: OpenGeneration, link: BackLink, scope: Scope): Uint8Array =>
  xorBytes(link[scope], backMask(later, scope, link.serial));
