/** Collects and verifies the institutions' shares of an emergency or recovery deposit. */
import {
  CryptoError,
  equalBytes,
  openRelease,
  toHex,
  type Release,
  type ReleaseCapsule,
  type ReleaseContext,
} from '#crypto';
import type { EmergencySharing } from '#consensus/ledger';
import type { Connection } from '../../network/connection.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { authenticateHolderAnswer, type HolderInstitution } from './verify-conversion.ts';
import {
  answersRequest,
  decodeReleaseAnswer,
  verifyReleaseAnswer,
  type ReleaseRequest,
  type UnverifiedRelease,
} from '#node/api';
import { assertThresholdMet, collectShares, type CollectedShares } from './collect-shares.ts';

/** A node that signed an invalid release: its box holds a false share or nothing usable. */
export interface FalseRelease {
  readonly node: Uint8Array;
  /** The answer as the node signed it. Only the requester can decrypt it and see the fault. */
  readonly answer: Uint8Array;
}

export type CollectedReleases = CollectedShares<
  { readonly release: Release; readonly answer: UnverifiedRelease },
  FalseRelease
>;

export interface ReleaseInit {
  readonly request: ReleaseRequest;
  readonly sharing: EmergencySharing;
  /** The institutions that hold its shares, with the keys that sign their answers. */
  readonly holders: readonly HolderInstitution[];
  /** The height at which the ledger authorised the release. */
  readonly height: number;
  readonly accessId: Uint8Array;
  /** The capsules for the request's items, in order. */
  readonly capsules: readonly ReleaseCapsule[];
}

/**
 * Collects the institutions' releases. Each share is checked against the commitments on the ledger, and each
 * partial decryption against its proof.
 *
 * @throws ClientError `not-enough-conversions`, also if the deposit was re-shared meanwhile; read it again in
 * that case
 */
export async function collectVerifiedReleases(
  connection: Connection,
  init: ReleaseInit,
  options: CallOptions,
): Promise<CollectedReleases> {
  const { ground, id, items } = init.request;
  const query = {
    path: '/releases',
    json: {
      ground,
      id: toHex(id),
      items: items.map(({ record, slot }) => ({ record: toHex(record), slot })),
    },
    shared: init.sharing,
    judge: (bytes: Uint8Array) => {
      const answer = authenticateRelease(connection, init, bytes);
      if (answer === undefined) return undefined;
      const { node, index } = answer;
      const release = openAndVerifyRelease(connection, init, answer);
      return release === undefined
        ? { node, lie: { node, answer: bytes } }
        : { node, index, honest: { release, answer } };
    },
  } as const;
  const releases = await collectShares(connection, query, options);
  assertThresholdMet(init.sharing, releases);
  return releases;
}

function authenticateRelease(
  { backend }: Connection,
  { request, holders, height, sharing }: ReleaseInit,
  bytes: Uint8Array,
): ReturnType<typeof decodeReleaseAnswer> | undefined {
  return authenticateHolderAnswer(holders, {
    read: () => decodeReleaseAnswer(bytes),
    isFor: (answer) =>
      answersRequest(answer, request) &&
      answer.height === height &&
      answer.sharesHeight === sharing.sharesHeight,
    isSigned: (answer, key) => verifyReleaseAnswer(backend, answer, key),
  });
}

function openAndVerifyRelease(
  { backend, chainId, keys }: Connection,
  { sharing, holders, accessId, height, capsules }: ReleaseInit,
  answer: ReturnType<typeof decodeReleaseAnswer>,
): Release | undefined {
  const { node, index, box } = answer;
  const signPublicKey = holders.find(({ id }) => equalBytes(id, node))?.validatorKey;
  if (signPublicKey === undefined) return undefined;
  const context: ReleaseContext = { chainId, sharingId: sharing.id, requester: keys.id, accessId, height };
  try {
    return openRelease(backend, {
      requester: keys,
      holder: { id: node, index, signPublicKey },
      context,
      sharing,
      capsules,
      box,
    });
  } catch (error) {
    if (error instanceof CryptoError) return undefined;
    throw error;
  }
}
