import { equalBytes, toHex } from '#crypto';
import {
  CONSORTIUM,
  emergencyPhase,
  positionsOf,
  readPerson,
  rightOf,
  STATE,
  stateKeys,
  type Emergency,
  type EmergencyPhase,
  type Ground,
  type Person,
} from '#consensus/ledger';
import { ClientError } from '#node/api';
import { uniqueIds } from '../../network/collections.ts';
import type { Connection } from '../../network/connection.ts';
import {
  readCountedList,
  readNewest,
  type NewestItems,
  type NewestOptions,
  type OwnedList,
} from '../../network/ledger/counted-list.ts';
import { followState } from '../../network/ledger/follow-state.ts';

/** An emergency access that concerns the signed-in person, and the action required. */
export interface EmergencyNotice {
  readonly emergency: Emergency & { readonly phase: EmergencyPhase };
  /**
   * - `know`: for information only.
   * - `countersign`: the request needs approval by an administrator of the person's institution.
   * - `review`: the emergency has ended, and the person may review whether it was justified.
   */
  readonly duty: 'know' | 'countersign' | 'review';
}

export interface EmergencyNoticeOptions extends NewestOptions {
  /** Lists the emergencies of all institutions, for an auditor. */
  readonly isEverywhere?: boolean;
  /** Lists only the emergencies that the caller requested as a doctor. */
  readonly isOwn?: boolean;
}

/**
 * Lists the emergencies that concern the caller, newest first. A patient gets her own and her wards'. A doctor
 * gets those of his own and covered patients, and those that he requested.
 * An institution's administrators and auditors get those of its
 * doctors and patients, and those within a single other institution, which outsiders must review. The entries
 * and their completeness are proven. `limit` applies to each underlying list.
 */
export async function emergencyNotices(
  connection: Connection,
  options: EmergencyNoticeOptions,
): Promise<NewestItems<EmergencyNotice>> {
  const { keys, state, genesis } = connection;
  const proven = await state.read([stateKeys.person(keys.id)], options);
  const reader = readPerson(proven.get, keys.id);
  if (!reader) throw new ClientError('not-found', { what: 'person', id: toHex(keys.id) });
  const lists = await listsFor(connection, reader, options);
  const { entries: ids, older } = await readNewest(connection, lists, options);
  const all = await connection.state.entries(STATE.emergency, ids, options);
  const isInCare = reader.role === 'doctor' || (reader.role === 'patient' && !options.isEverywhere);
  const found = await followState(
    state,
    (get, { timeMs }) =>
      all.filter(({ doctor, patient }) => {
        if (!isInCare || equalBytes(doctor, reader.id)) return true;
        return (
          !options.isOwn &&
          positionsOf(get, patient, { timeMs, person: reader.id, isWanted: shouldNotify }).length > 0
        );
      }),
    { ...options, from: proven },
  );
  const timeMs = proven.header?.time ?? genesis.timeMs;
  const people = await state.read(
    found.map(({ doctor }) => stateKeys.person(doctor)),
    options,
  );
  const notices = found.map((one) => {
    const emergency = { ...one, phase: emergencyPhase(one, timeMs) };
    return { emergency, duty: requiredAction(reader, emergency, readPerson(people.get, one.doctor)) };
  });
  return { entries: notices.toSorted((a, b) => b.emergency.height - a.emergency.height), older };
}

const shouldNotify = (ground: Ground): boolean => rightOf(ground, 'emergency-reason') !== undefined;

async function listsFor(
  connection: Connection,
  { id, home, role }: Person,
  options: EmergencyNoticeOptions,
): Promise<OwnedList[]> {
  const ofEveryInstitution = async (): Promise<OwnedList[]> => {
    const institutions = await readCountedList(connection, 'institutions', CONSORTIUM, options);
    return institutions.map((owner) => ({ list: 'emergencies-at', owner }));
  };
  const ofPatient = (owner: Uint8Array): OwnedList => ({ list: 'emergencies-of', owner });
  if (options.isOwn === true) return role === 'doctor' ? [{ list: 'emergencies-at', owner: home }] : [];
  if (options.isEverywhere === true) return await ofEveryInstitution();
  switch (role) {
    case 'patient':
      return [id, ...(await readCountedList(connection, 'wards-of', id, options))].map(ofPatient);
    case 'administrator':
    case 'auditor':
      return [
        { list: 'emergencies-at', owner: home },
        { list: 'emergencies-about', owner: home },
        { list: 'emergencies-about', owner: CONSORTIUM },
      ];
    case 'doctor': {
      const [patients, covered, teams] = await Promise.all([
        readCountedList(connection, 'patients-of', id, options),
        readCountedList(connection, 'covered-by', id, options),
        readCountedList(connection, 'teams-of', id, options),
      ]);
      const assigned = uniqueIds([...patients, ...covered]).map(ofPatient);
      // Filter the network's emergencies instead of querying each patient: a practice has thousands of
      // patients.
      if (teams.length > 0) return [...(await ofEveryInstitution()), ...assigned];
      return [{ list: 'emergencies-at', owner: home }, ...assigned];
    }
    default:
      return [];
  }
}

function requiredAction(
  reader: Person,
  emergency: EmergencyNotice['emergency'],
  doctor: Person | undefined,
): EmergencyNotice['duty'] {
  if (doctor === undefined) return 'know';
  const isOwnInstitution = equalBytes(doctor.home, reader.home);
  if (emergency.phase === 'waiting' && reader.role === 'administrator' && isOwnInstitution)
    return 'countersign';
  const isReviewed = emergency.reviews.some(({ home }) => home !== null);
  return reader.role !== 'patient' && !isReviewed && mayReview(reader, emergency, doctor) ? 'review' : 'know';
}

/**
 * Whether the ledger accepts a review from this reader. That is the patient, or an administrator or auditor
 * of an institution other than the doctor's that has not reviewed the emergency yet. The ledger also accepts
 * a guardian's review, which this does not cover.
 */
export function mayReview(
  reader: Person,
  { phase, patient, reviews }: Pick<EmergencyNotice['emergency'], 'phase' | 'patient' | 'reviews'>,
  doctor: Person,
): boolean {
  if (phase !== 'over') return false;
  if (reader.role === 'patient')
    return equalBytes(patient, reader.id) && !reviews.some(({ by }) => equalBytes(by, reader.id));
  const isStaff = reader.role === 'administrator' || reader.role === 'auditor';
  const isDone = reviews.some(({ home }) => home !== null && equalBytes(home, reader.home));
  return isStaff && !equalBytes(doctor.home, reader.home) && !isDone;
}
