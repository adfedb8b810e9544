/** Tracks the specimen that titles and captions state for the results below them. */
import { namesBlood } from '../../laboratory/analytes.ts';
import { isOtherSpecimen, titlesOtherSpecimen } from '../../laboratory/specimen-names.ts';
import type { WarningCounter } from '../import-item.ts';
import { normalizeHeading } from './column-heading.ts';
import { columnRoleFor } from './column-names.ts';
import {
  describesReport,
  isPanelTitle,
  isSampleNumber,
  specimenAbove,
  specimenIn,
  specimensIn,
  type SpecimenAbove,
} from './specimen-above.ts';
import type { SourceRow } from './table-row.ts';
import { captionIn, filledCells } from './title-lines.ts';

/** The most rows above a heading that are searched for its specimen. */
const ROWS_MAX = 100;

export class TitledSpecimen {
  readonly #warnings: WarningCounter;
  readonly #isEarlier: boolean;
  /** The text after "Specimen:" since the last heading or result. */
  #stated = '';
  #lastCaption = '';
  #hasOther = false;
  #isNamed = false;
  #isFirst = true;
  /** The rows since the last heading or result. */
  #rows: SourceRow[] = [];
  /** A specimen's caption directly below a result. It applies only if a heading follows. */
  #unclearPanel: { readonly text: string; readonly line: number } | undefined;

  /** @param isEarlier whether to read as releases up to 0.9.0 did: only the first label of a row, and the last title */
  constructor(warnings: WarningCounter, isEarlier: boolean) {
    this.#warnings = warnings;
    this.#isEarlier = isEarlier;
  }

  /** Whether any caption so far has named a specimen other than blood. */
  get hasOther(): boolean {
    return this.#hasOther;
  }

  /** Whether any label or caption so far has been a specimen other than blood. */
  get isNamed(): boolean {
    return this.#isNamed;
  }

  /** The text after a label such as "Specimen:". */
  labelIn(row: SourceRow): string | undefined {
    return this.#isEarlier ? specimensIn(row)[0] : specimenIn(row);
  }

  /** Notes the specimen of a line such as "Specimen: Urine". @returns whether the line says that it is blood */
  noteLabel(row: SourceRow): boolean {
    const specimen = this.labelIn(row);
    const cells = filledCells(row);
    const isBlood =
      (specimen !== undefined || columnRoleFor(normalizeHeading(cells[0] ?? '')) === 'specimen') &&
      cells.some(namesBlood);
    this.#isNamed ||= isOtherSpecimen(specimen ?? captionIn(row));
    if (this.#rows.push(row) > ROWS_MAX) this.#rows.shift();
    if (specimen === undefined) return isBlood;
    const stated = !this.#isEarlier && isSampleNumber(specimen) ? '' : specimen;
    if (!namesBlood(this.#stated)) this.#stated = isBlood ? 'blood' : stated;
    if (isBlood && isOtherSpecimen(specimen)) this.#doubt(specimen, row.line);
    return isBlood;
  }

  noteCaption(caption: string): void {
    this.#lastCaption = caption || this.#lastCaption;
    this.#hasOther ||= titlesOtherSpecimen(caption);
  }

  noteResult(): void {
    this.#stated = '';
    this.#rows = [];
  }

  /** Notes a row with a digit in its time column. A title such as "Accession: 123" has one too. */
  noteData(row: SourceRow): void {
    if (this.#isEarlier || !isLabelled(row)) return this.noteResult();
    this.noteLabel(row);
    if (!describesReport(row)) this.#stated = '';
  }

  /** The specimen other than blood whose panel this row may begin. */
  panelIn(row: SourceRow): string | undefined {
    const isTitle = isPanelTitle(filledCells(row)[0] ?? '');
    const panel = this.labelIn(row) === undefined ? (isTitle ? captionIn(row) : '') : this.#stated;
    return isOtherSpecimen(panel) ? panel : undefined;
  }

  noteUnclearPanel(text: string, line: number): void {
    this.#unclearPanel = { text, line };
  }

  /** Warns if a row with values follows an unclear panel's caption without a heading. */
  checkRow(row: SourceRow): void {
    const panel = this.#unclearPanel;
    if (panel === undefined || row.line <= panel.line || filledCells(row).length < 2) return;
    this.#doubt(panel.text, panel.line);
    this.#unclearPanel = undefined;
  }

  /** Warns below another specimen's caption, where a repeated heading may begin a further page or a further panel. */
  checkRepeatedHeading(line: number): void {
    if (titlesOtherSpecimen(this.#lastCaption)) this.#doubt(this.#lastCaption, line);
  }

  /** The label or else the title that applies to the heading in this line. */
  statedOr(title: string, line: number): string {
    const above = this.#above(title, line);
    return above ? (above.applies ? above.text : '') : this.#stated || title;
  }

  /** The specimen other than blood that the lines above a heading state. */
  take(title: string, line: number): string | undefined {
    const specimen = this.statedOr(title, line);
    const above = this.#above(title, line);
    if (above?.isUnclear) this.#doubt(above.text, above.line);
    this.#unclearPanel = undefined;
    this.#isFirst = false;
    this.noteResult();
    return isOtherSpecimen(specimen) ? specimen : undefined;
  }

  #above(title: string, line: number): SpecimenAbove | undefined {
    if (this.#isEarlier || titlesOtherSpecimen(title)) return undefined;
    const rows = this.#rows.filter((row) => row.line < line);
    return specimenAbove(rows, this.#stated, this.#isFirst);
  }

  #doubt(qualifier: string, line: number): void {
    this.#warnings.add('specimen-unclear', line, { qualifier });
  }
}

/** Whether a row begins with a label. Every dated row is asked, so this is quick. */
export const isLabelled = ({ fields }: SourceRow): boolean => /^[^:\d]+:/.test(fields?.[0] ?? '');
