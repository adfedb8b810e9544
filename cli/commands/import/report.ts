/** Formats an import's progress and result. */
import { basename } from 'node:path';
import {
  ENGLISH_DISPLAY_MESSAGES,
  REJECT_TEXTS,
  renderPhrase,
  TABLE_DOUBTS,
  type Checkpoint,
  type RejectCode,
  type UncheckedReason,
} from '#client/clinical';
import type { ImportProgress, ImportReport, UndoneImport } from '#client/sdk';
import { formatUnmappedCode } from '../../local-codes.ts';
import { formatProgressLine } from '../../terminal/progress.ts';
import { wrapLine } from '../../terminal/text.ts';
import { formatDocument } from './documents.ts';
import { formatPersonOutcome, formatSkippedItem, placeOf } from './preview.ts';
import { questionJson } from './questions.ts';

const LISTED_MAX = 200;

/** Converts the report to the field names that `--json` prints. */
export function reportJson(report: ImportReport) {
  const { format, duplicates, withdrawn, documents, skipped, height, people, urgent, unchecked, unmapped } =
    report;
  const listed = skipped.slice(0, LISTED_MAX).map((item) => ({
    line: item.line,
    what: item.code,
    ...('about' in item && { about: item.about }),
    ...('part' in item && { part: item.part }),
  }));
  return {
    format,
    uploaded: report.stored,
    duplicates,
    anchoredBefore: report.alreadyPresent,
    withdrawn,
    rejected: report.rejectedByCode,
    listed,
    unlisted: report.unlisted + skipped.length - listed.length,
    bytes: report.bytesRead,
    height,
    ...(documents.length > 0 && { documents }),
    people,
    ...(report.questions.length > 0 && { questions: report.questions.map(questionJson) }),
    ...(urgent > 0 && { urgent }),
    ...(sumOf(unchecked) > 0 && { unchecked }),
    ...(unmapped.length > 0 && { unmapped }),
  };
}

export type ImportReportJson = ReturnType<typeof reportJson>;

/** A letter or an unclear table is listed with a remark, but nothing of it was left out. */
const withoutRemarks = (counts: ImportReport['rejectedByCode']) =>
  Object.fromEntries(
    Object.entries(counts).filter(
      ([code]) =>
        code !== 'document-alone' && code !== 'earlier-state' && !TABLE_DOUBTS.some((one) => one === code),
    ),
  );

const sumOf = (counts: Readonly<Partial<Record<string, number>>>): number =>
  Object.values(counts).reduce((sum: number, n = 0) => sum + n, 0);

export function formatImportProgress(
  { report, bytesStored, step, documents }: ImportProgress,
  size: number,
): string {
  const { stored, alreadyPresent, duplicates, rejectedByCode } = report;
  const counts = `${stored} records, ${alreadyPresent + duplicates} known, ${sumOf(withoutRemarks(rejectedByCode))} left out`;
  if (documents)
    return formatProgressLine(
      documents.done,
      documents.total,
      `${counts}, storing ${basename(documents.name)}`,
    );
  if (step?.what === 'waiting') return formatProgressLine(bytesStored, size, 'waiting for the node');
  return formatProgressLine(
    bytesStored,
    size,
    step ? `${stored} records, ${step.what} ${step.done} of ${step.total}` : counts,
  );
}

const lineText = ({ line, what, about, part }: ImportReportJson['listed'][number]): string => {
  const skipped = { line, code: what as RejectCode, ...(about ? { about } : {}), ...(part ? { part } : {}) };
  return `  ${placeOf(skipped)}: ${what === 'duplicate' ? 'is a duplicate' : formatSkippedItem(skipped)}`;
};

export function formatImportReport(
  report: ImportReportJson,
  checkpoint: Checkpoint | undefined,
  columns: number | undefined,
): string {
  const { uploaded, duplicates, listed, height, people } = report;
  const rejected = withoutRemarks(report.rejected);
  const rows = [
    ...people.map((person) => wrapLine(formatPersonOutcome(person), columns)),
    ...(checkpoint === undefined ? [] : [`resumed     after ${checkpoint.items} items of an earlier run`]),
    `uploaded    ${uploaded}${height === null ? '' : ` (newest in block ${height})`}`,
    ...(report.documents ?? []).map((document) => wrapLine(formatDocument(document), columns)),
    `known       ${report.anchoredBefore}${report.anchoredBefore === 0 ? '' : ' (already on the network)'}`,
    ...(report.withdrawn === 0
      ? []
      : [`withdrawn   ${report.withdrawn} (deleted or entered in error since an earlier import)`]),
    `duplicates  ${duplicates}${duplicates === 0 ? '' : ' (twice in this file)'}`,
    `left out    ${sumOf(rejected)}`,
    ...Object.entries(rejected).map(
      ([code, count]) =>
        `  ${code.padEnd(18)} ${String(count).padStart(6)}  ${REJECT_TEXTS[code as RejectCode].replace(/[:,;][^:,;]*\{\w+\}"?$/, '')}`,
    ),
    ...listed.map((one) => wrapLine(lineText(one), columns)),
  ];
  const beyond = report.unlisted;
  if (beyond > 0) rows.push(`  and ${beyond} more`);
  return `${[...rows, ...screeningRows(report)].join('\n')}\n`;
}

function screeningRows({ urgent, unchecked, unmapped = [] }: ImportReportJson): string[] {
  const reasons = Object.entries(unchecked ?? {}).map(([reason, count]) => {
    const text = renderPhrase({ word: `unchecked.${reason as UncheckedReason}` }, ENGLISH_DISPLAY_MESSAGES);
    return `  ${reason.padEnd(18)} ${String(count).padStart(6)}  ${text}`;
  });
  return [
    ...(urgent === undefined
      ? []
      : [`urgent      ${urgent} (an alert was raised; this is not an emergency service)`]),
    ...(unchecked === undefined
      ? []
      : [`not checked ${sumOf(unchecked)} (stored, but not compared with alert limits)`]),
    ...reasons,
    ...(unmapped.length === 0 ? [] : [`unmapped    ${unmapped.length} (see "phr codes")`]),
    ...unmapped.map((code) => `  ${formatUnmappedCode(code)}`),
  ];
}

export function formatUndoneImport(
  name: string,
  { erased, restored, changedSince, earlierImports, waitingUntilMs }: UndoneImport,
): string {
  const back = restored === 0 ? '' : `; ${restored} records that it had withdrawn are restored`;
  return [
    `${name}: ${erased} records removed${back}\n`,
    changedSince === 0
      ? ''
      : `  Changed after the import: ${changedSince}. Their newer versions stay in the record.\n`,
    waitingUntilMs === undefined
      ? ''
      : `  Copies that a clinician saved, such as an emergency summary, stay until ${new Date(waitingUntilMs).toISOString()}.\n  Then erase them under "Security notices" on the pages.\n`,
    earlierImports === 0
      ? ''
      : `  Earlier imports of this file: ${earlierImports}. Each further --undo removes one.\n`,
  ].join('');
}
