import type { Backend } from '../backend/backend.ts';
import { openBox, sealBox } from '../box.ts';
import { equalBytes, uint32 } from '../bytes.ts';
import type { CompartmentName, DelegateCompartment } from '../compartment.ts';
import {
  combineMasked,
  convert,
  verifyConversion,
  type Conversion,
  type ConversionContext,
} from '../conversion/conversion.ts';
import { CryptoError } from '../crypto-error.ts';
import { DOMAIN } from '../domain-tags.ts';
import { decode, encode } from '../encoding.ts';
import { checkIndices, interpolateShares } from '../grant/polynomial.ts';
import { isShareOf, lockCommitmentOf, type HeldPart } from '../grant/share-box.ts';
import { hash, type Hash } from '../hash.ts';
import type { PersonKeys } from '../keys/person.ts';
import { matchesLink, type CID } from '../link.ts';
import { nonzeroScalarFromBytes } from '../scalar.ts';
import { expectBytes, expectBytesUpTo, expectList, expectMap } from '../shape.ts';
import {
  checkSharingLists,
  EMERGENCY_BYTES,
  maskOf,
  SEALED_OVERHEAD_BYTES,
  SHARED_BYTES_MAX,
  unseal,
  type Opening,
  type PublicSharing,
} from './deposit.ts';

export const RELEASE_CAPSULES_MAX = 256;
const RELEASE_BYTES_MAX = 64 * 1024;

/** The committed request that a release answers. */
export interface ReleaseContext {
  readonly chainId: Hash;
  readonly sharingId: Hash;
  /** Id of the doctor, or of the person who is recovering an account. */
  readonly requester: Uint8Array;
  readonly accessId: Hash;
  readonly height: number;
}

/** One slot of one anchored record. */
export interface ReleaseCapsule {
  readonly E: Uint8Array;
  readonly recordId: Uint8Array;
  readonly slot: number;
}

export interface SealReleaseInit {
  readonly holder: { readonly id: Uint8Array; readonly index: number; readonly secretKey: Uint8Array };
  /** The holder's part: its share of r, for an emergency its share of b, and z. */
  readonly part: HeldPart;
  /** The encrypted secret, which r and z decrypt. */
  readonly sealed: Uint8Array;
  readonly context: ReleaseContext;
  /** X-Wing key of the requester, 1216 bytes. */
  readonly requesterSeal: Uint8Array;
  /** 0 (recovery) to 256 capsules. */
  readonly capsules: readonly ReleaseCapsule[];
}

/** A holder's release, opened and checked. */
export interface Release {
  readonly index: number;
  /**
   * The canonical bytes of the request, capsules and deposit that the release was checked against. Releases
   * can be combined only if this is equal.
   */
  readonly basis: Uint8Array;
  readonly sharing: PublicSharing;
  /** The holder's share of r: f(index). */
  readonly share: Uint8Array;
  /** The lock value z. */
  readonly lock: Uint8Array;
  readonly sealed: Uint8Array;
  /** One conversion for each capsule, in the same order. */
  readonly conversions: readonly Conversion[];
}

/**
 * The conversion context for one capsule. A release is treated as a conversion under the sharing's id and
 * rekey 0.
 */
export function releaseConversionContext(
  context: ReleaseContext,
  capsule: ReleaseCapsule,
): ConversionContext {
  const { chainId, sharingId, requester, accessId, height } = context;
  const { recordId, slot } = capsule;
  return { chainId, grantId: sharingId, rekey: 0, recordId, slot, delegate: requester, accessId, height };
}

function boxContext(context: ReleaseContext, holder: Uint8Array, index: number): Hash {
  const { chainId, sharingId, requester, accessId } = context;
  return hash(DOMAIN.sharingRelease, chainId, sharingId, requester, accessId, holder, uint32(index));
}

/**
 * Seals a holder's release once the ledger has committed the request (SCHEME 7). It contains the holder's
 * share of r, z, the block that r and z open, and partial decryptions with their proofs, at most 64 KiB in
 * all. It is sealed to the requester (X-Wing, 1216 bytes), so that no other holder or eavesdropper can read
 * it. The share of b is not released. Throws CryptoError('input-invalid' | 'scalar-invalid' | 'point-invalid'
 * | 'key-invalid').
 */
export function sealRelease(backend: Backend, init: SealReleaseInit): Uint8Array {
  const { holder, part, sealed, context, capsules } = init;
  checkIndices([holder.index]);
  const [share, scalar, ...more] = part.shares;
  if (share === undefined || more.length > 0 || part.lock.length !== 32)
    throw new CryptoError('input-invalid', 'shares');
  if (capsules.length > RELEASE_CAPSULES_MAX) throw new CryptoError('input-invalid', 'capsules');
  for (const one of part.shares) nonzeroScalarFromBytes(one);
  const conversions = capsules.map((capsule) => {
    if (scalar === undefined) throw new CryptoError('input-invalid', 'capsules');
    const { point, proof } = convert(backend, {
      share: scalar,
      E: capsule.E,
      index: holder.index,
      context: releaseConversionContext(context, capsule),
    });
    return { point, proof };
  });
  return sealBox(backend, {
    sender: holder,
    recipientSeal: init.requesterSeal,
    context: boxContext(context, holder.id, holder.index),
    plaintext: encode({ share, lock: part.lock, sealed, conversions }),
  });
}

export interface OpenReleaseInit {
  readonly requester: Pick<PersonKeys, 'seal'>;
  readonly holder: {
    readonly id: Uint8Array;
    readonly index: number;
    readonly signPublicKey: Uint8Array;
  };
  readonly context: ReleaseContext;
  /** The sharing as stored on the ledger, with the link of the sealed block. */
  readonly sharing: PublicSharing & { readonly sealed: CID };
  readonly capsules: readonly ReleaseCapsule[];
  readonly box: Uint8Array;
}

