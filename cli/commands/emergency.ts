import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { MINUTE_MS } from '#base';
import { toHex } from '#crypto';
import { EMERGENCY_REASONS, EMERGENCY_VERDICTS, verdictOf } from '#consensus/ledger';
import { EntryLinker, RecordsError } from '#client/clinical';
import {
  currentRecords,
  mapConcurrently,
  SUMMARY_KEYWORD,
  type PhrClient,
  type RecordContent,
  type SummaryStatus,
} from '#client/sdk';
import {
  EXIT,
  JSON_OPTION,
  jsonLine,
  printResult,
  required,
  UsageError,
  type Command,
  type CommandContext,
  type ExitCode,
} from '../command.ts';
import { asPerson, PERSON_OPTIONS } from '../connect.ts';
import { requireUnusedPath } from '../files/atomic-write.ts';
import { gapWarning, PATIENT_OPTION } from '../filter-options.ts';

const MINUTES_DEFAULT = 120;
const MINUTES_MAX = 72 * 60;
/** The file modes that make decrypted records readable only by their owner. */
const PRIVATE_MODE = 0o600;
const PRIVATE_DIRECTORY_MODE = 0o700;

const UNCONFIRMED = 'the summary may be out of date: an allergy, medication or condition may be missing';
const LIVE =
  'the summary may be out of date, so the current allergies, medicines and conditions are in files of their own';
/** Reasons why the opened records may be incomplete. */
const GAPS: Readonly<Record<SummaryStatus, string>> = {
  current: 'only part of the emergency records was opened',
  devices: 'the summary leaves out what devices have recorded since it was last checked',
  behind: UNCONFIRMED,
  unknown: UNCONFIRMED,
  off: UNCONFIRMED,
};

type Subcommand = (client: PhrClient, args: CommandContext) => Promise<ExitCode>;

/** Lists the emergencies that concern the user, newest first, with the action required. */
const list: Subcommand = async (client, { options, io }) => {
  const { signal } = io;
  const limit = options.integer('limit', { min: 1, max: 999_999_999 });
  const { entries: notices, older } = await client.emergencies.newest({
    signal,
    ...(limit ? { limit } : {}),
  });
  if (older > 0) io.err(`${older} older emergencies were not checked: omit --limit to see all\n`);
  // Each reason is stored in a separate block. A damaged or unreachable one must not hide its emergency from
  // the list.
  const texts = await mapConcurrently(notices, async ({ emergency }) => {
    if (emergency.text === null) return null;
    const reason = await client.emergencies.reason(emergency.id, { signal }).catch(() => undefined);
    return reason?.kind === 'text' ? reason.text : null;
  });
  const lines = notices.map(({ emergency, duty }, i) => ({
    emergency: toHex(emergency.id),
    duty,
    phase: emergency.phase,
    reason: emergency.reason,
    text: texts[i] ?? null,
    patient: toHex(emergency.patient),
    doctor: toHex(emergency.doctor),
    time: new Date(emergency.timeMs).toISOString(),
    expires: emergency.expiresAtMs === null ? null : new Date(emergency.expiresAtMs).toISOString(),
    verdict: verdictOf(emergency.reviews),
    reviews: emergency.reviews.map(({ by, verdict }) => ({ by: toHex(by), verdict })),
  }));
  if (options.flag('json')) io.out(jsonLine(lines));
  else if (lines.length + older === 0) io.out('no emergencies involve you (proven)\n');
  else
    for (const { emergency, duty, phase, reason, text, patient, time, verdict } of lines)
      io.out(
        `${emergency}  ${time}  ${verdict ?? phase}  ${reason}  patient ${patient.slice(0, 16)}  ${duty}\n` +
          (text === null ? '' : `  ${JSON.stringify(text)}\n`),
      );
  return EXIT.ok;
};

const unusual: Subcommand = async (client, { options, io }) => {
  const { findings, incomplete } = await client.emergencies.unusual({ signal: io.signal });
  for (const institution of incomplete)
    io.err(`institution ${toHex(institution)} has so many requests that the oldest were not checked\n`);
  const rows = findings.map(({ institution, doctor, emergencies, fromMs, untilMs, usual }) => ({
    institution: toHex(institution),
    doctor: doctor && toHex(doctor),
    from: new Date(fromMs).toISOString(),
    until: new Date(untilMs).toISOString(),
    usual: Number(usual.toFixed(1)),
    emergencies: emergencies.map(toHex),
  }));
  if (options.flag('json')) io.out(jsonLine(rows));
  else if (rows.length + incomplete.length === 0)
    io.out('no unusual numbers of emergencies in the last 30 days (proven)\n');
  else
    for (const { institution, doctor, from, until, usual, emergencies } of rows)
      io.out(
        `${doctor === null ? `institution ${institution}` : `doctor ${doctor}`}\n` +
          `  ${emergencies.length} emergencies from ${from} to ${until}; usually ${usual} a day\n`,
      );
  return EXIT.ok;
};

