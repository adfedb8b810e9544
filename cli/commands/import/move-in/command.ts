/** `phr import --team`: moves a practice's charts in. */
import { createHash } from 'node:crypto';
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { sleep } from '#base';
import { toHex } from '#crypto';
import { isSameId, RULES, rulesAt, STATE, stateKeys } from '#consensus/ledger';
import { ClientError, completeProfile, type ImportReport, type PhrClient } from '#client/sdk';
import { RecordsError, type ImportAnswers } from '#client/clinical';
import { EXIT, jsonLine, UsageError, type CommandArgs, type ExitCode } from '../../../command.ts';
import { connectPerson, retryTimeoutOption } from '../../../connect.ts';
import { ProgressDisplay } from '../../../terminal/progress.ts';
import { wrapLine } from '../../../terminal/text.ts';
import { plural } from '../../member/proposal-text.ts';
import { chosenTeam, printable } from '../../team.ts';
import { importFilesAs } from '../import-files.ts';
import type { ImportInputFile } from '../input-files.ts';
import { fileErrorAsSkipped } from '../preview.ts';
import { listChartSources, surveyCharts, type Chart, type SurveyedChart } from './charts.ts';
import { checkAndEnrol, resumeEnrolment, type Enroller } from './enrol.ts';
import { PatientList, profileOf } from './match.ts';
import {
  needsAttention,
  reportLines,
  summaryOf,
  type ChartRow,
  type Outcome,
  type Stored,
  type Waiting,
} from './outcome.ts';
import { MoveInState } from './state.ts';

const STATE_FILE = '.move-in.phr-checkpoint';
/** The node's clock may be behind this machine's. */
const PAUSE_MS_MIN = 30_000;
const OTHER_OPTIONS = ['patient', 'about', 'undo', 'as-document'];

export async function moveIn(args: CommandArgs, answers: ImportAnswers): Promise<ExitCode> {
  const { options, positionals, io } = args;
  const other = OTHER_OPTIONS.find(
    (name) => options.text(name) ?? (options.flag(name) || options.list(name)[0]),
  );
  if (other) throw new UsageError(`--team and --${other} cannot be used together`);
  const { folder, sources } = listChartSources(io.cwd, positionals);
  const state = new MoveInState(options.path('checkpoint') ?? join(folder, STATE_FILE));
  const client = await connectPerson(args);
  const team = await importingTeam(client, args);
  if (!options.flag('dry-run')) state.compact();

  const display = new ProgressDisplay(io, options.flag('json'));
  const call = { signal: io.signal, patienceMs: retryTimeoutOption(options) };
  const run = new MoveIn(
    args,
    answers,
    { client, team, state, options: call, isAnyway: options.flag('anyway') },
    display,
  );
  try {
    const charts: SurveyedChart[] = [];
    for (const [i, source] of sources.entries()) {
      display.show(() => `Reading ${i + 1} of ${sources.length}`);
      for (const chart of await surveyCharts(source, {
        ...answers,
        subject: 'Patient/you',
        signal: io.signal,
      }))
        charts.push(chart);
    }
    await run.all(charts);
  } finally {
    display.end();
    // An interrupted run reports what it did.
    if (run.rows.length > 0) printReport(args, run.rows);
  }
  if (!options.flag('dry-run')) state.compact();
  return run.rows.some(needsAttention) ? EXIT.degraded : EXIT.ok;
}

/** @throws UsageError */
async function importingTeam(client: PhrClient, args: CommandArgs): Promise<Uint8Array> {
  const options = { signal: args.io.signal };
  const id = await chosenTeam(client, args);
  const team = (await client.teams.mine(options)).find((one) => toHex(one.id) === toHex(id));
  if (team === undefined || team.job === 'receptionist' || team.scope !== 'full')
    throw new UsageError("--team takes a team in which you can write patients' records");
  const { get, height } = await client.read([stateKeys.rules()], options);
  if (rulesAt(get, height + 1) < RULES.deskDetails)
    throw new UsageError('--team needs version 8 of the rules');
  return id;
}

