import { calendarDay, DAY_MS } from '#base';
import { fromHex, toHex } from '#crypto';
import {
  buildDisplayContext,
  ClientError,
  isWithheld,
  parseRecordResource,
  type CallOptions,
  type Chart,
  type ChartEntry,
  type Completeness,
  type PhrClient,
  type ShareInit,
  type WithholdResult,
} from '#client/sdk';
import {
  displayResource,
  ENGLISH_DISPLAY_MESSAGES,
  isSafetyRelevant,
  readerMessages,
  renderDisplayLine,
  renderPhrase,
} from '#client/clinical';
import {
  EXIT,
  JSON_OPTION,
  printResult,
  UsageError,
  type Command,
  type CommandArgs,
  type ExitCode,
} from '../command.ts';
import { connectPerson, PERSON_OPTIONS } from '../connect.ts';
import { gapWarning, MONTH_OPTIONS, monthRangeOption, PATIENT_OPTION } from '../filter-options.ts';
import { formatLateEntries, formatNewPregnancy, lateEntriesJson } from './late-entries.ts';

const OPTIONS = { ...PATIENT_OPTION, ...JSON_OPTION, ...PERSON_OPTIONS };
const ENTRY = { '<entry>': 'an id from "phr share entries"' };

export const shareCommand: Command = {
  name: 'share',
  summary: 'see what a share opens, and keep entries out of shares',
  description: `
For the patient, her guardians and the doctors who may share her record. Create and stop shares in the pages or the SDK.
Keeping entries out needs version 6 of the network's rules.

Exit codes: 0 done, 1 error, 2 wrong usage, 3 some copies of an entry could not be checked.`,
  subcommands: [
    { name: 'list', summary: "list the record's shares", options: OPTIONS, run: listShares },
    {
      name: 'view',
      summary: 'print a share as its recipient sees it',
      description: `
Prints the key information and the entries of a running share. With --delegate and --categories instead of a grant, it
prints what such a share would open, including current entries from other months, and grants nothing.`,
      arguments: { '[grant]': 'an id from "phr share list"' },
      options: {
        '--delegate <id>': 'the doctor or researcher who would get the share',
        '--categories <names>': 'its categories, separated by commas',
        '--research': 'it would be for research, not for treatment',
        ...MONTH_OPTIONS,
        ...OPTIONS,
      },
      run: viewShare,
    },
    {
      name: 'late',
      summary: 'list older entries that arrived after a share of the whole history began, and lie outside it',
      description: `
Lists the older entries that a running share of the whole history lacks. It also asks about an entry that may be a new
pregnancy, and is kept out only because an earlier one is.`,
      options: OPTIONS,
      run: listLate,
    },
    {
      name: 'add-late',
      summary: "share those entries' months with the same doctor",
      description: `
Adds the months to your own share. If somebody else gave the share, you give a separate, read-only one that ends at the same
time, and that must be stopped by itself. Entries that are kept out stay out.`,
      arguments: { '<grant>': 'an id from "phr share late"' },
      options: OPTIONS,
      run: addLate,
    },
    {
      name: 'entries',
      summary: 'list entries with their ids, and whether they are kept out',
      arguments: { '[words...]': 'only entries with these words' },
      options: {
        '--withheld': 'only the entries that are kept out',
        '--full-text': 'also look for the words in the text of every note, letter and PDF',
        ...MONTH_OPTIONS,
        ...OPTIONS,
      },
      run: listEntries,
    },
    {
      name: 'withhold',
      summary: 'keep an entry out of running and future shares',
      description: `
Keeps an entry out of every share, with its versions and files. Recipients can see that a list is incomplete, and keep what
they have opened. Doctors in charge, care teams and emergencies see it as before. The command lists the other entries in
which it finds the name, which stay shared.`,
      arguments: ENTRY,
      options: {
        '--yes': 'proceed even for an allergy, medicine, directive or alert, or if other readings go too',
        ...OPTIONS,
      },
      run: withhold,
    },
    {
      name: 'allow',
      summary: 'allow an entry in shares again',
      arguments: ENTRY,
      options: OPTIONS,
      run: allow,
    },
  ],
};

