/** Goes through a clinician's patients for a recall list. The charts are opened on her device, and nothing of them is saved. */
import { DAY_MS, HOUR_MS } from '#base';
import { equalBytes, toHex } from '#crypto';
import { parseConditions } from '#client/clinical';
import { ClientError, errorFor } from '#node/api';
import { nowOf } from '../../network/environment.ts';
import { throwIfAborted, type CallOptions } from '../../network/transport/call-options.ts';
import { isTransientError } from '../../network/transport/retry.ts';
import { tolerateFailure } from '../../network/transport/tolerate-failure.ts';
import { mapPerTerm } from '../../reading/cache/per-client.ts';
import { checkTest } from '../../reading/measurements/read-test.ts';
import { nameOf, patientsIn, type PatientInCare } from '../patients.ts';
import type { TeamworkClient } from '../teamwork-client.ts';
import { currentCareIndex, type CareIndex } from '../worklist/care-index.ts';
import { byPersonName } from '../worklist/patient-names.ts';
import { recallCsv } from './csv.ts';
import { dueOf } from './due.ts';
import { readFirstPatients } from './first-patients.ts';
import { readChart, type ChartFindings, type ChartQuestion } from './read-chart.ts';
import type {
  RecallList,
  RecallOptions,
  RecallProgress,
  RecallQuery,
  RecallRow,
  UncheckedChart,
} from './recall-list.ts';

/** The first rows are shown early. Each later batch is twice as large, up to the audit lines that one request takes. */
const FIRST_BATCH_PATIENTS = 8;
const BATCH_PATIENTS_MAX = 32;
const MONTHS_MAX = 1_200;

interface Remembered {
  /** The chart's version and the question. */
  readonly mark: string;
  readonly findings: ChartFindings;
  readonly readMs: number;
  readonly reportedMs: number;
}

/** Each chart's last findings, for one sign-in. They last a day, because a condition can end and a date can arrive. */
const remembered = mapPerTerm<Remembered>();

const invalid = (what: string): ClientError => new ClientError('input-invalid', { what });

function checkRecall({ condition, test, unit, above, below, olderThanMonths: months }: RecallQuery): void {
  if (parseConditions(condition).length === 0) throw invalid('condition must be a name or a code');
  checkTest(test, unit);
  const limits = [above, below].filter((limit) => limit !== undefined);
  if (!limits.every(Number.isFinite)) throw invalid('above and below must be numbers');
  if (limits.length > 0 && unit === undefined) throw invalid('above and below need a unit');
  if ((below ?? -Infinity) > (above ?? Infinity)) throw invalid('below must not be greater than above');
  if (months !== undefined && !(Number.isInteger(months) && months > 0 && months <= MONTHS_MAX))
    throw invalid(`olderThanMonths must be a whole number from 1 to ${MONTHS_MAX}`);
}

/** See `PhrClient.recall`. */
export async function listRecall(
  client: TeamworkClient,
  query: RecallQuery,
  { onPartial, onProgress, ...options }: RecallOptions,
): Promise<RecallList> {
  checkRecall(query);
  const { team } = query;
  const isAsked = ({ teams }: PatientInCare): boolean => !team || teams.some((id) => equalBytes(id, team));
  const run = new RecallRun(client, query, options);
  let size = FIRST_BATCH_PATIENTS;
  const checkAll = async (patients: readonly PatientInCare[], total?: number): Promise<void> => {
    for (let from = 0; from < patients.length; from += size, size = Math.min(2 * size, BATCH_PATIENTS_MAX)) {
      throwIfAborted(options);
      await run.check(patients.slice(from, from + size));
      const list = run.progress();
      if (total !== undefined) onProgress?.({ what: 'searched', done: list.done, total });
      if (list.done !== total) onPartial?.({ ...list, total });
    }
  };
  const first = onPartial ? (await readFirstPatients(client, options)).filter(isAsked) : [];
  await checkAll(first);

  const index = await run.index();
  if (team && !index.teamIds.includes(toHex(team))) throw errorFor('not-in-team');
  const checked = new Set(first.map(({ patient }) => toHex(patient)));
  const rest = (await patientsIn(index)).filter((one) => isAsked(one) && !checked.has(toHex(one.patient)));
  const total = first.length + rest.length;
  await checkAll(rest, total);
  const list = { ...run.progress(), total };
  return { ...list, complete: list.unchecked.length === 0, csv: recallCsv(list) };
}

