import { equalBytes, toHex } from '#crypto';
import { readRestartHeight, stateKeys } from '#consensus/ledger';
import { mapConcurrently, type KnownValue } from '#client/sdk';
import { institutionDisplayName } from '../directory.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { loadCachedView, saveCachedView } from '../cache/view-cache.ts';
import { changeTokens } from '../cache/change-tokens.ts';
import {
  tryLoadPatientIdentity,
  UNNAMED_PATIENT,
  type PatientIdentityView,
} from '../record/patient-identity.ts';
import {
  doctorAssignments,
  listChartAccess,
  requireInCharge,
  type ChartAccess,
} from '../record/chart-access.ts';
import { namesOfPatients } from './known-patients.ts';

/** What several ask for at a time goes in one request. */
const ROWS_CONCURRENT = 48;
/** The first are there long before all could be. */
const FIRST_ROWS = 12;

/** Cache key of the last list. Increase its number when the shape of a row changes. */
export const PATIENT_LIST_CACHE_KEY = 'patients 5';

export interface PatientRow {
  id: string;
  person: PatientIdentityView;
  home: string;
  /** `waiting`: the patient has accepted, her keys are still on the way; or has not accepted yet. */
  state: 'in-charge' | 'waiting' | 'proposed' | 'ended';
  isCovering: boolean;
  sinceHeight: number;
  /** The record's change token when this row was built. */
  mark: string;
  /** The patient's account was recovered, and waits for a doctor to give the keys to whoever holds it now. */
  isSealedOut: boolean;
}

/** All patients of the doctor, past and proposed ones too. */
export async function listPatients(context: WorkerContext): Promise<PatientRow[]> {
  const { client } = context.signedIn();
  const last = await loadCachedView<PatientRow[]>(client, PATIENT_LIST_CACHE_KEY);
  if (last !== undefined) context.part(last);
  const rows = await patientRows(context);
  const known = new Map(last?.map((row) => [row.id, row]));
  const people = new Map(last?.map(({ id, person }) => [id, person]));
  const named = (): PatientRow[] => rows.map((row) => ({ ...row, person: people.get(row.id) ?? row.person }));
  await buildRowsIncrementally(
    context,
    rows.filter((row) => row.state === 'in-charge' && !isRowCurrent(row, known.get(row.id))),
    async (chart, { id }) => people.set(id, await tryLoadPatientIdentity(chart)),
    () => context.part(named()),
  );
  // A former patient's record is closed, but a share or a request may still name her.
  const former = named().flatMap(({ id, state, person }) =>
    state === 'ended' && person.name === '' ? id : [],
  );
  if (former.length > 0)
    for (const [id, person] of await namesOfPatients(context, former))
      if (former.includes(id)) people.set(id, person);
  saveCachedView(client, PATIENT_LIST_CACHE_KEY, named());
  return named();
}

/**
 * Builds the rows of a long list concurrently, from the state as it was at the start. `show` receives the finished
 * rows each time their number doubles, so the first appear quickly and later updates cost little.
 */
export async function buildRowsIncrementally<Row extends PatientRow, Made>(
  context: WorkerContext,
  rows: readonly Row[],
  make: (chart: ChartAccess, row: Row) => Promise<Made>,
  show: (made: Made[]) => void,
): Promise<Made[]> {
  const made: Made[] = [];
  const known = new Map<string, KnownValue>();
  const selves = rows.map(({ id }) => listChartAccess(context, id, known));
  // The first do not wait for what the others ask.
  let ahead: Promise<void> | undefined;
  const lookAhead = (): Promise<void> => {
    const rest = selves.slice(FIRST_ROWS).map(({ patient }) => patient);
    return context.signedIn().client.records.lookAhead(rest, { signal: context.signal, known });
  };
  const add = async (row: Row, i: number): Promise<void> => {
    const chart = selves[i];
    if (chart === undefined) return;
    if (i >= FIRST_ROWS) await (ahead ??= lookAhead());
    made.push(await make(chart, row));
    if (made.length < rows.length && Number.isInteger(Math.log2(made.length))) show([...made]);
  };
  await Promise.all(rows.slice(0, FIRST_ROWS).map(add));
  await mapConcurrently(rows.slice(FIRST_ROWS), (row, i) => add(row, i + FIRST_ROWS), ROWS_CONCURRENT);
  return made;
}

/** The patients (hex) who began a new record after a recovery, and whose identity this doctor has not confirmed yet. */
async function unconfirmedAmong(
  { signedIn, signal }: WorkerContext,
  patients: readonly Uint8Array[],
): Promise<Set<string>> {
  const { client } = signedIn();
  const { get } = await client.read(patients.map(stateKeys.keyringRestart), { signal });
  const found = new Set<string>();
  for (const patient of patients.filter((id) => readRestartHeight(get, id) > 0)) {
    const readers = await client.care.readers(patient, { signal });
    if (readers.some(({ id, hasKeys }) => equalBytes(id, patient) && !hasKeys)) found.add(toHex(patient));
  }
  return found;
}

/** Whether a cached row still describes the patient and her record correctly. */
export const isRowCurrent = <Row extends PatientRow>(row: PatientRow, known?: Row): known is Row =>
  known?.mark === row.mark && known.person.name !== '';

/** Without their names, each of which is a record to be opened. */
export async function patientRows(context: WorkerContext): Promise<PatientRow[]> {
  const assignments = await doctorAssignments(context);
  const { client } = context.signedIn();
  const patients = assignments.map(({ patient }) => patient);
  const [marks, outdated, unconfirmed] = await Promise.all([
    changeTokens(client, patients, { signal: context.signal }),
    client.recoveries.outdated(
      patients.map((patient) => ({ patient, holder: patient })),
      { signal: context.signal },
    ),
    unconfirmedAmong(context, patients),
  ]);
  return await Promise.all(
    assignments.map(
      async ({ patient, status, hasKeys, changedHeight, isCovering = false }, i): Promise<PatientRow> => {
        const state =
          status === 'active'
            ? hasKeys
              ? 'in-charge'
              : 'waiting'
            : status === 'ended'
              ? 'ended'
              : 'proposed';
        const person = await client.people.find(patient, { signal: context.signal });
        return {
          id: toHex(patient),
          person: UNNAMED_PATIENT,
          home: person === undefined ? '' : institutionDisplayName(client, person.home),
          state,
          isCovering,
          sinceHeight: changedHeight,
          mark: marks[i] ?? '',
          isSealedOut: state === 'in-charge' && (outdated[i] === true || unconfirmed.has(toHex(patient))),
        };
      },
    ),
  );
}

/** Gives the keys of the whole record to whoever holds the patient's recovered account. Only a button calls this. */
export async function giveKeys(
  context: WorkerContext,
  input: { patient: string },
): Promise<{ height: number }> {
  const { client, patient, options } = await requireInCharge(context, input.patient);
  const { height } = await client.care.giveKeys(patient, patient, options);
  return { height };
}