interface Session {
  readonly client: PhrClient;
  readonly patient: Uint8Array;
  readonly chart: Chart;
  readonly call: CallOptions;
}

interface EntryRow {
  readonly id: string;
  readonly text: string;
  readonly isSafetyRelevant: boolean;
  readonly isWithheld: boolean;
}

async function listShares(args: CommandArgs): Promise<ExitCode> {
  const { chart, call } = await openChart(args);
  const shares = (await chart.shares(call)).map(
    ({ grant, delegate, state, mayTreat, expiresAtMs, terms }) => ({
      grant: toHex(grant),
      delegate: toHex(delegate),
      state,
      mayTreat,
      expiresAtMs,
      terms: terms && { ...terms, enrolment: undefined },
    }),
  );
  const lines = shares.map(
    ({ grant, delegate, state, mayTreat, expiresAtMs, terms }) =>
      `${grant}  ${state}, end date ${calendarDay(expiresAtMs)}\n` +
      `  with ${delegate}${mayTreat ? ', who may also treat' : ''}\n  ${terms?.categories.join(', ') ?? 'terms unknown'}\n`,
  );
  return printResult(args, { shares }, lines.join('') || 'This record has no shares.\n');
}

async function viewShare(args: CommandArgs): Promise<ExitCode> {
  const share = shareArgument(args);
  const own = await openChart(args);
  const chart = await own.chart.viewShare(share, own.call);
  const found = await chart.search({}, own.call);
  const keyInformation = await chart.keyInformation(own.call).catch((error: unknown) => {
    // The share has none of the categories that key information comes from.
    if (error instanceof ClientError && error.code === 'no-access') return undefined;
    throw error;
  });
  const sections = keyInformation?.sections.map(({ id, lines }) => ({ id, lines })) ?? [];
  const entries = await entryRows({ ...own, chart }, found.entries);
  const summary = sections.flatMap(({ id, lines }) => [
    `${renderPhrase({ word: `section.${id}` }, ENGLISH_DISPLAY_MESSAGES)}\n`,
    ...lines.map((line) => `  ${line}\n`),
  ]);
  const gaps = warnAboutGaps(args, found);
  return printResult(args, { sections, entries, gaps }, `${summary.join('')}\n${rowsText(entries)}`);
}

async function listLate(args: CommandArgs): Promise<ExitCode> {
  const session = await openChart(args);
  const found = await session.chart.lateEntries({ ...session.call, limit: Number.POSITIVE_INFINITY });
  const [shares, texts]: [object[], string[]] = [[], []];
  for (const late of found.shares) {
    const entries = await entryRows(session, late.entries);
    shares.push({ ...lateEntriesJson(late), entries });
    texts.push(formatLateEntries(late, args.options.text('patient')) + rowsText(entries));
  }
  const pregnancies = await entryRows(session, found.pregnancies);
  for (const row of pregnancies)
    texts.push(formatNewPregnancy(row.id, args.options.text('patient')) + rowsText([row]));
  const text = texts.join('\n') || 'No late entries found.\n';
  return printResult(args, { shares, pregnancies, gaps: warnAboutGaps(args, found) }, text);
}

async function addLate(args: CommandArgs): Promise<ExitCode> {
  const named = idArgument(args);
  const { chart, call } = await openChart(args);
  const shared = await chart.shareLateEntries({ grant: named }, call);
  const grant = shared === undefined ? null : toHex(shared);
  const where = grant === toHex(named) ? 'Added to the share' : 'Shared separately as';
  return printResult(args, { grant }, grant === null ? 'Nothing is left to share.\n' : `${where} ${grant}\n`);
}

function shareArgument(args: CommandArgs): Uint8Array | ShareInit {
  const { options, positionals } = args;
  const isPlanned =
    options.flag('research') ||
    ['delegate', 'categories', 'from', 'to'].some((name) => options.text(name) !== undefined);
  if (isPlanned === positionals.length > 0)
    throw new UsageError('give either a grant, or --delegate and --categories');
  if (!isPlanned) return idArgument(args);
  return {
    delegate: options.requiredId('delegate'),
    categories: options.requiredText('categories').split(','),
    ...monthRangeOption(options, Date.now(), 'now'),
    ...(options.flag('research') && { purpose: 'HRESCH' }),
    includeCurrent: true,
    expiresAtMs: Date.now() + 30 * DAY_MS,
  };
}

