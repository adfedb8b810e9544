/**
 * Compares who should hold a patient's newest keys with who does. Everything here is a pure function of proven state, for
 * `followState`, so all clients come to the same answer. `reconciler.ts` acts on it.
 */
import { equalBytes } from '#crypto';
import {
  isBoxFor,
  isSameId,
  lockedRecipients,
  periodsOfCarer,
  readCare,
  readGenerations,
  readKeyring,
  readKeyringEntries,
  readLockedBoxes,
  standing,
  trustedSince,
  unlockRights,
  type Get,
  type Moment,
} from '#consensus/ledger';
import type { VaultKeyring } from '../../network/vault/vault.ts';
import { teamKeyRepairers } from '../team-keys/team-roster.ts';
import type { ExpectedBox } from './box-verifier.ts';
import { findExposures } from './exposures.ts';
import type { HeldGeneration } from './generation-chain.ts';
import { boxLinks } from './generation-loader.ts';
import type { GenerationLog } from './generation-log.ts';
import type { KeyringStatus } from './key-store.ts';
import { namedRecipients, servedDevice } from './recipients.ts';

/**
 * A difference between who should hold keys and who does:
 * - `exposed`: somebody holds the newest keys and has no right to what is written next. `subject` is null if the ledger
 *   cannot say who.
 * - `unsound`: the newest keys come from an untrusted source, or do not lead to all the earlier ones.
 * - `generation-missing`: the signed-in person lacks the keys of some period.
 * - `box-missing`: a reader, team, card or device lacks the newest keys.
 * - `seeds-unshared`: other readers lack keys from before the first committed generation.
 * - `team-key`: a member of the team `subject` lacks its key, or the key is due for renewal.
 * - `not-given`: `subject` is in charge and has not been given the keys. Only a deliberate `care.giveKeys` changes that.
 * - `share-behind`: the running share `subject` does not cover the newest keys.
 */
export interface Finding {
  readonly kind:
    | 'exposed'
    | 'unsound'
    | 'generation-missing'
    | 'box-missing'
    | 'seeds-unshared'
    | 'team-key'
    | 'not-given'
    | 'share-behind';
  readonly subject: Uint8Array | null;
}

/** The client's local knowledge, beyond the ledger's state. */
export interface Inspection {
  readonly self: Uint8Array;
  readonly keyring: VaultKeyring;
  readonly status: KeyringStatus;
  readonly newest: HeldGeneration | undefined;
  readonly hasUnsharedSeeds: boolean;
  /** Undefined for a client that cannot start a generation, and so need not know who is exposed. */
  readonly log: GenerationLog | undefined;
  readonly hasNetworkRestarted: boolean;
}

export interface Comparison {
  readonly findings: readonly Finding[];
  /** The boxes that readers should have. Each is `box-missing` unless `BoxVerifier` finds the secret in it. */
  readonly expected: readonly ExpectedBox[];
  /** The teams of `team-key` findings that this client can repair. */
  readonly repairableTeams: readonly Uint8Array[];
}

const found = (isTrue: boolean, kind: Finding['kind'], subject: Uint8Array | null = null): Finding[] =>
  isTrue ? [{ kind, subject }] : [];

export function compareKeys(get: Get, moment: Moment, inspection: Inspection): Comparison {
  const { self, keyring, status, log, hasUnsharedSeeds } = inspection;
  const { patient } = keyring;
  const teams = periodsOfCarer(get, patient, self, moment.timeMs).flatMap(({ team }) => {
    const repairers = teamKeyRepairers(get, team, moment);
    return repairers ? { team, isRepairable: repairers.some((id) => equalBytes(id, self)) } : [];
  });
  const findings = [
    ...found(isUnsound(get, inspection), 'unsound'),
    ...(log ? findExposures(get, moment, { ...inspection, patient, log }) : []).flatMap((holder) =>
      found(true, 'exposed', holder),
    ),
    ...found(status.serial < status.ledgerSerial || status.hasGap === true, 'generation-missing', self),
    ...(status.cannotRenew ? [] : missingBoxes(get, moment, inspection)).flatMap((id) =>
      found(true, 'box-missing', id),
    ),
    ...found(hasUnsharedSeeds && !status.cannotRenew, 'seeds-unshared'),
    ...teams.flatMap(({ team }) => found(true, 'team-key', team)),
  ];
  return {
    findings,
    expected: expectedBoxes(get, moment, inspection),
    repairableTeams: teams.flatMap(({ team, isRepairable }) => (isRepairable ? [team] : [])),
  };
}

