/**
 * Finds the holders of a patient's newest keys who have no right to future records. It is part of
 * `compareKeys`.
 */
import { equalBytes } from '#crypto';
import {
  coversBox,
  emergencyPhase,
  findMember,
  findReceptionist,
  GENERATION_AGE_MS,
  inChargeOf,
  isBoxFor,
  isPersonalBox,
  isSameId,
  lockedReaders,
  personalLockOf,
  readCare,
  readCovers,
  readEmergency,
  readFormerKeys,
  readGrant,
  readGuardianships,
  readInstitution,
  readKeyringEntries,
  readLockedBoxes,
  readNetworkRestarts,
  readPerson,
  readTeamKey,
  REQUESTERS_MAX,
  standing,
  type Get,
  type LockedBox,
  type LockedBoxes,
  type Moment,
} from '#consensus/ledger';
import { uniqueIds } from '../../network/collections.ts';
import type { HeldGeneration } from './generation-chain.ts';
import { linesOfKind, type GenerationLog } from './generation-log.ts';

interface Subject {
  readonly patient: Uint8Array;
  /** Undefined for seed lists, which have no locked boxes. */
  readonly newest: HeldGeneration | undefined;
  readonly log: GenerationLog;
  readonly hasNetworkRestarted: boolean;
}

interface ExposureContext extends Subject, LockedBoxes {
  readonly get: Get;
  readonly moment: Moment;
  /**
   * Whether the keys are at least a day old. Only then does a routine departure from a team trigger a
   * renewal, because each new generation must extend every running share.
   */
  readonly isDayOld: boolean;
}

const includes = (ids: readonly Uint8Array[], id: Uint8Array): boolean =>
  ids.some((one) => equalBytes(one, id));

/**
 * Returns the ids of the people, devices, teams and cards that hold keys without a right to them. A null
 * stands for holders whom the ledger cannot identify.
 */
export function findExposures(get: Get, moment: Moment, subject: Subject): (Uint8Array | null)[] {
  const { patient, newest } = subject;
  const context = {
    ...subject,
    ...(newest ? readLockedBoxes(get, patient, newest.serial) : { boxes: [], requesters: [] }),
    get,
    moment,
    isDayOld: newest !== undefined && newest.timeMs + GENERATION_AGE_MS <= moment.timeMs,
  };
  const named = [
    ...exposedPeople(context),
    ...exposedRequesters(context),
    ...exposedLocks(context),
    ...exposedDelegates(context),
  ];
  return [...uniqueIds(named), ...(hasUnknownHolders(context) ? [null] : [])];
}

function hasUnknownHolders({ get, log, requesters, hasNetworkRestarted }: ExposureContext): boolean {
  // A patient's first generation has no `sinceHeight`, so use the height at which it was first sealed.
  const begun = linesOfKind(log, 'sealing').at(-1)?.height ?? Infinity;
  return (
    !log.isWhole ||
    linesOfKind(log, 'unknown').length > 0 ||
    requesters.length === REQUESTERS_MAX ||
    // After a restart from a backup, it is unknown who got the keys in the lost blocks.
    (hasNetworkRestarted && readNetworkRestarts(get).some(({ height }) => begun <= height))
  );
}

/**
 * Whether control of the account may have changed since the block `sinceHeight`, or nodes no longer serve it.
 */
function hasLostAccess({ get, moment }: ExposureContext, id: Uint8Array, sinceHeight: number): boolean {
  const keysChanged = readFormerKeys(get, id).at(-1)?.untilHeight ?? -1;
  const person = readPerson(get, id);
  if (person === undefined) return false;
  // Patients and guardians keep their access when their institution leaves.
  const leftHeight = person.role === 'patient' ? null : readInstitution(get, person.home)?.untilHeight;
  return (
    (person.status !== 'active' && (person.decidedHeight ?? 0) >= sinceHeight) ||
    keysChanged >= sinceHeight ||
    (sinceHeight <= (leftHeight ?? -1) && (leftHeight ?? -1) <= moment.height)
  );
}

