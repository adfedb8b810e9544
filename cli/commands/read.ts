import { resolve } from 'node:path';
import {
  bannerLines,
  buildPatientBanner,
  createRecordContext,
  emergencyViewLines,
  ENGLISH_DISPLAY_MESSAGES,
  latestValueLines,
  otherSubjects,
  patientSummaryLines,
  renderPhrase,
  resourceListLines,
  trendLines,
  type DisplayMessages,
  type RecordContext,
} from '#client/clinical';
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
import { FhirFileError, formatFhirFileError, readFhirFile, type FhirFile } from '../files/fhir-file.ts';

type Print = (context: RecordContext, words: DisplayMessages) => string[];

/** What people see of a record, by the place where they see it. */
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
};
const NAMES = Object.keys(VIEWS);

export const readCommand: Command = {
  name: 'read',
  summary: 'preview how a FHIR file will be displayed',
  description: `
Prints FHIR R4 resources as patients and doctors will see them, so that you can check a file before importing it. Works
offline and needs no keys.

Exit codes: 0 everything was read, 1 something could not be read, 2 wrong usage.`,
  arguments: { '<files...>': 'a Bundle or one resource as JSON or XML, or NDJSON; may be gzipped' },
  options: {
    '--as <views>': `views to print, separated by commas: ${NAMES.join(', ')} (default: all)`,
    '--now <time>': 'the time used for ages and expiry, such as 2026-12-18T12:00:00Z (default: now)',
    ...JSON_OPTION,
  },
  run: readFiles,
};

async function readFiles({ options, positionals, io }: CommandArgs): Promise<ExitCode> {
  const views = viewsOf(options.text('as'));
  const nowMs = timeOf(options.text('now'));
  const isJson = options.flag('json');
  let isWhole = true;
  for (const [i, name] of positionals.entries()) {
    try {
      const file = await readFhirFile(resolve(io.cwd, name));
      const context = createRecordContext(file.resources, { nowMs, urls: file.urls, isOneSource: true });
      const lines = views.map(
        (view) => [view, VIEWS[view]?.print(context, ENGLISH_DISPLAY_MESSAGES) ?? []] as const,
      );
      io.out(
        isJson
          ? jsonLine({ file: name, ...Object.fromEntries(lines) })
          : textOf(name, lines, i, positionals.length),
      );
      warnAboutOtherPatients(name, context, io);
      isWhole = warnAboutHiddenContent(name, file, io) && isWhole;
    } catch (error) {
      if (!(error instanceof FhirFileError)) throw error;
      isWhole = false;
      if (isJson) io.out(jsonLine({ file: name, error: error.message }));
      io.err(`${formatFhirFileError(name, error)}\n`);
    }
  }
  return isWhole ? EXIT.ok : EXIT.error;
}

function viewsOf(asked: string | undefined): string[] {
  const views = asked === undefined || asked === 'all' ? NAMES : asked.split(',').map((view) => view.trim());
  const unknown = views.find((view) => !NAMES.includes(view));
  if (unknown !== undefined)
    throw new UsageError(`--as takes ${NAMES.join(', ')}, not "${unknown.slice(0, 32)}"`);
  return views;
}

function timeOf(text: string | undefined): number {
  if (text === undefined) return Date.now();
  const timeMs = /^\d{4}-\d{2}-\d{2}(T.*)?$/.test(text) ? Date.parse(text) : Number.NaN;
  if (Number.isNaN(timeMs)) throw new UsageError('--now takes a time such as 2026-12-18T12:00:00Z');
  return timeMs;
}

/** Lines of one view stand alone; several have their titles, several files their names. */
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

/** A file of a birth, or of a ward: what is about others stands in the list under their names, and in no other view. */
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

/** Says what of a file is not shown; false when something is not. */
function warnAboutHiddenContent(
  name: string,
  { badLines, brokenLine, deleted }: FhirFile,
  io: CliIo,
): boolean {
  if (deleted > 0)
    io.err(
      `${name}: not shown, because they were deleted: ${deleted} ${deleted === 1 ? 'entry' : 'entries'}\n`,
    );
  if (brokenLine !== undefined)
    io.err(`${name}: the file breaks off in line ${brokenLine}; only what comes before is shown\n`);
  if (badLines.length === 0) return brokenLine === undefined;
  const shown = badLines.slice(0, 10).join(', ');
  io.err(
    `${name}: no FHIR resource in line ${shown}${badLines.length > 10 ? ` and ${badLines.length - 10} more` : ''}\n`,
  );
  return false;
}