function isUnsound(get: Get, { self, keyring: { patient }, status }: Inspection): boolean {
  const { card, enrolment } = readCare(get, patient);
  // A card needs a committed generation.
  const needsCommitment =
    (card !== null || enrolment !== null) && readGenerations(get, patient) === undefined;
  // If the patient's own box is older than `trustedSince`, the keys that were handed back to her may belong
  // to a new record that an impostor started.
  const isInherited =
    equalBytes(self, patient) &&
    (readKeyring(get, patient, self, 'own')?.height ?? 0) < trustedSince(get, patient);
  return !status.isSound || needsCommitment || isInherited;
}

/**
 * Finds missing boxes: the patient's if her own copy is outdated, those of devices that were omitted because
 * their plan was unavailable, and those of readers who missed a seed list. A seed list has no commitment, so
 * only the serial on a reader's box shows that it was missed.
 */
function missingBoxes(get: Get, moment: Moment, { self, keyring, status, newest }: Inspection): Uint8Array[] {
  const { patient, devices, seeds } = keyring;
  // The patient needs her own copy, because nobody else can overwrite it.
  const isBehind =
    equalBytes(self, patient) && (readKeyring(get, patient, self, 'own')?.kitSerial ?? 0) < status.serial;
  const omitted = devices.filter(
    ({ device, categories, months }) =>
      newest !== undefined &&
      !newest.entries.some(({ recipient }) => equalBytes(recipient, device)) &&
      months.length > 0 &&
      seeds.some(({ category }) => categories.includes(category)) &&
      servedDevice(get, patient, device) !== undefined &&
      readKeyringEntries(get, patient, device).every(({ kitSerial }) => (kitSerial ?? 0) < newest.serial),
  );
  const isNewestList =
    readGenerations(get, patient) === undefined && status.serial > 0 && status.serial === status.ledgerSerial;
  const readers = (isNewestList ? namedRecipients(get, patient, self, moment) : []).flatMap(
    ({ person: { id }, hasKeys }) =>
      hasKeys &&
      !equalBytes(id, self) &&
      readKeyringEntries(get, patient, id).every(({ kitSerial }) => (kitSerial ?? 0) < status.serial)
        ? [id]
        : [],
  );
  return [...(isBehind ? [patient] : []), ...readers, ...omitted.map(({ device }) => device)];
}

function expectedBoxes(
  get: Get,
  moment: Moment,
  { self, keyring, status, newest }: Inspection,
): ExpectedBox[] {
  const { patient } = keyring;
  if (newest === undefined || newest.serial < status.ledgerSerial) return [];
  const isFull = standing(get, patient, self, moment).scope === 'full';
  // A caller without the full scope can seal only to the caller's own teams.
  const teams = isFull ? [] : unlockRights(get, patient, self, moment.timeMs).map(({ team }) => team);
  const locked = lockedRecipients(get, patient, moment)
    .filter(({ id, scope }) => isFull || (scope === newest.scope && teams.some((team) => isSameId(team, id))))
    .map((reader) => {
      const boxes = readLockedBoxes(get, patient, newest.serial).boxes.filter((box) => isBoxFor(reader, box));
      return { kind: 'locked', reader, boxes } as const;
    });
  const hasSealed = (id: Uint8Array): boolean =>
    readKeyringEntries(get, patient, id).some(
      ({ by, kitSerial }) => kitSerial === newest.serial && equalBytes(by, self),
    );
  const personal = (isFull ? namedRecipients(get, patient, self, moment) : [])
    .filter(({ person, hasKeys }) => hasKeys && !hasSealed(person.id))
    .map(
      ({ person }) =>
        ({ kind: 'personal', reader: person, links: boxLinks(get, newest, person.id) }) as const,
    );
  return [...locked, ...personal];
}