async function listEntries(args: CommandArgs): Promise<ExitCode> {
  const { options, positionals } = args;
  const query = {
    text: positionals.join(' '),
    ...(options.flag('full-text') && { fullText: 'all' as const, wordForms: true }),
    ...monthRangeOption(options, Date.now()),
  };
  const session = await openChart(args);
  const found = await session.chart.search(query, { ...session.call, isExhaustive: true });
  const entries = (await entryRows(session, found.entries)).filter(
    (row) => row.isWithheld || !options.flag('withheld'),
  );
  return printResult(args, { entries, gaps: warnAboutGaps(args, found) }, rowsText(entries));
}

async function withhold(args: CommandArgs): Promise<ExitCode> {
  const entry = idArgument(args);
  const session = await openChart(args);
  const { chart, call } = session;
  if (!args.options.flag('yes')) {
    const { entries, otherReadings } = await chart.withhold(entry, { ...call, dryRun: true });
    const planned = await entryRows(session, entries);
    if (otherReadings)
      throw new UsageError(
        `these entries hold the same readings, and ${otherReadings} more:\n${rowsText(planned)}add --yes to keep them all out`,
      );
    if (planned.some((row) => row.isSafetyRelevant))
      throw new UsageError(
        'a doctor who cannot see an allergy, medicine, directive or alert may give harmful or unwanted treatment; add --yes to keep it out anyway',
      );
  }
  return await reportChange(args, session, await chart.withhold(entry, { ...call, withMentions: true }));
}

async function allow(args: CommandArgs): Promise<ExitCode> {
  const entry = idArgument(args);
  const session = await openChart(args);
  return await reportChange(args, session, await session.chart.stopWithholding(entry, session.call));
}

async function reportChange(args: CommandArgs, session: Session, changed: WithholdResult): Promise<ExitCode> {
  const entries = await entryRows(session, changed.entries);
  const mentions = changed.mentions && (await entryRows(session, changed.mentions.entries));
  const named = mentions?.length
    ? `\nThese entries name it too, and stay shared:\n${rowsText(mentions)}`
    : '';
  if (changed.mentions?.complete === false)
    args.io.err('Some records were not searched for its name. Use "phr share entries --full-text".\n');
  printResult(args, { entries, mentions, gaps: warnAboutGaps(args, changed) }, rowsText(entries) + named);
  return changed.complete ? EXIT.ok : EXIT.degraded;
}

async function openChart(args: CommandArgs): Promise<Session> {
  const named = args.options.id('patient');
  const client = await connectPerson(args);
  const patient = named ?? client.keys.id;
  return { client, patient, chart: client.chart({ patient }), call: { signal: args.io.signal } };
}

function idArgument({ positionals: [id = ''] }: CommandArgs): Uint8Array {
  if (!/^[0-9a-f]{64}$/.test(id)) throw new UsageError('an id has 64 hex digits');
  return fromHex(id);
}

async function entryRows(
  { client, patient, chart, call }: Session,
  entries: readonly ChartEntry[],
): Promise<EntryRow[]> {
  const records = await chart.records.open(
    entries.map(({ hit }) => hit),
    call,
  );
  const context = buildDisplayContext([...chart.records.opened.values()], undefined, { calendar: 'reader' });
  const marks = await client.records.marks({ patient }, call);
  return records.map((record) => {
    const resource = parseRecordResource(record);
    return {
      id: toHex(record.hit.recordId),
      text: renderDisplayLine(displayResource(resource, context), readerMessages()),
      isSafetyRelevant: isSafetyRelevant(resource, context),
      isWithheld: isWithheld(marks, record.hit.recordId),
    };
  });
}

const rowsText = (rows: readonly EntryRow[]): string =>
  rows.map((row) => `${row.id}  ${row.isWithheld ? 'kept out' : 'allowed '}  ${row.text}\n`).join('') ||
  'No entries found.\n';

function warnAboutGaps({ io }: CommandArgs, { missing }: Completeness): string[] {
  for (const { reason } of missing) io.err(gapWarning(reason));
  return missing.map(({ reason }) => reason);
}
