/** The views of a record (list and summaries) as lines of plain text. */
import { isUnreadColumns } from '../fhir/unread-columns.ts';
import type { Resource } from '../resource.ts';
import { bannerIdentityLines, buildPatientBanner } from './summary/patient-banner.ts';
import type { DisplayMessages } from '../wording/english.ts';
import { attributedLinePhrase, buildKeyInformation, sectionLines } from './summary/key-information.ts';
import { renderDisplayLine, uncheckedPhrase } from './line.ts';
import { hasTable } from '../wording/columns.ts';
import { keyedPhrase, renderPhrase, renderPhraseInline, type Phrase } from '../wording/phrase.ts';
import { displayResource } from './display-resource.ts';
import type { RecordContext } from '../meaning/record-context.ts';
import { withBorrowedMarks } from './measurements/lab-results.ts';
import { holdersOf } from './report-parts.ts';
import { patientSummarySections } from './summary/patient-summary.ts';

/**
 * One line for each current resource. Results and originals that the dashboard groups under a report are
 * indented below it, and so are the rows of a table.
 */
export function resourceListLines(context: RecordContext, words: DisplayMessages): string[] {
  const current = new Set(context.resources.filter((resource) => !context.isSuperseded(resource)));
  const marked = withBorrowedMarks(context);
  const holderOf = (resource: Resource): Resource =>
    holdersOf(resource, context).findLast((holder) => current.has(holder)) ?? resource;
  const linesOf = (resource: Resource): string[] => {
    const display = displayResource(resource, marked);
    const tables: string[] = [];
    const inline = (text: Phrase): Phrase => {
      if (display.standing === 'void' || !hasTable(text)) return text;
      tables.push(...renderPhrase(text, words).split('\n'));
      return '';
    };
    const value = inline(display.value);
    const parts = display.parts.map((part) => ({ ...part, value: inline(part.value) }));
    const line = renderDisplayLine({ ...display, value, parts, note: inline(display.note) }, words);
    return [
      display.unchecked ? `${line} (${renderPhraseInline(uncheckedPhrase(display.unchecked), words)})` : line,
      ...tables.map((row) => `    ${row}`.trimEnd()),
    ];
  };
  return [...Map.groupBy(current, holderOf)].flatMap(([entry, parts]) => [
    ...linesOf(entry),
    ...parts
      .filter((part) => part !== entry && !isUnreadColumns(part))
      .flatMap(linesOf)
      .map((line) => `  ${line}`),
  ]);
}

/** The key information, each line under the name of its section. */
export const keyInformationLines = (context: RecordContext, words: DisplayMessages): string[] =>
  buildKeyInformation(context).flatMap((group) =>
    sectionLines(group).map((line) =>
      renderPhraseInline([keyedPhrase(`section.${group.section}`), ': ', attributedLinePhrase(line)], words),
    ),
  );

/** The emergency view: the most important facts for a doctor who does not know the patient. */
export const emergencyViewLines = (context: RecordContext, words: DisplayMessages): string[] => [
  renderPhraseInline(keyedPhrase('as-of', { time: { date: new Date(context.nowMs).toISOString() } }), words),
  ...bannerIdentityLines(buildPatientBanner(context), words),
  ...keyInformationLines(context, words),
];

/** The sections of a patient summary, each line under the title of its section. */
export const patientSummaryLines = (context: RecordContext, words: DisplayMessages): string[] =>
  patientSummarySections(withBorrowedMarks(context), words).flatMap(({ title, lines, quotes, omitted }) =>
    [...lines, ...quotes, ...omitted].map((line) => `${title}: ${line.replaceAll('\n', ' ')}`),
  );