function printReport({ options, io }: CommandArgs, rows: readonly ChartRow[]): void {
  const isDryRun = options.flag('dry-run');
  if (options.flag('json')) return io.out(jsonLine({ isDryRun, ...summaryOf(rows), charts: rows }));
  const lines = reportLines(rows, isDryRun).map(printable);
  io.out(lines.map((line) => `${line.startsWith(' ') ? line : wrapLine(line, io.outColumns)}\n`).join(''));
}

/** The usual text of `nothing-found` points to the file's report, which is not printed here. */
const fileErrorText = (error: RecordsError): string =>
  error.code === 'nothing-found' ? 'The file has no usable entries.' : fileErrorAsSkipped(error).text;

class MoveIn {
  readonly #args: CommandArgs;
  readonly #answers: ImportAnswers;
  readonly #job: Enroller;
  readonly #display: ProgressDisplay;
  readonly #rows = new Map<SurveyedChart, ChartRow>();
  #list = new PatientList();
  /** Set once a check of this round could not run, so that no more are asked for. */
  #waiting: Waiting | undefined;

  constructor(args: CommandArgs, answers: ImportAnswers, job: Enroller, display: ProgressDisplay) {
    this.#args = args;
    this.#answers = answers;
    this.#job = job;
    this.#display = display;
  }

  get rows(): ChartRow[] {
    return [...this.#rows.values()];
  }

  /** Goes through the charts in rounds. Those of known patients never wait for the checks of new ones. */
  async all(charts: readonly SurveyedChart[]): Promise<void> {
    const { io, options } = this.#args;
    for (let left = charts; ;) {
      const waiting = await this.#round(left, charts.length);
      left = left.filter((chart) => this.#rows.get(chart)?.outcome === 'waiting');
      if (waiting?.untilMs === undefined || retryTimeoutOption(options) === 0) return;
      this.#display.end();
      const until = new Date(waiting.untilMs).toISOString();
      io.err(`Waiting until ${until} with ${plural(left.length, 'chart')} left: ${waiting.detail}.\n`);
      await sleep(Math.max(waiting.untilMs - Date.now(), PAUSE_MS_MIN), io.signal);
    }
  }

  async #round(charts: readonly SurveyedChart[], total: number): Promise<Waiting | undefined> {
    await this.#readList();
    this.#waiting = undefined;
    let done = total - charts.length;
    for (const chart of charts) {
      this.#args.io.signal.throwIfAborted();
      this.#display.show(() => `${done} of ${plural(total, 'chart')}  ${printable(chart.name)}`);
      const outcome = 'doubt' in chart ? chart.doubt : await this.#one(chart);
      this.#rows.set(chart, { file: chart.name, ...outcome });
      if (outcome.outcome !== 'waiting') done += 1;
    }
    return this.#waiting;
  }

  /** The desk goes on enrolling, so each round reads the list again. */
  async #readList(): Promise<void> {
    const { client, team, options } = this.#job;
    const { entries, missing } = await client.roster.list(team, options);
    const { get } = await client.read(
      [STATE.team.key(team), ...entries.map(({ patient }) => STATE.person.key(patient))],
      options,
    );
    const home = STATE.team.read(get, team)?.home;
    this.#list = new PatientList();
    for (const entry of entries) {
      const isGuest = home !== undefined && !isSameId(STATE.person.read(get, entry.patient)?.home, home);
      this.#list.add({ ...entry, patient: toHex(entry.patient), isGuest });
    }
    if (missing.length > 0 && this.#rows.size === 0)
      this.#args.io.err(
        `Warning: the team's list lacks the names of ${plural(missing.length, 'patient')}, who cannot be matched by number. "phr team patients --fill" adds them.\n`,
      );
  }

