/**
 * A care team's numbered keys (SCHEME 12). Each is derived from a secret of 32 bytes, which also opens the
 * earlier keys.
 */
import type { Backend } from '../backend/backend.ts';
import { equalBytes, uint32, xorBytes } from '../bytes.ts';
import { DOMAIN } from '../domain-tags.ts';
import type { KeyBoxReader } from '../generation/key-box.ts';
import { lock, openWithAnyKey, SALT_BYTES } from '../generation/lock.ts';
import { hash, kdf, prf } from '../hash.ts';
import { deriveSealKeys, type SealKeyPair } from './person.ts';

export interface TeamKeyName {
  readonly team: Uint8Array;
  readonly number: number;
}

/** A team key as stored on the ledger, with its X-Wing public key. */
export interface TeamPublicKey extends TeamKeyName {
  readonly seal: Uint8Array;
}

/** Derives a team's 32-byte id from a 16-byte nonce. */
export const teamIdOf = (chainId: Uint8Array, home: Uint8Array, nonce: Uint8Array): Uint8Array =>
  hash(DOMAIN.team, chainId, home, nonce);

export const deriveTeamKeys = ({ team, number }: TeamKeyName, secret: Uint8Array): SealKeyPair =>
  deriveSealKeys(kdf(DOMAIN.teamKey, secret, [team, uint32(number)], 32));

/** Turns the previous key's secret into this key's back link, and the link back into that secret. */
export const toggleTeamBackLink = (
  { team, number }: TeamKeyName,
  secret: Uint8Array,
  value: Uint8Array,
): Uint8Array => xorBytes(value, prf(DOMAIN.teamBack, secret, team, uint32(number)));

export const isTeamSecret = (key: TeamPublicKey, secret: Uint8Array): boolean =>
  equalBytes(deriveTeamKeys(key, secret).publicKey, key.seal);

const labelOf = (key: TeamPublicKey, { id, seal }: KeyBoxReader): Uint8Array =>
  hash(DOMAIN.teamLabel, key.team, uint32(key.number), key.seal, id, seal);

/** Seals a team key's secret to a member, in 1,208 bytes. */
export const sealTeamSecret = (
  backend: Backend,
  key: TeamPublicKey,
  secret: Uint8Array,
  member: KeyBoxReader,
): Uint8Array =>
  lock({
    owner: key.team,
    secret,
    label: labelOf(key, member),
    seal: member.seal,
    salt: backend.random(SALT_BYTES),
  });

/** Returns the secret if the box opens and the secret belongs to this key. Never throws. */
export const openTeamSecret = (
  key: TeamPublicKey,
  { id, seal }: { readonly id: Uint8Array; readonly seal: SealKeyPair },
  box: Uint8Array,
): Promise<Uint8Array | undefined> =>
  openWithAnyKey(
    seal,
    box,
    (publicKey) => labelOf(key, { id, seal: publicKey }),
    (secret) => isTeamSecret(key, secret),
  );
