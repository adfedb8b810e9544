/** Lists emergency accesses for doctors, administrators and auditors, and applies their decisions. */

import { equalBytes, toHex } from '#crypto';
import {
  readPerson,
  stateKeys,
  verdictOf,
  type Emergency,
  type EmergencyPhase,
  type Person,
} from '#consensus/ledger';
import { ClientError, mapConcurrently, mayReview, type CallOptions, type PhrClient } from '#client/sdk';
import { lookUpPeople, ownPerson, parseHexId, type DirectoryPerson } from './directory.ts';
import { decodeEmergencyReason } from './emergency-reason.ts';
import { blockTimesAt } from './block-times.ts';
import type { PatientIdentityView } from './record/patient-identity.ts';
import { transaction } from './rpc/context.ts';

/**
 * The scan limit for each list. It covers everything that may still be open or pending, and recent requests.
 */
export const EMERGENCY_SCAN_LIMIT = 128;

/**
 * An emergency access as its countersigners and reviewers see it. Ids are hex, and times are Unix
 * milliseconds.
 */
export interface EmergencyRow {
  id: string;
  patient: string;
  patientName: string;
  patientHome: string;
  doctor: string;
  doctorName: string;
  doctorHome: string;
  /** v3-ActReason: ETREAT, BTG, DISASTER. */
  reason: string;
  /** The doctor's reason; null if it was not encrypted for the user or cannot be decrypted. */
  text: string | null;
  /** The patient's identity according to the doctor. */
  about: PatientIdentityView | null;
  requestedAtMs: number;
  requestedHeight: number;
  lifetimeMs: number;
  phase: string;
  countersignedBy: DirectoryPerson | null;
  expiresAtMs: number | null;
  /** Null unless somebody ended it; 0 if the time is unavailable. */
  endedAtMs: number | null;
  /** A single negative review decides the verdict. */
  verdict: string | null;
  /** Everybody who reviewed it. */
  reviewedBy: DirectoryPerson[];
  /** The user's available actions. The ledger checks them again. */
  may: { countersign: boolean; end: boolean; review: boolean };
}

export type EmergencyAction = 'countersign' | 'end' | 'justified' | 'not-justified';

/** An emergency, with the actions available to the user. */
interface Concern {
  readonly emergency: Emergency & { phase: EmergencyPhase };
  readonly may: ReturnType<typeof allowedActions>;
}

/**
 * The newest emergencies that concern the user, or those of all institutions. `older` counts the ones that
 * were not examined.
 */
export async function findEmergencies(
  client: PhrClient,
  init: { isEverywhere?: boolean; isOwn?: boolean; limit: number },
  options: CallOptions,
): Promise<{ concerns: Concern[]; older: number }> {
  const reader = await ownPerson(client, options);
  const { entries, older } = await client.emergencies.newest({ ...options, ...init });
  const people = entries.flatMap(({ emergency: { doctor, patient } }) => [doctor, patient]);
  const { get } = await client.read(people.map(stateKeys.person), options);
  const concerns = entries.flatMap(({ emergency, duty }) => {
    const [doctor, patient] = [readPerson(get, emergency.doctor), readPerson(get, emergency.patient)];
    if (doctor === undefined || patient === undefined) return [];
    const may = allowedActions(reader, emergency, { doctor, patient });
    // If the doctor and the patient belong to the same institution, a different institution must review the
    // emergency.
    const isForUs = may.isOurs || duty === 'review';
    return init.isEverywhere === true || reader.role === 'doctor' || isForUs ? [{ emergency, may }] : [];
  });
  return { concerns, older };
}

/** Emergencies as a list shows them. */
export interface EmergencyRows {
  rows: EmergencyRow[];
  /** The number of older emergencies that were not examined. */
  older: number;
}

/** Like `findEmergencies`, but adds the names and reasons needed for display. */
export async function emergencyRows(
  client: PhrClient,
  init: { isEverywhere?: boolean; limit: number },
  options: CallOptions,
): Promise<EmergencyRows> {
  const { concerns, older } = await findEmergencies(client, init, options);
  const ids = concerns.flatMap(({ emergency: { patient, doctor, countersignedBy, reviews } }) => [
    patient,
    doctor,
    countersignedBy,
    ...reviews.map(({ by }) => by),
  ]);
  const who = await lookUpPeople(client, ids, options);
  const texts = await mapConcurrently(concerns, async ({ emergency: { id, text } }) =>
    text === null ? null : await tryOpenEmergencyReason(client, id, options),
  );
  const ends = concerns.flatMap(({ emergency }) => emergency.endedHeight ?? []);
  const timeOf = await blockTimesAt(client, ends, options);
  const rows = concerns.map(({ emergency: one, may }, i) => ({
    id: toHex(one.id),
    patient: toHex(one.patient),
    patientName: who(one.patient).name,
    patientHome: who(one.patient).home,
    doctor: toHex(one.doctor),
    doctorName: who(one.doctor).name,
    doctorHome: who(one.doctor).home,
    reason: one.reason,
    text: texts[i]?.text ?? null,
    about: texts[i]?.about ?? null,
    requestedAtMs: one.timeMs,
    requestedHeight: one.height,
    lifetimeMs: one.lifetimeMs,
    phase: one.phase,
    countersignedBy: one.countersignedBy === null ? null : who(one.countersignedBy),
    expiresAtMs: one.expiresAtMs,
    endedAtMs: one.endedHeight === null ? null : timeOf(one.endedHeight),
    verdict: verdictOf(one.reviews),
    reviewedBy: one.reviews.map(({ by }) => who(by)),
    may: { countersign: may.countersign, end: may.end, review: may.review },
  }));
  return { rows, older };
}

/** One damaged or unavailable reason must not fail the whole list. */
export async function tryOpenEmergencyReason(
  client: PhrClient,
  emergency: Uint8Array,
  options: CallOptions,
): Promise<ReturnType<typeof decodeEmergencyReason> | null> {
  try {
    const reason = await client.emergencies.reason(emergency, options);
    return reason.kind === 'text' ? decodeEmergencyReason(reason.text) : null;
  } catch (error) {
    if (error instanceof ClientError && options.signal?.aborted !== true) return null;
    throw error;
  }
}

/** Mirrors the rules in consensus/ledger/spec/TRANSACTIONS.md, so that no button offers what the ledger refuses. */
function allowedActions(
  reader: Person,
  one: Emergency & { phase: EmergencyPhase },
  { doctor, patient }: { doctor: Person; patient: Person },
) {
  const isAdministrator = reader.role === 'administrator';
  const isDoctorsHome = equalBytes(reader.home, doctor.home);
  const isOurs = isDoctorsHome || equalBytes(reader.home, patient.home);
  return {
    isOurs,
    countersign: isAdministrator && isDoctorsHome && one.phase === 'waiting',
    end: isAdministrator && isOurs && (one.phase === 'waiting' || one.phase === 'open'),
    review: mayReview(reader, one, doctor),
  };
}

export const applyEmergencyAction = transaction(
  ({ client, options }, { id, act }: { id: string; act: EmergencyAction }) =>
    act === 'countersign' || act === 'end'
      ? client.emergencies[act](parseHexId(id), options)
      : client.emergencies.review(parseHexId(id), act, options),
);
