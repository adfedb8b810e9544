/**
 * Decides whether a specimen that is named some lines above a heading is that of its results. Another specimen lifts the
 * urgent limits, so a title counts only across lines that are known to describe the report.
 */
import { namesBlood } from '../../laboratory/analytes.ts';
import { isOtherSpecimen, mayTitleBlood, titlesOtherSpecimen } from '../../laboratory/specimen-names.ts';
import { normalizeHeading } from './column-heading.ts';
import { columnRoleFor, namesBirth } from './column-names.ts';
import type { SourceRow } from './table-row.ts';
import { captionIn, filledCells, labelsIn, titleParts } from './title-lines.ts';

export interface SpecimenAbove {
  readonly text: string;
  readonly line: number;
  readonly applies: boolean;
  readonly isUnclear: boolean;
}

/** Labels of a report's patient, order and sender. */
const REPORT_LABEL =
  /\b(?:patient|name|sex|gender|age|mrn|id|no$|number|accession|order(?:ed|ing)?|request(?:ed|ing)|doctor|physician|provider|ward|lab|laboratory|date|received|reported)\b/;
/** Labels of free text, which may say anything about the title above them. */
const REMARK_LABEL = /^no |\b(?:comment|note|remark)s?\b/;
/** Labels of what was ordered or is reported. */
const ORDER_LABEL = /test|panel|profile|section|order(?: name)?$/;
/** Words of a line that stands in place of a table of results. */
const OUTCOME = /cultur|growth|pending/i;
/** The title of a table that belongs to the culture above it. */
const SUSCEPTIBILITY = /susceptib|(?<!high[ -])sensitivit/i;
/** Specimens that rarely have a title such as "Haematology", unlike spinal or pleural fluid. */
const EXCRETED = /urin|stool/i;

/** Unlike these titles, "Urine sodium" may be a test without a result. */
export const isPanelTitle = (text: string): boolean => /chemistry|electrolytes/i.test(text);

