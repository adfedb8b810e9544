import * as z from 'zod/mini';
import { fromHex, toHex, utf8 } from '#crypto';
import { RESEARCH_DATES, type DatasetSummary } from '#client/clinical';
import { ClientError, ledgerRefusalOf, type StudyExport, type StudyTerms } from '#client/sdk';
import {
  EXIT,
  JSON_OPTION,
  printResult,
  required,
  UsageError,
  type Command,
  type CommandArgs,
  type ExitCode,
} from '../command.ts';
import { readSmallJsonFile } from '../files/small-file.ts';
import { connectPerson, PERSON_OPTIONS, RETRY_OPTION, retryTimeoutOption } from '../connect.ts';
import { requireUnusedPath, writeFileAtomically } from '../files/atomic-write.ts';
import { ProgressDisplay } from '../terminal/progress.ts';

const OPTIONS = { ...JSON_OPTION, ...PERSON_OPTIONS };
const FORMATS = ['zip', 'ndjson', 'csv'] as const;
const ID = /^[0-9a-f]{64}$/;

export const studyCommand: Command = {
  name: 'study',
  summary: 'invite patients to a study, and export it for analysis',
  description: `
For a study's data managers. Patients, guardians and doctors answer invitations in the pages or the SDK.
Exit codes: 0 done, 1 error, 2 wrong usage, 3 some patients could not be invited or read.`,
  subcommands: [
    {
      name: 'invite',
      summary: 'send an invitation with fixed terms',
      description: `
The terms are a JSON file with "protocol", "title", "summary", "categories" and "until" (YYYY-MM-DD). It may also have
"from" (YYYY-MM), "sheet" (the information sheet's address and version) and "managers" (two more researchers' ids).`,
      arguments: { '<patients...>': 'account numbers' },
      options: { '--terms <file>': required("the study's terms"), ...OPTIONS },
      run: invite,
    },
    { name: 'list', summary: 'list your studies and the answers so far', options: OPTIONS, run: list },
    {
      name: 'export',
      summary: "write the participants' records without identifiers",
      description: `
Writes a zip file with CSV tables, FHIR NDJSON, a dictionary and a table of what was left out. "ndjson" writes only the
resources, and "csv" only the dated numbers. The output is not encrypted. Dates are reduced to years; the other choices
do not meet Safe Harbor, so your study needs approval to use them.`,
      arguments: { '<protocol>': "the study's protocol number" },
      options: {
        '--out <file>': required('where to write the export; never overwritten'),
        '--format <format>': { description: 'output format; zip by default', choices: FORMATS },
        '--dates <detail>': { description: 'date precision; years by default', choices: RESEARCH_DATES },
        '--key <file>': 'also write a table of codes and account numbers; keep it apart from the export',
        ...RETRY_OPTION,
        ...OPTIONS,
      },
      run: exportStudy,
    },
  ],
};

export const DATES_WARNING =
  'This file keeps more of each date than the year, so it does not meet Safe Harbor.\n';

export const omissionLines = ({ omissions }: Pick<DatasetSummary, 'omissions'>): string[] =>
  omissions.map(
    ({ type, reason, entries, values }) =>
      `  ${type}, ${reason}: ${entries} entries, ${values} further values`,
  );

const TERMS_BYTES_MAX = 1024 * 1024;
const termsSchema = z.strictObject({
  protocol: z.string(),
  title: z.string(),
  summary: z.string(),
  categories: z.array(z.string()),
  until: z.iso.date(),
  from: z.optional(z.string()),
  sheet: z.optional(z.string()),
  managers: z.optional(z.array(z.string().check(z.regex(ID)))),
});

function readTerms(file: string): StudyTerms {
  const json = readSmallJsonFile(file, TERMS_BYTES_MAX, 'the file of terms');
  const { data, error } = termsSchema.safeParse(json);
  if (data === undefined)
    throw new UsageError(`the terms have missing or invalid ${String(error.issues[0]?.path[0] ?? 'fields')}`);
  const { until, managers = [], ...terms } = data;
  return {
    ...terms,
    endsAtMs: new Date(`${until}T23:59:00`).getTime(),
    managers: managers.map((id) => fromHex(id)),
  };
}

