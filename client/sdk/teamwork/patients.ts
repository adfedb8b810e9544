/** Everybody in a clinician's care, from the care index. */
import { fromHex, toHex } from '#crypto';
import type { CallOptions } from '../network/transport/call-options.ts';
import { mapConcurrently } from '../network/transport/concurrency.ts';
import { tolerateFailure } from '../network/transport/tolerate-failure.ts';
import { readPatientName, type PatientName } from './teams/patient-name.ts';
import type { TeamworkClient } from './teamwork-client.ts';
import { withoutAudit } from './worklist/care-facts.ts';
import {
  currentCareIndex,
  fullPeriodsIn,
  isInCharge,
  type CareIndex,
  type CarePatient,
} from './worklist/care-index.ts';
import {
  byPersonName,
  loadNames,
  loadRosterNames,
  personOf,
  recordVersion,
} from './worklist/patient-names.ts';
import { watchedCharts } from './worklist/watched-charts.ts';

/** A patient in the caller's care. */
export interface PatientInCare {
  readonly patient: Uint8Array;
  /** Her name is empty if it cannot be read. */
  readonly person: PatientName;
  /** The caller's teams that care for her. */
  readonly teams: readonly Uint8Array[];
  /** Whether the caller holds the keys of her whole chart, for `client.chart({ patient })`. */
  readonly hasKeys: boolean;
  /** The share under which the caller treats her, if the caller lacks those keys. */
  readonly grant?: Uint8Array;
  /** It changes whenever her chart does. Compare it for equality only. */
  readonly version: string;
}

/** See `PhrClient.patients`. */
export async function listPatients(client: TeamworkClient, options: CallOptions): Promise<PatientInCare[]> {
  const index = await currentCareIndex(client, options);
  await loadNames(index, index.patients, options);
  const unsorted = await mapConcurrently(await patientsIn(index), async (one) => ({
    ...one,
    person: await nameOf(index, one, options),
  }));
  return unsorted.toSorted((a, b) => byPersonName(a.person, b.person));
}

/** A referred patient is in no roster until somebody has opened her details, so her name may have to be read from them. */
export async function nameOf(
  index: CareIndex,
  { patient, person }: PatientInCare,
  options: CallOptions,
): Promise<PatientName> {
  const entry = index.find(toHex(patient));
  if (person.name !== '' || entry === undefined) return person;
  await loadRosterNames(index, [entry], options);
  if (personOf(entry).name !== '') return personOf(entry);
  const reading = readPatientName(index.client, patient, { ...options, reports: 'openings' });
  return (await reading.catch(tolerateFailure(options))) ?? person;
}

/** Those of the entries who are in care now, for a member of these teams. */
export const patientsAmong = (entries: readonly CarePatient[], teams: CareIndex['teams']): PatientInCare[] =>
  entries.flatMap((entry) => {
    const { id, facts } = entry;
    if (facts.isErased || (facts.own?.status !== 'active' && facts.periods.length === 0)) return [];
    return {
      patient: fromHex(id),
      person: personOf(entry),
      teams: facts.periods.map(({ team }) => fromHex(team)),
      hasKeys: isInCharge(entry) || fullPeriodsIn(teams, entry).length > 0,
      // Undoing a merge writes no record, but changes the revision.
      version: `${recordVersion(entry)}/${withoutAudit(facts.revision)}`,
    };
  });

/** The patients with the names that the index already has, in name order. It opens no record. */
export async function patientsIn(index: CareIndex): Promise<PatientInCare[]> {
  const byId = new Map(patientsAmong(index.patients, index.teams).map((one) => [toHex(one.patient), one]));
  for (const { chart, facts, marks } of await watchedCharts(index)) {
    if (chart.grant === null || !chart.mayTreat) continue;
    byId.set(chart.patient, {
      patient: fromHex(chart.patient),
      person: chart.person,
      teams: byId.get(chart.patient)?.teams ?? [],
      hasKeys: false,
      grant: fromHex(chart.grant),
      version: `${facts.writtenMs}/${facts.erasures}/${marks}`,
    });
  }
  return [...byId.values()].toSorted((a, b) => byPersonName(a.person, b.person));
}