export const isSampleNumber = (text: string): boolean => /^[\w#./-]+$/.test(text) && /\d{3}/.test(text);

/** The texts after labels such as "Specimen:". */
export const specimensIn = (row: SourceRow): string[] =>
  labelsIn(row).flatMap(({ label, text }) => (columnRoleFor(label) === 'specimen' ? text : []));

/** The specimen of a row, which may follow a number as in "Sample: 1234, Specimen: Urine". */
export function specimenIn(row: SourceRow): string | undefined {
  const [first] = specimensIn(row);
  if (isOtherSpecimen(first ?? '')) return first;
  const fields = filledCells(row).flatMap((cell) => cell.split(/(?<=\d)[\s,;]{1,40}(?=[\p{L} ]{1,20}:)/u));
  const named = specimensIn({ ...row, fields }).find((text) => !isSampleNumber(text));
  return named !== undefined && isOtherSpecimen(named) ? named : first;
}

const labelOf = (row: SourceRow): string => normalizeHeading(titleParts(row)[0] ?? '');

/** The text of a row that has one cell and is no pair of a label and a value; otherwise ''. */
function titleIn(row: SourceRow): string {
  const text = captionIn(row);
  return /\p{L}/u.test(text) && titleParts(row).length === 1 ? text : '';
}

/** Whether a line such as "Test name: Bone profile" may announce blood tests. */
const namesOtherOrder = (row: SourceRow): boolean =>
  labelsIn(row).some(
    ({ label, text }) =>
      ORDER_LABEL.test(label) &&
      columnRoleFor(label) !== 'time' &&
      !isSampleNumber(text) &&
      !titlesOtherSpecimen(text),
  );

/** Whether a line such as "Collected: 2026-03-13" or "Accession: A123" only describes its report. */
export function describesReport(row: SourceRow): boolean {
  const parts = titleParts(row);
  if (parts.length < 2 || parts.some((text) => OUTCOME.test(text))) return false;
  const label = labelOf(row);
  if (namesOtherOrder(row) || REMARK_LABEL.test(label)) return false;
  const role = columnRoleFor(label);
  if (role === 'specimen') return isSampleNumber(parts[1] ?? '') || isOtherSpecimen(specimenIn(row) ?? '');
  return role === 'time' || role === 'person' || namesBirth(label) || REPORT_LABEL.test(label);
}

/**
 * @param rows the rows between the last heading or result and this heading
 * @param stated the specimen of the last label among them, or ''
 * @param isFirst whether no heading precedes them
 */
export function specimenAbove(
  rows: readonly SourceRow[],
  stated: string,
  isFirst: boolean,
): SpecimenAbove | undefined {
  const textIn = (row: SourceRow): string => specimenIn(row) ?? captionIn(row);
  const named = rows.findLast((row) => isOtherSpecimen(textIn(row)));
  if (named === undefined) return undefined;
  const { line } = named;
  const filled = rows.filter((row) => filledCells(row).length > 0);
  const above = filled.filter((row) => row.line < line);
  const below = filled.filter((row) => row.line > line);
  if (isOtherSpecimen(stated))
    return {
      text: stated,
      line,
      ...reachOfLabel(
        stated,
        above,
        rows.filter((row) => row.line > line),
      ),
    };
  const text = textIn(named);
  // Below results, the line may also be a test or a panel that has no result yet, and ends the report above.
  const isAfterGap = rows.some((row) => row.line < line && !filled.includes(row));
  const isTitle = isPanelTitle(text) || !text.includes(' ');
  const beginsReport = isFirst || (isAfterGap && isTitle && below[0]?.line === line + 1);
  const labels = [...above, ...below].filter(describesReport).map(labelOf);
  const applies =
    beginsReport &&
    stated === '' &&
    below.every(describesReport) &&
    !above.some(namesOtherOrder) &&
    !above.some((row) => !describesReport(row) && filledCells(row).some(mayTitleBlood)) &&
    // A label that is repeated begins another report.
    new Set(labels).size === labels.length;
  return { text, line, applies, isUnclear: !applies };
}

/**
 * A label ends at a title that names blood, and at a title that follows its specimen's outcome. Any remark before an
 * empty row may be that outcome. Without an empty row, only words such as "No growth" are.
 */
function reachOfLabel(stated: string, above: readonly SourceRow[], below: readonly SourceRow[]) {
  const last = below.findLast(titleIn);
  const title = last ? titleIn(last) : '';
  if (last === undefined || titlesOtherSpecimen(title)) return { applies: true, isUnclear: false };
  // "Electrolytes" and "Results" suit any specimen.
  const suits = (text: string): boolean => isOtherSpecimen(`${stated} ${text}`) && !namesBlood(text);
  const saysOutcome = (row: SourceRow): boolean => filledCells(row).some((cell) => OUTCOME.test(cell));
  const remarks = below
    .filter((row) => row.line < last.line)
    .filter((row) =>
      titleIn(row)
        ? !suits(titleIn(row))
        : columnRoleFor(labelOf(row)) === 'value' || (saysOutcome(row) && !labelOf(row).startsWith('order')),
    );
  const gap = below.findLast((row) => row.line < last.line && filledCells(row).length === 0)?.line ?? 0;
  const hasEnded =
    !SUSCEPTIBILITY.test(title) &&
    remarks.some((row) => row.line < gap || (saysOutcome(row) && !suits(title)));
  const isBlood = mayTitleBlood(title) && !suits(title);
  if (!isBlood) return { applies: !hasEnded, isUnclear: remarks.length > 0 || !suits(title) };
  // A label without an outcome has nothing else to describe, as with "Specimen: CSF" above "Haematology".
  const isUnused = remarks.length === 0 && !above.some((row) => OUTCOME.test(titleIn(row)));
  // A line such as "Protein: negative" may be an outcome too.
  const mayHaveEnded =
    EXCRETED.test(stated) &&
    below.some((row) => row.line < gap && titleParts(row).length > 1 && !describesReport(row));
  return { applies: isUnused && !mayHaveEnded && !namesBlood(title), isUnclear: isUnused };
}