class RecallRun {
  readonly #client: TeamworkClient;
  readonly #query: RecallQuery;
  readonly #question: ChartQuestion;
  readonly #options: CallOptions;
  readonly #rows: RecallRow[] = [];
  readonly #unchecked: UncheckedChart[] = [];
  #index: Promise<CareIndex> | undefined;
  #done = 0;
  #opened = 0;

  constructor(client: TeamworkClient, query: RecallQuery, options: CallOptions) {
    const { condition, test, unit } = query;
    this.#client = client;
    this.#query = query;
    this.#question = { conditions: parseConditions(condition), test, unit, nowMs: nowOf(client) };
    this.#options = options;
  }

  /** The whole list of patients, which is loaded when it is first needed. */
  index(): Promise<CareIndex> {
    return (this.#index ??= currentCareIndex(this.#client, this.#options));
  }

  progress(): Omit<RecallProgress, 'total'> {
    const byName = (a: RecallRow | UncheckedChart, b: RecallRow | UncheckedChart): number =>
      byPersonName(a.person, b.person);
    return {
      rows: this.#rows.sort(byName).slice(),
      unchecked: this.#unchecked.sort(byName).slice(),
      done: this.#done,
      opened: this.#opened,
    };
  }

  /** @throws ClientError if the node fails every one of these charts, which waiting for the others would not cure */
  async check(batch: readonly PatientInCare[]): Promise<void> {
    const readable = batch.filter(({ hasKeys }) => hasKeys);
    const reading = { ...this.#options, known: new Map() };
    const changed = readable
      .filter((one) => this.#remembered(one) === undefined)
      .map(({ patient }) => patient);
    if (changed.length > 0)
      await this.#client.records.lookAhead(changed, reading).catch(tolerateFailure(reading));
    const outcomes = await Promise.allSettled(readable.map((one) => this.#read(one, reading)));
    throwIfAborted(this.#options);
    const outages = outcomes.flatMap((one) =>
      one.status === 'rejected' && isTransientError(one.reason) ? [one] : [],
    );
    if (outages.length >= Math.max(FIRST_BATCH_PATIENTS, outcomes.length)) throw outages[0]?.reason;

    const add = async (one: PatientInCare): Promise<void> => {
      const { patient, grant } = one;
      const outcome = outcomes[readable.indexOf(one)];
      const findings = outcome?.status === 'fulfilled' ? outcome.value : undefined;
      if (findings) this.#addRow(one, findings);
      if (findings?.complete) return;
      const unread = grant ? 'shared' : 'no-keys';
      const person = findings?.person.name
        ? findings.person
        : await nameOf(await this.index(), one, this.#options);
      const reason = findings ? 'incomplete' : outcome ? 'failed' : unread;
      this.#unchecked.push({ patient, person, reason, ...(grant && { grant }) });
    };
    await Promise.all(batch.map(add));
    this.#done += batch.length;
  }

  #markOf({ version }: PatientInCare): string {
    const { condition, test, unit } = this.#query;
    return JSON.stringify([version, condition, test, unit]);
  }

  #remembered(one: PatientInCare): Remembered | undefined {
    const last = remembered(this.#client).get(toHex(one.patient));
    return last?.mark === this.#markOf(one) && this.#question.nowMs < last.readMs + DAY_MS ? last : undefined;
  }

  /** Resolves once the patient's access history has the recall, as a search that names its records. */
  async #read(one: PatientInCare, reading: CallOptions): Promise<ChartFindings> {
    const client = this.#client;
    const { nowMs } = this.#question;
    const last = this.#remembered(one);
    if (last && nowMs < last.reportedMs + HOUR_MS) return last.findings;
    const findings = last?.findings ?? (await readChart(client, one.patient, this.#question, reading));
    await client.records.report(one.patient, findings.records, 'search', {
      ...this.#options,
      reports: 'later',
    });
    if (last === undefined) this.#opened += 1;
    const times = { readMs: last?.readMs ?? nowMs, reportedMs: nowMs };
    if (findings.complete)
      remembered(client).set(toHex(one.patient), { mark: this.#markOf(one), findings, ...times });
    return findings;
  }

  #addRow({ patient, person: listed }: PatientInCare, { match, complete, person }: ChartFindings): void {
    const due = match && dueOf(match, this.#query, this.#question.nowMs);
    if (match === undefined || due === undefined) return;
    const { phone, condition, mayHaveDied } = match;
    const hasDoubt = (condition.doubt ?? due.other) !== undefined || due.reasons.includes('not-compared');
    this.#rows.push({
      patient,
      person: person.name === '' ? listed : person,
      phone,
      condition,
      ...due,
      ...(mayHaveDied && { mayHaveDied }),
      isDoubtful: hasDoubt || mayHaveDied || !complete,
    });
  }
}