function basisOf({ context, sharing, capsules }: OpenReleaseInit): Uint8Array {
  const { chainId, sharingId, requester, accessId, height } = context;
  const { commitments, lock, sealed } = sharing;
  const asked = capsules.map(({ E, recordId, slot }) => [E, recordId, slot]);
  return encode([chainId, sharingId, requester, accessId, height, asked, commitments, lock, sealed]);
}

/**
 * Opens one holder's release (at most 65,536 bytes; SCHEME 7) and checks it against the ledger: the 32-byte
 * share of r and every conversion's proof against the commitments, and the sealed block against its link.
 * Throws CryptoError('share-invalid') if this holder's release must not be used, regardless of the others.
 */
export function openRelease(backend: Backend, init: OpenReleaseInit): Release {
  const { holder, context, sharing, capsules } = init;
  const { index } = holder;
  try {
    checkSharingLists(sharing.commitments);
    if (capsules.length > RELEASE_CAPSULES_MAX) throw new CryptoError('share-invalid');
    const opened = openBox(backend, {
      senderPublicKey: holder.signPublicKey,
      senderId: holder.id,
      recipient: init.requester.seal,
      context: boxContext(context, holder.id, index),
      box: init.box,
    });
    const keys = ['share', 'lock', 'sealed', 'conversions'] as const;
    const map = expectMap(decode(opened, RELEASE_BYTES_MAX), keys, 'release');
    const share = expectBytes(map.share, 32, 'share');
    const lock = expectBytes(map.lock, 32, 'lock');
    const sealed = expectBytesUpTo(map.sealed, SHARED_BYTES_MAX + SEALED_OVERHEAD_BYTES, 'sealed');
    const [ofOpening, ofScalar] = sharing.commitments;
    const isSound =
      equalBytes(sharing.id, context.sharingId) &&
      isShareOf(backend, ofOpening ?? [], index, share) &&
      equalBytes(lockCommitmentOf(sharing.id, lock), sharing.lock) &&
      matchesLink(sharing.sealed, sealed);
    if (!isSound) throw new CryptoError('share-invalid');
    const list = expectList(map.conversions, capsules.length, capsules.length, 'conversions');
    const conversions = capsules.map((capsule, i) => {
      const { point, proof } = expectMap(list[i], ['point', 'proof'], 'conversion');
      const conversion = {
        index,
        point: expectBytes(point, 32, 'point'),
        proof: expectBytes(proof, 64, 'proof'),
      };
      const claim = { rekey: { commitments: ofScalar ?? [] }, E: capsule.E, conversion };
      const request = releaseConversionContext(context, capsule);
      if (!verifyConversion(backend, { ...claim, context: request })) throw new CryptoError('share-invalid');
      return conversion;
    });
    return {
      index,
      basis: basisOf(init),
      sharing: { id: sharing.id, commitments: sharing.commitments, lock: sharing.lock },
      share,
      lock,
      sealed,
      conversions,
    };
  } catch {
    throw new CryptoError('share-invalid');
  }
}

/**
 * Recovers r and z from exactly t releases with the same basis, and returns the first release. Throws
 * CryptoError('share-invalid').
 */
function openingOf(releases: readonly Release[]): { first: Release; opening: Opening } {
  const [first] = releases;
  if (first === undefined || releases.length !== first.sharing.commitments[0]?.length) {
    throw new CryptoError('share-invalid', 'exactly t releases');
  }
  // Each proof covers only its own release. Elements from other requests, or in another order, would combine
  // to a wrong Y.
  if (releases.some(({ basis }) => !equalBytes(basis, first.basis)))
    throw new CryptoError('share-invalid', 'releases of one request');
  return { first, opening: { r: interpolateShares(releases), z: first.lock } };
}

/**
 * Recovers the 1 to 1024 bytes of a recovery deposit from exactly t releases of one request (SCHEME 7).
 * Throws CryptoError('share-invalid').
 */
export function joinReleases(releases: readonly Release[]): Uint8Array {
  const { first, opening } = openingOf(releases);
  if (first.sharing.commitments.length !== 1) throw new CryptoError('share-invalid', 'not a recovery');
  return unseal(first.sharing.id, opening, first.sealed);
}

/**
 * Combines releases into an emergency doctor's keys (SCHEME 7): the compartment without its scalar, and a
 * 32-byte Y = a*E for every capsule. The caller must still check that the record opens (`canOpen`). Throws
 * CryptoError('share-invalid' | 'conversion-invalid').
 */
export function combineReleases(
  backend: Backend,
  releases: readonly Release[],
  name: CompartmentName,
): { readonly compartment: DelegateCompartment; readonly elements: readonly Uint8Array[] } {
  const { first, opening } = openingOf(releases);
  const B = first.sharing.commitments[1]?.[0];
  const bytes = unseal(first.sharing.id, opening, first.sealed);
  if (B === undefined || bytes.length !== EMERGENCY_BYTES)
    throw new CryptoError('share-invalid', 'not emergency access');
  const mask = maskOf(first.sharing.id, opening);
  const elements = first.conversions.map((_, at) => {
    const conversions = releases.flatMap((release) => release.conversions.slice(at, at + 1));
    return combineMasked(backend, conversions, releases.length, mask);
  });
  const A = backend.group.multiply(mask, B);
  return { compartment: { name, A, kappa: bytes.slice(0, 32), ix: bytes.slice(32) }, elements };
}
