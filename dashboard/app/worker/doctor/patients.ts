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
  patientChartAccess,
  requireInCharge,
  type ChartAccess,
} from '../record/chart-access.ts';

/** What several ask for at a time goes in one request. */
const LINES_CONCURRENT = 48;
/** The first are there long before all could be. */
const LINES_FIRST = 12;

/** Under which the last list is kept; the number counts up when its lines change. */
export const PATIENT_LIST_CACHE_KEY = 'patients 4';

export interface PatientRow {
  id: string;
  person: PatientIdentityView;
  home: string;
  /** `waiting`: the patient has accepted, her keys are still on the way; or has not accepted yet. */
  state: 'in-charge' | 'waiting' | 'proposed' | 'ended';
  sinceHeight: number;
  /** Of the record as it was when this line was made. */
  mark: string;
  /** The patient's account was recovered, and waits for a doctor to give the keys to whoever holds it now. */
  isSealedOut: boolean;
}

/** All patients of the doctor, past and proposed ones too. */
export async function listPatients(context: WorkerContext): Promise<PatientRow[]> {
  const { client } = context.signedIn();
  const last = await loadCachedView<PatientRow[]>(client, PATIENT_LIST_CACHE_KEY);
  if (last !== undefined) context.part(last);
  const lines = await patientRows(context);
  const known = new Map(last?.map((line) => [line.id, line]));
  const people = new Map(last?.map(({ id, person }) => [id, person]));
  const named = (): PatientRow[] =>
    lines.map((line) => ({ ...line, person: people.get(line.id) ?? line.person }));
  await buildRowsIncrementally(
    context,
    lines.filter((line) => line.state === 'in-charge' && !isRowCurrent(line, known.get(line.id))),
    async (self, { id }) => people.set(id, await tryLoadPatientIdentity(self)),
    () => context.part(named()),
  );
  saveCachedView(client, PATIENT_LIST_CACHE_KEY, named());
  return named();
}

/**
 * Makes the lines of a long list side by side, of the state as it was when the list began. `show` gets those that are done each
 * time there are twice as many: the first is soon there, and showing them costs little.
 */
export async function buildRowsIncrementally<Line extends PatientRow, Made>(
  context: WorkerContext,
  lines: readonly Line[],
  make: (self: ChartAccess, line: Line) => Promise<Made>,
  show: (made: Made[]) => void,
): Promise<Made[]> {
  const made: Made[] = [];
  const known = new Map<string, KnownValue>();
  const selves = lines.map(({ id }) => lookingAt(context, id, known));
  // The first do not wait for what the others ask.
  let ahead: Promise<void> | undefined;
  const lookAhead = (): Promise<void> => {
    const rest = selves.slice(LINES_FIRST).map(({ patient }) => patient);
    return context.signedIn().client.records.lookAhead(rest, { signal: context.signal, known });
  };
  const add = async (line: Line, i: number): Promise<void> => {
    const self = selves[i];
    if (self === undefined) return;
    if (i >= LINES_FIRST) await (ahead ??= lookAhead());
    made.push(await make(self, line));
    if (made.length < lines.length && Number.isInteger(Math.log2(made.length))) show([...made]);
  };
  await Promise.all(lines.slice(0, LINES_FIRST).map(add));
  await mapConcurrently(lines.slice(LINES_FIRST), (line, i) => add(line, i + LINES_FIRST), LINES_CONCURRENT);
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

/** Whether a line that was kept still says who this is, and what there is of her. */
export const isRowCurrent = <Line extends PatientRow>(line: PatientRow, known?: Line): known is Line =>
  known?.mark === line.mark && known.person.name !== '';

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
    assignments.map(async ({ patient, status, hasKeys, changedHeight }, i): Promise<PatientRow> => {
      const state =
        status === 'active' ? (hasKeys ? 'in-charge' : 'waiting') : status === 'ended' ? 'ended' : 'proposed';
      const person = await client.people.find(patient, { signal: context.signal });
      return {
        id: toHex(patient),
        person: UNNAMED_PATIENT,
        home: person === undefined ? '' : institutionDisplayName(client, person.home),
        state,
        sinceHeight: changedHeight,
        mark: marks[i] ?? '',
        isSealedOut: state === 'in-charge' && (outdated[i] === true || unconfirmed.has(toHex(patient))),
      };
    }),
  );
}

/** One of many patients: the list writes an audit line for each name that it opens, and none for its searches. */
function lookingAt(context: WorkerContext, patient: string, known: Map<string, KnownValue>): ChartAccess {
  const self = patientChartAccess(context, patient);
  return { ...self, options: { ...self.options, reports: 'openings', known } };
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
