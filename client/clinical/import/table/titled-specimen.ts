/** Tracks the specimen that titles and captions state for the results below them. */
import { namesBlood } from '../../laboratory/analytes.ts';
import { isOtherSpecimen, titlesOtherSpecimen } from '../../laboratory/specimen-names.ts';
import type { WarningCounter } from '../import-item.ts';
import { normalizeHeading } from './column-heading.ts';
import { columnRoleFor } from './column-names.ts';
import type { SourceRow } from './table-row.ts';
import { captionIn, filledCells, labelsIn } from './title-lines.ts';

export class TitledSpecimen {
  readonly #warnings: WarningCounter;
  /** The text after "Specimen:" since the last heading or result. */
  #stated = '';
  #lastCaption = '';
  #hasOther = false;
  /** The last label or caption since the last heading or result that names a specimen other than blood. */
  #named: { readonly text: string; readonly line: number } | undefined;
  /** A specimen's caption directly below a result. It applies only if a heading follows. */
  #unclearPanel: { readonly text: string; readonly line: number } | undefined;

  constructor(warnings: WarningCounter) {
    this.#warnings = warnings;
  }

  /** Whether any caption so far has named a specimen other than blood. */
  get hasOther(): boolean {
    return this.#hasOther;
  }

  /** Notes the specimen of a line such as "Specimen: Urine". @returns whether the line says that it is blood */
  noteLabel(row: SourceRow): boolean {
    const specimen = specimenIn(row);
    const cells = filledCells(row);
    const isBlood =
      (specimen !== undefined || columnRoleFor(normalizeHeading(cells[0] ?? '')) === 'specimen') &&
      cells.some(namesBlood);
    const text = specimen ?? captionIn(row);
    if (isOtherSpecimen(text)) this.#named = { text, line: row.line };
    if (specimen === undefined) return isBlood;
    if (!namesBlood(this.#stated)) this.#stated = isBlood ? 'blood' : specimen;
    if (isBlood && isOtherSpecimen(specimen)) this.#doubt(specimen, row.line);
    return isBlood;
  }

  noteCaption(caption: string): void {
    this.#lastCaption = caption || this.#lastCaption;
    this.#hasOther ||= titlesOtherSpecimen(caption);
  }

  noteResult(): void {
    this.#stated = '';
    this.#named = undefined;
  }

  /** The specimen other than blood whose panel this row may begin. */
  panelIn(row: SourceRow): string | undefined {
    // Unlike these titles, "Urine sodium" may be a test without a result.
    const isTitle = /chemistry|electrolytes/i.test(filledCells(row)[0] ?? '');
    const panel = specimenIn(row) === undefined ? (isTitle ? captionIn(row) : '') : this.#stated;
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

  /** The label or else the title that applies to the next heading. */
  statedOr(title: string): string {
    return this.#stated || title;
  }

  /** The specimen other than blood that the lines above a heading state. */
  take(title: string): string | undefined {
    const specimen = this.statedOr(title);
    const isOther = isOtherSpecimen(specimen);
    // Unless the title repeats it, the specimen is either lost or reaches across the title of another panel.
    const isUnclear = !titlesOtherSpecimen(title) && (!isOther || /^[^:]+$/.test(title));
    if (this.#named && isUnclear) this.#doubt(this.#named.text, this.#named.line);
    this.#unclearPanel = undefined;
    this.#named = undefined;
    this.#stated = '';
    return isOther ? specimen : undefined;
  }

  #doubt(qualifier: string, line: number): void {
    this.#warnings.add('specimen-unclear', line, { qualifier });
  }
}

/** The text after a label such as "Specimen:". */
export const specimenIn = (row: SourceRow): string | undefined =>
  labelsIn(row).find(({ label }) => columnRoleFor(label) === 'specimen')?.text;