  async #one(chart: Chart): Promise<Outcome> {
    const { options } = this.#args;
    const profile = profileOf(chart.patients, options.text('number-system'));
    if ('outcome' in profile) return profile;
    const { state } = this.#job;
    const key = this.#keyOf(profile.number, profile.family, profile.given, profile.birthDate);
    const isBegun = state.get(key)?.cardRoot !== undefined && !options.flag('dry-run');
    try {
      let enrolled = isBegun ? await resumeEnrolment(this.#job, key, profile) : undefined;
      if (enrolled === undefined) {
        const known = this.#list.match(profile, chart.patients);
        if (known) return 'outcome' in known ? known : await this.#store(chart, known.patient, 'matched');
        const matches = state.get(key)?.matches;
        if (matches) return { outcome: 'doubtful', reason: 'registered', matches };
        // A check that leads to no enrolment is not refunded, so bad details must fail first.
        completeProfile(profile);
        if (options.flag('dry-run')) {
          this.#list.add({ ...profile, patient: undefined });
          return { outcome: 'enrolled' };
        }
        const result = this.#waiting ?? (await checkAndEnrol(this.#job, key, profile));
        if ('outcome' in result) return result.outcome === 'waiting' ? (this.#waiting = result) : result;
        enrolled = result;
      }
      const patient = toHex(enrolled.patient);
      this.#list.add({ ...profile, patient });
      return {
        ...(await this.#store(chart, patient, 'enrolled')),
        ...(!enrolled.isFindable && { isFindable: false }),
      };
    } catch (error) {
      if (!(error instanceof ClientError) || error.code !== 'input-invalid') throw error;
      return { outcome: 'doubtful', reason: 'details-missing', detail: error.message };
    }
  }

  async #store({ files }: Chart, patient: string | undefined, outcome: Stored['outcome']): Promise<Stored> {
    const { io, options } = this.#args;
    const { client, state } = this.#job;
    if (patient === undefined) return { outcome };
    const versions = files.map(({ name, size, path, rest }) => [
      name,
      size,
      rest ? rest.documents.flatMap((one) => one.files.map((file) => file.name)) : statSync(path).mtimeMs,
    ]);
    const key = this.#keyOf(
      patient,
      this.#answers,
      options.text('label'),
      options.flag('restore-erased'),
      versions,
    );
    const earlier = state.get(key)?.rejected;
    if (earlier !== undefined) return { outcome: 'unchanged', patient, rejected: earlier };
    if (options.flag('dry-run') || files.length === 0) return { outcome, patient };

    const counts = { stored: 0, alreadyPresent: 0, rejected: 0, urgent: 0 };
    let failure: string | undefined;
    const onReport = (report: ImportReport): void => {
      for (const field of ['stored', 'alreadyPresent', 'rejected', 'urgent'] as const)
        counts[field] += report[field];
      if (report.questions.length > 0) failure = 'a table has open questions';
      if (report.failure) failure = 'the file breaks off';
      if (report.people.some(({ isTaken }) => !isTaken)) failure = "some entries may be somebody else's";
    };
    const onError = ({ name }: ImportInputFile, error: RecordsError): void => {
      failure = `${name}: ${fileErrorText(error)}`;
    };
    const args = {
      io: { ...io, ask: undefined, columns: undefined },
      options: options.with({ patient, checkpoint: undefined }),
      positionals: [],
    };
    try {
      if ((await importFilesAs(args, client, files, this.#answers, { onReport, onError })) !== EXIT.ok)
        failure ??= "some files may be somebody else's";
    } catch (error) {
      // One chart's failure must not stop the others, but a node that is away stops them all.
      const isHers =
        error instanceof ClientError &&
        ['refused', 'no-access', 'input-invalid', 'record-invalid'].includes(error.code);
      if (error instanceof RecordsError) failure = fileErrorText(error);
      else if (isHers || error instanceof UsageError) failure = error.message;
      else throw error;
    }
    if (failure === undefined) state.set({ key, rejected: counts.rejected });
    return { outcome, patient, ...counts, ...(failure !== undefined && { failure }) };
  }

  #keyOf(...parts: unknown[]): string {
    return createHash('sha256').update(this.#job.team).update(JSON.stringify(parts)).digest('hex');
  }
}
