import { toHex } from '#crypto';
import { RESEARCH_DATES } from '#client/clinical';
import { errorFor } from '#node/api/client-error.ts';
import {
  EXIT,
  JSON_OPTION,
  jsonLine,
  required,
  UsageError,
  type Command,
  type CommandArgs,
  type ExitCode,
} from '../../command.ts';
import { DATES_WARNING, omissionLines } from '../study.ts';
import { EXPORT_FORMATS, runExport, type ExportReport } from './run.ts';
import { requireUnusedPath, writeFileAtomically } from '../../files/atomic-write.ts';
import { FileSpool, exportSpoolPath } from './spool.ts';
import { connectPerson, PERSON_OPTIONS, RETRY_OPTION, retryTimeoutOption } from '../../connect.ts';
import { ProgressDisplay } from '../../terminal/progress.ts';
import { gapWarning, readSelection, SELECTION_OPTIONS } from '../../filter-options.ts';

/** The warning for a `partial` result. Only a summary has one, because an export whose search stops early fails. */
const NARROWED_SUMMARY_WARNING =
  'Warning: this summary leaves out allergies, medicines and conditions from other months, even current ones. Omit --from and --to to include them.\n';

export const exportCommand: Command = {
  name: 'export',
  summary: 'decrypt records into a FHIR file or archive',
  description: `
Decrypts records on this machine and writes them to a file. The output is not encrypted, so protect it as you would a paper
record. Exports of someone else's records are logged on the ledger. While it runs, the export needs twice the space of the
result. If it is interrupted, run the same command again to resume it. Only the current version of each entry is exported.

Formats: "bundle" is a FHIR collection with every resource exactly as stored. "ndjson" has one resource on each line.
"bulk" is a FHIR Bulk Data folder. "ips" is an International Patient Summary. "everything" adds grants (Consent), accesses
(AuditEvent) and up to 64 MiB of attachments (Binary) to the bundle. "archive" is the same as a tar file, with attachments
of any size. "research" writes de-identified lines and needs a grant with the purpose HRESCH; its field checks are not an
expert determination. It reduces dates to years. "--dates moved" keeps days, shifted by a random number for each person,
and "--dates times" also keeps the time of day. Neither meets Safe Harbor, so your study needs approval to use them.
"phr study export" writes a whole study as tables.`,
  options: {
    '--out <file>': required('where to write the export; never overwritten'),
    '--format <format>': { description: 'output format; bundle by default', choices: EXPORT_FORMATS },
    '--dates <detail>': {
      description: 'date precision in a research export; years by default',
      choices: RESEARCH_DATES,
    },
    ...SELECTION_OPTIONS,
    ...RETRY_OPTION,
    ...JSON_OPTION,
    ...PERSON_OPTIONS,
  },
  run: exportFile,
};

async function exportFile(args: CommandArgs): Promise<ExitCode> {
  const { options, io } = args;
  const file = options.requiredPath('out');
  const format = options.choice('format', EXPORT_FORMATS) ?? 'bundle';
  const dates = options.choice('dates', RESEARCH_DATES);
  if (dates !== undefined && format !== 'research') throw new UsageError('--dates needs --format research');
  const timeMs = Date.now();
  const { patient: named, grant, when } = readSelection(options, timeMs);
  if (grant && (format === 'everything' || format === 'archive'))
    throw new UsageError(`--format ${format} cannot be used with --grant`);
  requireUnusedPath(file);
  const client = await connectPerson(args);
  const isJson = options.flag('json');
  const display = new ProgressDisplay(io, isJson);
  const callOptions = {
    signal: io.signal,
    patienceMs: retryTimeoutOption(options),
    onProgress: ({ what, done, total }: { what: string; done: number; total: number }) =>
      display.show(() => (what === 'waiting' ? 'waiting for the node' : `${what} ${done} of ${total}`)),
  };
  const patient = named ?? client.keys.id;
  // An erased account's blocks are deleted, so the export would wait for them in vain.
  if (named && (await client.people.find(named, callOptions))?.status === 'revoked')
    throw errorFor('account-erased');
  const begun = performance.now();
  const spool = new FileSpool(exportSpoolPath(file), client.keys, grant);
  let report: ExportReport;
  try {
    const run = { client, format, patient, ...when, dates, timeMs, options: callOptions, spool, grant };
    report =
      format === 'bulk'
        ? await runExport({ ...run, folder: file, write: () => undefined })
        : await writeFileAtomically(file, (write) => runExport({ ...run, write }));
  } catch (error) {
    display.end();
    const isKept = !spool.isEmpty;
    spool.close({ isKept });
    if (isKept)
      io.err(
        `Not written yet. Progress is saved, encrypted, in ${exportSpoolPath(file)}: run the same command to resume, or delete that file.\n`,
      );
    else if (!(error instanceof UsageError)) io.err('Nothing was written.\n');
    throw error;
  }
  display.end();
  const isPartial = report.gaps.includes('unavailable');
  const isKept = isPartial && !spool.isEmpty;
  spool.close({ isKept });
  const ms = Math.round(performance.now() - begun);
  for (const gap of report.gaps) io.err(gap === 'partial' ? NARROWED_SUMMARY_WARNING : gapWarning(gap));
  if (isKept)
    io.err(
      `Progress is saved, encrypted, in ${exportSpoolPath(file)}: move the export away and run the same command later to complete it, or delete that file.\n`,
    );
  if (report.partOf !== undefined)
    io.err(
      `Warning: this is one part of a share. Grant ${report.partOf} exports all parts, so do not use both.\n`,
    );
  if (dates !== undefined && dates !== 'years') io.err(DATES_WARNING);
  io.out(
    isJson
      ? jsonLine({ format, patient: toHex(patient), ...report, gap: report.gaps[0], ms })
      : reportText(report, grant !== undefined),
  );
  // The rest has been written, but a script must know to try again later.
  return isPartial ? EXIT.unavailable : EXIT.ok;
}

function reportText(report: ExportReport, isShare: boolean): string {
  const { records, consents, auditEvents, attached, research, filesLeftOut, unresolved } = report;
  const rows = [`records      ${records}`];
  if (consents + auditEvents > 0) rows.push(`consents     ${consents}`, `accesses     ${auditEvents}`);
  if (attached) {
    const { files, fileBytes, filesMissing } = attached;
    rows.push(`files        ${files}${files === 0 ? '' : ` (${(fileBytes / 1e6).toFixed(1)} MB)`}`);
    if (filesMissing > 0)
      rows.push(
        `missing      ${filesMissing} files that a record refers to, but that were erased or never fully uploaded`,
      );
  }
  const remedy = isShare ? '"phr open --grant" downloads' : '--format archive includes';
  if (filesLeftOut !== undefined)
    rows.push(`files        ${filesLeftOut} listed by name only; ${remedy} their contents`);
  if (unresolved !== undefined)
    rows.push(`unresolved   ${unresolved} referenced resources are not included in the export`);
  if (research) {
    const leftOut = Object.entries(research.leftOut).map(([type, count]) => `${type} ${count}`);
    rows.push(
      `written      ${research.written}`,
      `uncoded      ${research.uncoded}`,
      `left out     ${leftOut.length === 0 ? 'nothing' : leftOut.join(', ')}`,
      ...omissionLines(research),
      research.statement,
    );
  }
  return `${rows.join('\n')}\n`;
}