async function invite(args: CommandArgs): Promise<ExitCode> {
  const { options, positionals, io } = args;
  if (!positionals.every((id) => ID.test(id))) throw new UsageError('an account number has 64 hex digits');
  const study = readTerms(options.requiredPath('terms'));
  const { studies } = await connectPerson(args);
  const results: { patient: string; result: string }[] = [];
  try {
    for (const patient of new Set(positionals)) {
      const result = await studies.invite({ patient: fromHex(patient), study }, { signal: io.signal }).then(
        () => 'invited',
        (error: unknown) => {
          // The unknown account may also be a manager's.
          const isUnknown =
            error instanceof ClientError && error.code === 'not-found' && error.facts['id'] === patient;
          const refusal = isUnknown ? 'not-found' : ledgerRefusalOf(error);
          if (refusal === undefined || refusal.startsWith('sender-')) throw error;
          return refusal;
        },
      );
      results.push({ patient, result });
    }
  } finally {
    // After a failure, the user must know whom not to invite again.
    if (results.length > 0)
      printResult(
        args,
        { results },
        results.map(({ patient, result }) => `${patient}  ${result}\n`).join(''),
      );
  }
  return results.every(({ result }) => result === 'invited') ? EXIT.ok : EXIT.degraded;
}

async function list(args: CommandArgs): Promise<ExitCode> {
  const found = await (await connectPerson(args)).studies.list({ signal: args.io.signal });
  const studies = found.studies.map(({ protocol, title, participants }) => ({
    protocol,
    title,
    participants: participants.map(({ patient, status }) => ({ patient: toHex(patient), status })),
  }));
  const lines = studies.flatMap(({ protocol, title, participants }) => [
    // Whoever shares can write the title, and this is a terminal.
    `${protocol || '(no protocol)'}  ${title.replaceAll(/\p{C}/gu, '')}\n`,
    ...[...Map.groupBy(participants, ({ status }) => status)].map(
      ([status, { length }]) => `  ${status.padEnd(12)} ${length}\n`,
    ),
  ]);
  if (found.unreadable > 0)
    args.io.err(`Warning: ${found.unreadable} shares cannot be opened, and are not listed.\n`);
  else if (lines.length === 0) lines.push('You have no studies.\n');
  printResult(args, { ...found, studies }, lines.join(''));
  return found.unreadable > 0 ? EXIT.degraded : EXIT.ok;
}

async function exportStudy(args: CommandArgs): Promise<ExitCode> {
  const { options, positionals, io } = args;
  const [file, keyFile] = [options.requiredPath('out'), options.path('key')];
  if (keyFile === file) throw new UsageError('--key and --out must be different files');
  for (const path of [file, keyFile ?? file]) requireUnusedPath(path);
  const format = options.choice('format', FORMATS) ?? 'zip';
  const dates = options.choice('dates', RESEARCH_DATES) ?? 'years';
  const { studies } = await connectPerson(args);
  const display = new ProgressDisplay(io, options.flag('json'));
  const made = await writeFileAtomically(file, (write) =>
    studies.export(positionals[0] ?? '', {
      [format]: write,
      dates,
      signal: io.signal,
      patienceMs: retryTimeoutOption(options),
      onProgress: ({ done, total }) => display.show(() => `read ${done} of ${total} participants`),
    }),
  ).finally(() => display.end());
  // The trends have real dates, and the key has account numbers.
  const { key, rows: _rows, trends: _trends, ...report } = made;
  if (keyFile !== undefined) await writeFileAtomically(keyFile, async (write) => write(utf8(key)));
  if (dates !== 'years') io.err(DATES_WARNING);
  if (made.unread > 0)
    io.err(`Warning: ${made.unread} participants could not be read. Export again later.\n`);
  if (made.unavailable > 0)
    io.err(
      `Warning: some records of ${made.unavailable} participants are unavailable. Export again later.\n`,
    );
  if (made.incomplete > 0)
    io.err(`Warning: the shares of ${made.incomplete} participants may lack entries.\n`);
  if (made.withoutRows > 0)
    io.err(
      `Warning: ${made.withoutRows} participants have no rows. Their data may be in documents, which are not converted; ${made.onlyDocuments} of them shared some.\n`,
    );
  printResult(args, report, reportText(made));
  return made.unread + made.unavailable === 0 ? EXIT.ok : EXIT.degraded;
}

const reportText = (made: StudyExport): string =>
  [
    `taking part  ${made.patients}`,
    `withdrawn    ${made.withdrawn}`,
    `exported     ${made.exported} entries, ${made.uncoded} of them uncoded`,
    `left out     ${made.omissions.reduce((sum, { entries }) => sum + entries, 0)} entries`,
    ...omissionLines(made),
    `${made.statement}\n`,
  ].join('\n');
