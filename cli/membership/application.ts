import { z } from 'zod';
import { DAY_MS } from '#base';
import { fromBase64Url, toBase64Url, toHex, type Backend, type NodeKeys } from '#crypto';
import {
  applicantId,
  chainIdOf,
  signAdmission,
  verifyAdmission,
  type Applicant,
  type Genesis,
} from '#consensus/ledger';
import { isDevnetGenesis } from './genesis-file.ts';
import {
  EntryError,
  institutionEntrySchema,
  institutionFromEntry,
  type InstitutionEntry,
} from './institution-entry.ts';

/**
 * An institution's application to join a running network: its public entry, signed with its validator key for
 * that network only. It is not secret.
 */
export const APPLICATION_FORMAT = 'phr-mesh/application/1';

export const applicationSchema = z.strictObject({
  format: z.literal(APPLICATION_FORMAT),
  /** Hex of the network's chain id. */
  chain: z.string().regex(/^[0-9a-f]{64}$/),
  entry: institutionEntrySchema,
  /** The block time at which the application expires, in Unix milliseconds. */
  expiresAtMs: z.int().min(0),
  signature: z.base64url().length(86),
});
export type MemberApplication = z.infer<typeof applicationSchema>;

const ADMINISTRATORS_MIN = 2;
/** How long an application stays valid while the members decide. */
const APPLICATION_LIFETIME_MS = 45 * DAY_MS;

/** @throws EntryError `entry-keys-invalid`, `entries-conflict` for fewer than two administrators */
function applicantFrom(backend: Backend, entry: InstitutionEntry, expiresAtMs: number): Applicant {
  const { id: _, ...shown } = institutionFromEntry(backend, entry);
  const applicant = { ...shown, expiresAtMs };
  if (applicant.administrators.length < ADMINISTRATORS_MIN)
    throw new EntryError(
      'entries-conflict',
      `${entry.name} names ${applicant.administrators.length} administrators, and needs ${ADMINISTRATORS_MIN}`,
    );
  return applicant;
}

/** Creates an institution's signed application to the network with this genesis. @throws EntryError */
export function createMemberApplication(
  backend: Backend,
  init: { genesis: Genesis; entry: InstitutionEntry; keys: NodeKeys; nowMs: number },
): MemberApplication {
  const { genesis, entry, keys } = init;
  if (entry.devnet !== isDevnetGenesis(genesis))
    throw new EntryError(
      'entries-conflict',
      `only one of ${entry.name} and the genesis is for a development network`,
    );
  const expiresAtMs = init.nowMs + APPLICATION_LIFETIME_MS;
  const applicant = applicantFrom(backend, entry, expiresAtMs);
  if (toHex(applicantId(applicant)) !== toHex(keys.id))
    throw new EntryError('entries-conflict', `the entry of ${entry.name} has a different node key`);
  const signature = signAdmission(backend, chainIdOf(genesis), applicant, keys.validator.secretKey);
  return {
    format: APPLICATION_FORMAT,
    chain: toHex(chainIdOf(genesis)),
    entry,
    expiresAtMs,
    signature: toBase64Url(signature),
  };
}

/**
 * Converts an application to the admission that a member proposes.
 * @throws EntryError if it is for another network or was altered
 */
export function admissionFromApplication(
  backend: Backend,
  genesis: Genesis,
  application: MemberApplication,
): Applicant & { signature: Uint8Array } {
  const { chain, entry, expiresAtMs } = application;
  if (chain !== toHex(chainIdOf(genesis)))
    throw new EntryError('entries-conflict', `${entry.name} is an application for another network`);
  const applicant = applicantFrom(backend, entry, expiresAtMs);
  const signature = fromBase64Url(application.signature);
  if (!verifyAdmission(backend, chainIdOf(genesis), applicant, signature))
    throw new EntryError(
      'entry-keys-invalid',
      `the application of ${entry.name} is not signed by its node key`,
    );
  return { ...applicant, signature };
}