const ask: Subcommand = async (client, { options, io }) => {
  const reason = options.requiredChoice('reason', EMERGENCY_REASONS);
  const minutes = options.integer('minutes', { min: 1, max: MINUTES_MAX }) ?? MINUTES_DEFAULT;
  const patient = options.requiredId('patient');
  const request = { patient, reason, text: options.requiredText('text'), lifetimeMs: minutes * MINUTE_MS };
  const { emergency, height } = await client.emergencies.request(request, { signal: io.signal });
  return printStep(
    { options, io },
    emergency,
    height,
    'requested; an administrator must countersign within one hour',
  );
};

const countersign: Subcommand = async (client, args) => {
  const emergency = args.options.requiredId('emergency');
  const { height } = await client.emergencies.countersign(emergency, { signal: args.io.signal });
  return printStep(args, emergency, height, 'countersigned: it runs');
};

const end: Subcommand = async (client, args) => {
  const emergency = args.options.requiredId('emergency');
  const { height } = await client.emergencies.end(emergency, { signal: args.io.signal });
  return printStep(args, emergency, height, 'ended');
};

const review: Subcommand = async (client, args) => {
  const emergency = args.options.requiredId('emergency');
  const verdict = args.options.requiredChoice('verdict', EMERGENCY_VERDICTS);
  const { height } = await client.emergencies.review(emergency, verdict, { signal: args.io.signal });
  return printStep(args, emergency, height, `reviewed: ${verdict}`);
};

/** Opens the records through the institutions and writes them to a new directory. */
const open: Subcommand = async (client, { options, io }) => {
  const emergency = options.requiredId('emergency');
  const directory = options.requiredPath('out');
  requireUnusedPath(directory);
  const given = options.list('keyword');
  const keywords = given.length === 0 ? '*' : given;
  const opened = await client.emergencies.open(emergency, { signal: io.signal, keywords });
  // Keep the summaries even if they are outdated. An outdated summary is better than none, and a warning is
  // printed for it.
  const summaries = opened.records.filter((one) =>
    one.keywords.some(({ keyword }) => keyword === SUMMARY_KEYWORD),
  );
  const records = new Set([...summaries, ...currentRecords(opened.records)]);
  mkdirSync(directory, { mode: PRIVATE_DIRECTORY_MODE });
  const write = (name: string, bytes: Uint8Array): void =>
    writeFileSync(join(directory, name), bytes, { flag: 'wx', mode: PRIVATE_MODE });
  for (const { hit, resource, mediaType } of asStandalone([...records]))
    write(`${toHex(hit.recordId).slice(0, 16)}.${mediaType.includes('json') ? 'json' : 'bin'}`, resource);
  for (const [i, receipt] of opened.receipts.entries()) write(`receipt-${i + 1}.json`, receipt);
  for (const { node, code } of opened.refusals)
    io.err(`${node.slice(0, 16)} did not release its key share: ${code}\n`);
  for (const { node } of opened.liars) io.err(`${toHex(node).slice(0, 16)} released an invalid key share\n`);
  const { complete, summary, isLive, hasUnreadable } = opened;
  if (!complete && !(hasUnreadable && summary === 'current'))
    io.err(`warning: ${isLive ? LIVE : GAPS[summary]}\n`);
  if (hasUnreadable) io.err(gapWarning('unreadable'));
  if (opened.unavailable.length > 0) io.err(gapWarning('unavailable'));
  const report = {
    records: records.size,
    receipts: opened.receipts.length,
    complete,
    summary,
    out: directory,
  };
  const text = `${report.records} records and ${report.receipts} receipts in ${directory}\n`;
  return printResult({ options, io }, report, text);
};

/**
 * Wraps an import in a Bundle if it would be misread without its origin, as an NDJSON export does. A prescription may
 * name its medicine only by a full URL, or by an id that two sources use.
 */