/** People and devices with a box of their own, and those who sealed boxes without being listed as requesters. */
function exposedPeople(context: ExposureContext): Uint8Array[] {
  const { get, moment, patient, log, boxes, requesters } = context;
  const unlockers = requesters.map(({ person }) => person);
  const sealers = linesOfKind(log, 'sealing').flatMap(({ actor }) =>
    includes(unlockers, actor) ? [] : [actor],
  );
  const candidates = [
    ...inChargeOf(get, patient, moment.timeMs),
    ...readCovers(get, patient).map(({ doctor }) => doctor),
    ...readGuardianships(get, patient).flatMap(({ guardian, status }) =>
      status === 'active' ? [guardian] : [],
    ),
    ...linesOfKind(log, 'holder').flatMap(({ subject }) => (subject ? [subject] : [])),
    ...sealers,
  ];
  return uniqueIds(candidates).filter((id) => {
    // Read all the values before testing any, so that one request proves them.
    const hasBox = readKeyringEntries(get, patient, id).some(({ height }) => height >= log.sinceHeight);
    const isAccessLost = hasLostAccess(context, id, log.sinceHeight);
    const isEntitled = standing(get, patient, id, moment).scope === 'full';
    const hasUnlockedOwn = includes(unlockers, id) && boxes.some((box) => isPersonalBox(box, id));
    return (hasBox || hasUnlockedOwn || includes(sealers, id)) && (isAccessLost || !isEntitled);
  });
}

/** People who had the nodes unlock a box, or who sealed boxes as members of a team. */
function exposedRequesters(context: ExposureContext): Uint8Array[] {
  const { get, moment, patient, log, requesters, isDayOld } = context;
  const requests = linesOfKind(log, 'unlocking');
  const exposed = requesters.filter(({ person, height }) => {
    const teams = uniqueIds(
      requests.flatMap(({ actor, subject }) => (subject && equalBytes(actor, person) ? [subject] : [])),
    );
    const isReceptionist = teams.some((team) => findReceptionist(get, team, person) !== undefined);
    const scope = isDayOld || isReceptionist ? standing(get, patient, person, moment).scope : 'full';
    const hasLostRight =
      scope === null || (scope === 'summary' && (isReceptionist || mayHoldFullScope(context, person, teams)));
    return hasLostAccess(context, person, height) || hasLostRight;
  });
  return exposed.map(({ person }) => person);
}

/**
 * Whether a person may have obtained the full scope. The ledger does not record which scope a requester got,
 * so assume the widest possible one.
 */
function mayHoldFullScope(
  { get, log, boxes }: ExposureContext,
  id: Uint8Array,
  teams: readonly Uint8Array[],
): boolean {
  const hasFirstLock = ({ reader, scope, keyNumber }: LockedBox): boolean =>
    scope === 'full' &&
    readTeamKey(get, reader, keyNumber)?.boxes.some(({ person }) => equalBytes(person, id)) === true;
  return (
    boxes.filter(hasFirstLock).length > 0 ||
    teams.some((team) => findMember(get, team, id) === undefined) ||
    linesOfKind(log, 'sealing').some(({ actor }) => equalBytes(actor, id))
  );
}

/**
 * Teams, cards, the emergency service and suspended readers whose box is sealed to a reader or a key that is
 * no longer valid.
 */
function exposedLocks({ get, moment, patient, boxes, isDayOld }: ExposureContext): Uint8Array[] {
  if (boxes.length === 0) return [];
  const readers = lockedReaders(get, patient, moment.timeMs);
  const { barred } = readCare(get, patient);
  const inCharge = inChargeOf(get, patient, moment.timeMs);
  const isLockedOut = (box: LockedBox): boolean =>
    box.keyNumber > 0
      ? barred.some((team) => isSameId(team, box.reader))
      : !readers.some(({ id, scope }) => coversBox({ reader: id, scope }, box));
  const isCurrent = (box: LockedBox): boolean => {
    const personal = inCharge.some((id) => isPersonalBox(box, id))
      ? personalLockOf(get, box.reader)
      : undefined;
    return (personal ? [personal] : readers).some((reader) => isBoxFor(reader, box));
  };
  return boxes.filter((box) => isLockedOut(box) || (isDayOld && !isCurrent(box))).map(({ reader }) => reader);
}

/**
 * Finds exposure through delegates, who keep a share's index keys, and emergency doctors, who keep the keys
 * from a deposit.
 */
function exposedDelegates(context: ExposureContext): Uint8Array[] {
  const { get, moment, log } = context;
  const grants = linesOfKind(log, 'grant').flatMap(({ grant }) => (grant && readGrant(get, grant)) ?? []);
  const emergencies = linesOfKind(log, 'emergency').flatMap(
    ({ request }) => (request && readEmergency(get, request)) ?? [],
  );
  return [
    ...grants
      .filter(
        ({ delegate, revokedHeight, expiresAtMs }) =>
          revokedHeight !== null ||
          expiresAtMs <= moment.timeMs ||
          hasLostAccess(context, delegate, log.sinceHeight),
      )
      .map(({ delegate }) => delegate),
    ...emergencies.filter((one) => emergencyPhase(one, moment.timeMs) === 'over').map(({ doctor }) => doctor),
  ];
}
