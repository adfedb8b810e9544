/** Responders: the doctors who are told of a patient's urgent values, and who may acknowledge them. */
import { toHex } from '#crypto';
import { inChargeOf } from './readers.ts';
import {
  readCare,
  readGrant,
  readNotices,
  readPerson,
  readRecord,
  readRunningGrants,
  type Get,
  type Notices,
} from './schema/index.ts';
import { doctorsOfPeriods, runningPeriods } from './carers.ts';

/** Everybody who is in charge of the patient, is a doctor in one of her teams or has a running grant of hers, whatever the role and status. */
export function responderCandidates(
  get: Get,
  patient: Uint8Array,
  timeMs: number,
  isActive?: (id: Uint8Array) => boolean,
): Uint8Array[] {
  const delegates = readRunningGrants(get, patient, timeMs).flatMap(
    ({ grant }) => readGrant(get, grant)?.delegate ?? [],
  );
  const periods = runningPeriods(readCare(get, patient), timeMs).filter(({ scope }) => scope === 'full');
  const all = [
    ...inChargeOf(get, patient, timeMs, isActive),
    ...doctorsOfPeriods(get, periods),
    ...delegates,
  ];
  return [...new Map(all.map((id) => [toHex(id), id])).values()];
}

/** The active doctors in charge, those who cover for them, and those with a running grant. Reads each candidate's person. */
export function respondersOf(get: Get, patient: Uint8Array, timeMs: number): Uint8Array[] {
  const isActive = (id: Uint8Array): boolean => readPerson(get, id)?.status === 'active';
  return responderCandidates(get, patient, timeMs, isActive).filter(
    (id) => isActive(id) && readPerson(get, id)?.role === 'doctor',
  );
}

/** The patient's notices without those of erased records, which nobody can look at any more. Reads each open record. */
export function standingNotices(get: Get, patient: Uint8Array): Notices {
  const { isOn, open, mailed } = readNotices(get, patient);
  const standing = open.filter(({ record }) => readRecord(get, record)?.erasedHeight === null);
  return { isOn, open: standing, mailed: standing.length === 0 ? [] : mailed };
}
