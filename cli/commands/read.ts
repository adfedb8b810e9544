import {
  bannerLines,
  buildPatientBanner,
  createRecordContext,
  displayResource,
  EarlierRecords,
  emergencyViewLines,
  ENGLISH_DISPLAY_MESSAGES,
  isFromMessage,
  latestValueLines,
  otherSubjects,
  patientSummaryLines,
  readerMessages,
  rejectText,
  renderDisplayLine,
  renderPhrase,
  resourceListLines,
  TABLE_DOUBTS,
  toR4,
  trendLines,
  unshownElements,
  withLocalCodes,
  type DisplayMessages,
  type RecordContext,
  type RejectCode,
  type Resource,
} from '#client/clinical';
import { alsoSent } from '#client/clinical/hl7';
import {
  EXIT,
  JSON_OPTION,
  jsonLine,
  UsageError,
  type CliIo,
  type Command,
  type CommandArgs,
  type ExitCode,
} from '../command.ts';
import { LOCAL_CODES_OPTION, localCodesOption } from '../local-codes.ts';
import { stripControlCharacters } from '../terminal/text.ts';
import { IMPORT_OPTIONS, parseImportOptions } from './import/options.ts';
import { joinRecords, readRecords, type LeftOutLine, type ReadRecords } from './import/read-records.ts';

type Print = (context: RecordContext, words: DisplayMessages, stored: readonly Resource[]) => string[];

/** The views of a record, by name. */
const VIEWS: Readonly<Record<string, { readonly title: string; readonly print: Print }>> = {
  banner: {
    title: 'Above every page',
    print: (context, words) => bannerLines(buildPatientBanner(context), words),
  },
  list: { title: 'In the list', print: resourceListLines },
  values: { title: 'Newest values', print: latestValueLines },
  curve: { title: 'In curves', print: trendLines },
  emergency: { title: 'In an emergency', print: emergencyViewLines },
  summary: { title: 'In the patient summary', print: patientSummaryLines },
  sent: { title: 'Also sent', print: alsoSentLines },
};
const NAMES = Object.keys(VIEWS);

export const readCommand: Command = {
  name: 'read',
  summary: 'preview how a file will be displayed',
  description: `
Prints the records of a file as patients and doctors will see them, so that you can check it before importing it. It reads
every format that "phr import" reads, works offline and needs no keys. Each file or folder is shown as a record of its own,
unless you give --together.

Exit codes: 0 everything was read, 1 something could not be read, 2 wrong usage.`,
  arguments: { '<files...>': 'files or folders to read' },
  options: {
    '--as <views>': `views to print, separated by commas: ${NAMES.join(', ')} (default: all)`,
    '--now <time>': 'the time used for ages and expiry, such as 2026-12-18T12:00:00Z (default: now)',
    '--together': 'read all files as one record, as after importing them in this order',
    ...IMPORT_OPTIONS,
    ...LOCAL_CODES_OPTION,
    ...JSON_OPTION,
  },
  run: readFiles,
};

async function readFiles({ options, positionals, io }: CommandArgs): Promise<ExitCode> {
  const views = viewsOf(options.text('as'));
  const nowMs = timeOf(options.text('now'));
  const isJson = options.flag('json');
  const answers = parseImportOptions(options);
  const local = localCodesOption({ options, io });
  const records = options.flag('together') ? [positionals] : positionals.map((name) => [name]);
  let isWhole = true;
  for (const [i, names] of records.entries()) {
    const files: (ReadRecords & { name: string })[] = [];
    const reading = { ...answers, loadLocalCodes: async () => local, earlier: new EarlierRecords() };
    for (const name of names) files.push({ name, ...(await readRecords(name, reading, io)) });
    const name = names.join(', ');
    const resources = joinRecords(files).map((resource) => withLocalCodes(resource, local));
    if (files.some((file) => !isEmpty(file))) {
      const context = createRecordContext(resources, { nowMs, calendar: 'reader', isOneSource: true });
      const lines = views
        .map((view) => [view, VIEWS[view]?.print(context, readerMessages(), resources) ?? []] as const)
        .filter(([view, texts]) => view !== 'sent' || views !== NAMES || texts.length > 0);
      io.out(
        isJson
          ? jsonLine({
              file: name,
              ...Object.fromEntries(
                lines.map(([view, texts]) => [
                  view,
                  view === 'list' ? texts.map((text) => text.trimStart()) : texts,
                ]),
              ),
            })
          : textOf(name, lines, i, records.length),
      );
      warnAboutOtherPatients(name, context, io);
    } else if (isJson) io.out(jsonLine({ file: name, error: files[0]?.faults[0] ?? NOTHING_FOUND }));
    for (const file of files) isWhole = warnAboutHiddenContent(file.name, file, io) && isWhole;
  }
  return isWhole ? EXIT.ok : EXIT.error;
}

/** The HL7 fields and FHIR elements that no line shows, under their entries. */
function alsoSentLines(
  context: RecordContext,
  words: DisplayMessages,
  stored: readonly Resource[],
): string[] {
  return stored.flatMap((one) => {
    const entry = toR4(one);
    const isReport = entry.resourceType === 'DiagnosticReport' && isFromMessage(entry);
    const lines = (isReport ? alsoSent(entry, context) : unshownElements(one, entry, context)).map(
      ({ label, about, text }) =>
        stripControlCharacters(`  ${label}${about && `, ${about}`}: ${text}`.replaceAll('\n', ' ')),
    );
    return lines.length === 0 ? [] : [renderDisplayLine(displayResource(entry, context), words), ...lines];
  });
}