function asStandalone(records: readonly RecordContent[]): RecordContent[] {
  const linker = new EntryLinker();
  const entries = records.map(({ resource: bytes, origin }) => {
    if (origin === undefined) return undefined;
    try {
      linker.note({ bytes, origin });
      return { bytes, origin };
    } catch (error) {
      // A record that is not FHIR is written as it is.
      if (error instanceof RecordsError) return undefined;
      throw error;
    }
  });
  return records.map((record, i) => {
    const entry = entries[i];
    return entry ? { ...record, resource: linker.line(entry).bytes } : record;
  });
}

/** Run by a reader after an emergency, to create a new key generation and a new deposit. */
const renew: Subcommand = async (client, args) => {
  const patient = args.options.id('patient') ?? client.keys.id;
  if ((await client.emergencies.summaryStatus(patient, { signal: args.io.signal })) === 'off')
    throw new UsageError('nothing was changed: emergency access is off');
  const { moved, deposit } = await client.emergencies.renew({ patient }, { signal: args.io.signal });
  const text = `keys renewed, ${moved} records re-encrypted\n`;
  return printResult(args, { moved, height: deposit.height }, text);
};

const printStep = (args: CommandContext, id: Uint8Array, height: number, text: string): ExitCode =>
  printResult(args, { emergency: toHex(id), height }, `${text}\nemergency  ${toHex(id)}\n`);

/** The subcommands, for a client that is already connected. */
export const EMERGENCY_ACTIONS = { list, unusual, ask, countersign, open, end, review, renew };

const COMMON_OPTIONS = { ...JSON_OPTION, ...PERSON_OPTIONS };
const EMERGENCY_OPTION = { '--emergency <id>': required('the id that "phr emergency list" shows') };

export const emergencyCommand: Command = {
  name: 'emergency',
  summary: 'request, approve, use and review emergency access',
  description: `
A patient who opts in shares the key of an emergency summary among the institutions. A doctor requests access, and an
administrator of the same institution countersigns within an hour. The doctor can then open the summary until the
emergency ends. The patient is told of every step.`,
  subcommands: [
    {
      name: 'list',
      summary: 'list the emergencies that involve you, and what you need to do',
      options: { '--limit <n>': 'look only at the newest n emergencies', ...COMMON_OPTIONS },
      run: asPerson(list),
    },
    {
      name: 'unusual',
      summary: 'list institutions and doctors with an unusual number of emergencies (auditors)',
      description: `
Checks every member's countersigned emergencies of the last 30 days. A number within 24 hours is unusual if it is at least 5
plus three times the usual daily number. That is the institution's average over the 28 days before; for a doctor, it is the
average of the institution's doctors on days when they had any. No number ever blocks an emergency.`,
      options: COMMON_OPTIONS,
      run: asPerson(unusual),
    },
    {
      name: 'ask',
      summary: 'request emergency access (doctors)',
      options: {
        '--patient <id>': required('the patient'),
        '--reason <reason>': { ...required('the kind of emergency'), choices: EMERGENCY_REASONS },
        '--text <text>': required(
          'why you need access; the patient, their doctors and reviewers can read it',
        ),
        '--minutes <n>': `how long access lasts, at most ${MINUTES_MAX} (default: ${MINUTES_DEFAULT})`,
        ...COMMON_OPTIONS,
      },
      run: asPerson(ask),
    },
    {
      name: 'countersign',
      summary: "approve a request (administrators of the doctor's institution)",
      options: { ...EMERGENCY_OPTION, ...COMMON_OPTIONS },
      run: asPerson(countersign),
    },
    {
      name: 'open',
      summary: 'decrypt the emergency records (the requesting doctor)',
      description: `
Writes the decrypted emergency records, readable only by you, and the receipts for opening them. Warns if the summary may
be out of date.`,
      options: {
        ...EMERGENCY_OPTION,
        '--out <directory>': required('a new directory for the records'),
        '--keyword <word>': { description: 'open only records with this keyword', repeatable: true },
        ...COMMON_OPTIONS,
      },
      run: asPerson(open),
    },
    {
      name: 'end',
      summary: 'end an emergency',
      options: { ...EMERGENCY_OPTION, ...COMMON_OPTIONS },
      run: asPerson(end),
    },
    {
      name: 'review',
      summary: 'review an ended emergency (the patient or another institution)',
      options: {
        ...EMERGENCY_OPTION,
        '--verdict <verdict>': { ...required('your verdict'), choices: EMERGENCY_VERDICTS },
        ...COMMON_OPTIONS,
      },
      run: asPerson(review),
    },
    {
      name: 'renew',
      summary: 'change the keys now instead of at the next write (patient or doctor)',
      options: { ...PATIENT_OPTION, ...COMMON_OPTIONS },
      run: asPerson(renew),
    },
  ],
};
