/** The short hashes that voters compare by telephone with the institution that a proposal is about. */
import { encode, personIdOf, sha256, toBase64Url, toHex, utf8 } from '#crypto';
import type { Institution, MembershipUpdateBody } from '#consensus/ledger';

const short = (hash: Uint8Array): string => toHex(hash).slice(0, 16);

/**
 * The hash of an institution's entry file, which `phr init` prints. It depends on the order of the fields.
 */
export function institutionFingerprint(institution: Omit<Institution, 'id'>, devnet: boolean): string {
  const { name, peerId, addresses } = institution;
  const [validatorKey, sealKey] = [toBase64Url(institution.validatorKey), toBase64Url(institution.sealKey)];
  const administrators = institution.administrators.map((keys) => ({
    sign: toBase64Url(keys.sign),
    seal: toBase64Url(keys.seal),
    delegate: toBase64Url(keys.delegate),
    possession: toBase64Url(keys.possession),
  }));
  const entry = {
    format: 'phr-mesh/institution/1',
    devnet,
    name,
    validatorKey,
    sealKey,
    peerId,
    addresses,
    administrators,
  };
  return short(sha256(utf8(JSON.stringify(entry))));
}

/**
 * The fingerprint of a member update. For new administrators it consists of the start of each administrator's
 * id, which they can see on their own devices.
 */
export function updateFingerprint({ institution, change }: MembershipUpdateBody): string {
  return change.kind === 'administrators'
    ? change.appoint.map((keys) => short(personIdOf(keys))).join('-')
    : short(sha256(encode([institution, change])));
}

/** Compares a fingerprint with what somebody typed, ignoring case and separators. */
export const matchesFingerprint = (fingerprint: string, typed: string): boolean =>
  digitsOf(fingerprint) === digitsOf(typed);

const digitsOf = (text: string): string => text.replaceAll(/[\s:-]/g, '').toLowerCase();
