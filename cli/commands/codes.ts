import { resolve } from 'node:path';
import type { LocalCodes } from '#client/clinical';
import { EXIT, JSON_OPTION, printResult, type Command, type CommandArgs, type ExitCode } from '../command.ts';
import {
  formatUnmappedCode,
  LOCAL_CODES_OPTION,
  readLocalCodesFile,
  unconfirmedLines,
} from '../local-codes.ts';
import { writeDraft } from './codes/draft.ts';
import { surveyResults } from './codes/survey.ts';
import { IMPORT_OPTIONS } from './import/options.ts';

export const codesCommand: Command = {
  name: 'codes',
  summary: "check your institution's test codes, flags and critical limits",
  description: `
One JSON file says what your laboratory's own test codes and flags mean, and which critical limits apply. Commands that write
results take it as --local-codes. LOCAL-CODES.md describes it.`,
  subcommands: [
    {
      name: 'check',
      summary: 'check a file of local codes, and name every problem in it',
      arguments: { '<file>': 'the file of local codes' },
      options: JSON_OPTION,
      run: check,
    },
    {
      name: 'unmapped',
      summary: 'list the test codes and flags in some results that have no known meaning',
      description: `
Reads every format that "phr import" reads, and the list that "phr fhir --unmapped-codes" keeps. It works offline and needs no
keys. The most frequent code comes first.

Exit codes: 0 every file was read, 1 something could not be read, 2 wrong usage.`,
      arguments: { '<files...>': 'files or folders with results, such as a day of HL7 messages' },
      options: {
        '--draft <file>':
          'write a new file of local codes: those in --local-codes, and the missing ones for you to confirm',
        ...LOCAL_CODES_OPTION,
        ...IMPORT_OPTIONS,
        ...JSON_OPTION,
      },
      run: listUnmapped,
    },
  ],
};

function check(args: CommandArgs): ExitCode {
  const { local } = readLocalCodesFile(resolve(args.io.cwd, args.positionals[0] ?? ''));
  const { codes, flags, limits, senders = [], unconfirmed } = local;
  return printResult(
    args,
    { codes: codes.size, flags: flags.length, limits, senders, unconfirmed },
    [
      `The file is valid. Codes: ${codes.size}. Flags: ${flags.length}. Limits: ${limits.length}.`,
      ...limits.map(formatLimit),
      ...senders.map(formatSender),
      ...unconfirmedLines(local).map((line) => `  ${line}`),
      '',
    ].join('\n'),
  );
}

function formatSender(sender: NonNullable<LocalCodes['senders']>[number]): string {
  const { facility, application = 'any application', category, obx14, zone, flags } = sender;
  const conventions = [
    category,
    obx14 && `OBX-14 is when a result was ${obx14}`,
    zone,
    `flags: ${flags.length}`,
  ];
  return `  Sender ${application} at "${facility}": ${conventions.filter(Boolean).join(', ')}`;
}

/** Formats a limit as it will be applied, so that a wrong unit or a missing age is easy to spot. */
function formatLimit({ test, unit, fromYears, belowYears, low, high }: LocalCodes['limits'][number]): string {
  const round = (value: number): number => Number(value.toPrecision(4));
  const side = (value: number | null | undefined): string =>
    value === undefined ? 'default' : value === null ? 'none' : `${round(value)} ${unit}`;
  const ages = `from ${round(fromYears)}${belowYears === undefined ? '' : ` to under ${round(belowYears)}`} years`;
  return `  LOINC ${test}, ${ages}: low ${side(low)}, high ${side(high)}`;
}

async function listUnmapped(args: CommandArgs): Promise<ExitCode> {
  const [file, draft] = ['local-codes', 'draft'].map((name) => args.options.path(name));
  const known = file === undefined ? undefined : readLocalCodesFile(file);
  const survey = await surveyResults(args, known?.local);
  const isUsable = survey.isWhole || survey.codes.length + survey.senders.length > 0;
  if (draft !== undefined && isUsable) writeDraft(draft, survey, known?.bytes);
  const unmapped = survey.codes.map(({ code, count }) => ({ ...code, count }));
  const lines = unmapped.map((code) => `${String(code.count).padStart(6)}  ${formatUnmappedCode(code)}\n`);
  printResult(
    args,
    { unmapped },
    lines.join('') || 'No unmapped codes or flags in the results that were read.\n',
  );
  if (draft !== undefined)
    args.io.err(
      isUsable
        ? 'The draft is written. Check each new source and sender in it, then set its "confirmed" to true.\n'
        : 'No draft was written.\n',
    );
  return survey.isWhole ? EXIT.ok : EXIT.error;
}
