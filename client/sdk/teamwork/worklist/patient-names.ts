/**
 * Loads patient names for the care index. Team rosters provide names without unlocking any keys; the names of
 * a doctor's own patients come from their records.
 */
import { fromHex } from '#crypto';
import { mapConcurrently } from '../../network/transport/concurrency.ts';
import { tolerateFailure } from '../../network/transport/tolerate-failure.ts';
import type { PatientDetails } from '../teams/patient-details.ts';
import { listedName, readPatientName, UNNAMED_PATIENT, type PatientName } from '../teams/patient-name.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { isInCharge, type CareIndex, type CarePatient } from './care-index.ts';

/** The first batch of names is shown before the rest are requested. Each later batch is twice as large. */
const FIRST_BATCH_PATIENTS = 12;
const BATCH_PATIENTS_MAX = 384;
/** Records that are opened concurrently, so that their state reads share requests. */
const OPENED_CONCURRENT = 48;

/** Changes whenever data read from the patient's record may be out of date. */
export const recordVersion = ({ facts }: CarePatient): string => `${facts.writtenMs}/${facts.erasures}`;

/** The patient's identity, as far as the index knows it. */
export function personOf({ named, rosters = {} }: Pick<CarePatient, 'named' | 'rosters'>): PatientName {
  const details = Object.values(rosters)[0]?.details;
  return details === undefined ? (named?.person ?? UNNAMED_PATIENT) : rosterPerson(details);
}

/**
 * Stores a name read from the record of a team patient who is in no roster. Returns whether the name is new.
 */
export function rememberName(patient: CarePatient | undefined, person: PatientName): boolean {
  if (patient === undefined || person.name === '' || Object.keys(patient.rosters ?? {}).length > 0)
    return false;
  if (JSON.stringify(patient.named?.person) === JSON.stringify(person)) return false;
  patient.named = { version: recordVersion(patient), person };
  return true;
}

function rosterPerson(details: PatientDetails): PatientName {
  const { family, given, birthDate: born, number, former } = details;
  const name = family && given ? listedName(details) : family.toUpperCase() || given;
  return { name, born, ...(number !== '' && { number }), ...(former && { former }) };
}

const { compare } = new Intl.Collator();

/** Name order, with the unnamed last. */
export const byPersonName = (a: PatientName, b: PatientName): number =>
  Number(a.name === '') - Number(b.name === '') || compare(a.name, b.name);

/** Reads the roster entries that the index lacks. This opens no record. */
export async function loadRosterNames(
  index: CareIndex,
  patients: readonly CarePatient[],
  options: CallOptions,
  onProgress: () => void = () => undefined,
): Promise<void> {
  const { client } = index;
  const missing = patients.flatMap((patient) =>
    patient.facts.periods.flatMap(({ team, roster: link }) =>
      link === undefined || patient.rosters?.[team]?.link === link ? [] : { patient, team, link },
    ),
  );
  for (const [team, all] of Map.groupBy(missing, (one) => one.team)) {
    await inBatches(index, all, BATCH_PATIENTS_MAX, onProgress, async (batch) => {
      const ids = batch.map(({ patient }) => fromHex(patient.id));
      const found = await client.roster.details(fromHex(team), ids, options).catch(tolerateFailure(options));
      for (const [i, { patient, link }] of batch.entries()) {
        const details = found?.[i];
        if (typeof details === 'object') patient.rosters = { ...patient.rosters, [team]: { link, details } };
      }
    });
  }
}

/**
 * Like `loadRosterNames`, but also reads the names of the doctor's own patients who are in no roster. Each of
 * those reads writes an audit entry.
 */
export async function loadNames(
  index: CareIndex,
  patients: readonly CarePatient[],
  options: CallOptions,
  onProgress: () => void = () => undefined,
): Promise<void> {
  await loadRosterNames(index, patients, options, onProgress);
  const { client } = index;
  const outdated = patients.filter(
    (one) =>
      isInCharge(one) &&
      Object.keys(one.rosters ?? {}).length === 0 &&
      one.named?.version !== recordVersion(one),
  );
  await inBatches(index, outdated, FIRST_BATCH_PATIENTS, onProgress, async (batch) => {
    const { known } = index;
    if (batch.length > FIRST_BATCH_PATIENTS)
      await client.records.lookAhead(
        batch.map(({ id }) => fromHex(id)),
        { ...options, known },
      );
    const open = async (patient: CarePatient): Promise<void> => {
      const version = recordVersion(patient);
      const listing = { ...options, reports: 'openings', known } as const;
      const person = await readPatientName(client, fromHex(patient.id), listing).catch(
        tolerateFailure(options),
      );
      if (person) patient.named = { version, person };
    };
    await mapConcurrently(batch, open, OPENED_CONCURRENT);
  });
}

/** Saves after each batch, so that progress is kept if the user leaves early. */
async function inBatches<T>(
  index: CareIndex,
  items: readonly T[],
  firstSize: number,
  onProgress: () => void,
  run: (batch: readonly T[]) => Promise<void>,
): Promise<void> {
  for (
    let [done, size] = [0, firstSize];
    done < items.length;
    size = Math.min(2 * size, BATCH_PATIENTS_MAX)
  ) {
    const batch = items.slice(done, done + size);
    await run(batch);
    done += batch.length;
    index.save(done < items.length ? 0 : done);
    if (done < items.length) onProgress();
  }
}