const NOTHING_FOUND = 'it contains no FHIR resource or reading';
const isEmpty = ({ resources, leftOut }: ReadRecords): boolean =>
  resources.length === 0 && !leftOut.has('deleted');

function viewsOf(asked: string | undefined): string[] {
  const views = asked === undefined || asked === 'all' ? NAMES : asked.split(',').map((view) => view.trim());
  const unknown = views.find((view) => !NAMES.includes(view));
  if (unknown !== undefined)
    throw new UsageError(`--as takes ${NAMES.join(', ')}, not "${unknown.slice(0, 32)}"`);
  return views;
}

function timeOf(text: string | undefined): number {
  if (text === undefined) return Date.now();
  const timeMs = /^\d{4}-\d{2}-\d{2}(T.*)?$/.test(text)
    ? Date.parse(text.includes('T') ? text : `${text}T00:00`)
    : Number.NaN;
  const day = text.slice(0, 10);
  if (Number.isNaN(timeMs) || !new Date(day).toISOString().startsWith(day))
    throw new UsageError('--now takes a time such as 2026-12-18T12:00:00Z');
  return timeMs;
}

/**
 * Formats the output. Titles are added if there are several views, and file names if there are several files.
 */
function textOf(
  name: string,
  views: readonly (readonly [string, readonly string[]])[],
  place: number,
  files: number,
): string {
  const isSingle = views.length === 1;
  const body = views.flatMap(([view, lines]) => {
    const shown = lines.length === 0 ? ['(nothing)'] : lines;
    return isSingle ? shown : [VIEWS[view]?.title ?? view, ...shown.map((line) => `  ${line}`), ''];
  });
  const head = files === 1 ? [] : [...(place > 0 && isSingle ? [''] : []), `== ${name}`];
  return `${[...head, ...body].join('\n').trimEnd()}\n`;
}

/**
 * Warns about a file that covers several people, such as a birth or a ward. Their resources appear in the
 * list under their names, and in no other view.
 */
function warnAboutOtherPatients(name: string, context: RecordContext, io: CliIo): void {
  const others = otherSubjects(context);
  if (others.length === 0) return;
  const count = others.reduce((sum, other) => sum + other.count, 0);
  const names = others.slice(0, 5).map(({ who }) => renderPhrase(who, ENGLISH_DISPLAY_MESSAGES));
  const more = others.length > 5 ? ` and ${others.length - 5} more` : '';
  io.err(
    `${name}: ${count} of its records ${count === 1 ? 'is' : 'are'} about somebody else: ${names.join(', ')}${more}\n`,
  );
}

/** Rejections that do not indicate a fault in the file. */
const HARMLESS: ReadonlySet<RejectCode> = new Set([
  'server-remark',
  'older-version',
  'deleted',
  'more-pages',
  'document-alone',
  'other-person',
  'ledger-entry',
  'alert-limits',
  ...TABLE_DOUBTS,
  'system-file',
  'package-file',
  'column-unknown',
  'column-summary',
  'column-qualified',
  'not-a-reading',
  'sheet-hidden',
] as const);
const LINES_NAMED_MAX = 10;
const PROBLEMS_NAMED_MAX = 20;

/**
 * Formats line numbers without duplicates, since several values may be skipped on one line, as in a JSON file
 * without line breaks.
 */
function linesText(all: readonly LeftOutLine[]): string {
  const lines = [...new Set(all.map(({ line }) => line))];
  const more = lines.length > LINES_NAMED_MAX ? ` and ${lines.length - LINES_NAMED_MAX} more` : '';
  const times = all.length > lines.length ? ` (${all.length} times)` : '';
  return `line ${lines.slice(0, LINES_NAMED_MAX).join(', ')}${more}${times}`;
}

function leftOutText(code: RejectCode, lines: readonly LeftOutLine[]): string | string[] {
  if (code === 'deleted')
    return `not shown, because they were deleted: ${lines.length} ${lines.length === 1 ? 'entry' : 'entries'}`;
  if (code === 'not-a-resource') return `no FHIR resource in ${linesText(lines)}`;
  const reasons = Map.groupBy(
    lines,
    ({ about }) => `${rejectText(code, about)}${about?.column ? ` ("${about.column}")` : ''}`,
  );
  const texts = [...reasons]
    .slice(0, PROBLEMS_NAMED_MAX)
    .map(([reason, some]) => `${linesText(some)}: ${reason}`);
  return reasons.size > texts.length
    ? [...texts, `and ${reasons.size - texts.length} more like these`]
    : texts;
}

/** Reports the parts of a file that are not shown. Returns false if something could not be read. */
export function warnAboutHiddenContent(name: string, file: ReadRecords, io: CliIo): boolean {
  const faults = file.faults.length === 0 && isEmpty(file) ? [NOTHING_FOUND] : file.faults;
  const isRefused = file.faults.length > 0 && isEmpty(file);
  const leftOut = [...(isRefused ? [] : file.leftOut)].flatMap(([code, lines]) => leftOutText(code, lines));
  for (const text of [...file.problems.slice(0, PROBLEMS_NAMED_MAX), ...leftOut, ...faults])
    io.err(`${name}: ${text}\n`);
  const more = file.problems.length - PROBLEMS_NAMED_MAX;
  if (more > 0) io.err(`${name}: and ${more} more problems with HL7 messages\n`);
  return (
    faults.length + file.problems.length === 0 && [...file.leftOut.keys()].every((code) => HARMLESS.has(code))
  );
}
