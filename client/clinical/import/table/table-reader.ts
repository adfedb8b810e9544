/**
 * Reads tables of vital signs and laboratory results from rows, whatever file they come from. Every cell under a heading is either
 * stored, used for the time, unit or name of something stored, or reported.
 */
import { namesBlood } from '../../laboratory/analytes.ts';
import { isOtherSpecimen, titlesOtherSpecimen } from '../../laboratory/specimen-names.ts';
import { RecordsError } from '../../records-error.ts';
import { earlierTitleDate } from '../earlier-conversions/title-date.ts';
import { WarningCounter, type ImportAnswers, type ImportOptions, type ParsedItem } from '../import-item.ts';
import { normalizeHeading } from './column-heading.ts';
import { columnRoleFor, isEntryTime, isVitalRole } from './column-names.ts';
import {
  hasMeasure,
  hasNamedRows,
  hasTime,
  isHeaderRow,
  isUnrelatedHeaderRow,
  joinHeaderRows,
  parseHeaderRow,
  type ImportColumn,
} from './header-row.ts';
import { parseTimeCell, type TimeCell } from './parse-time.ts';
import { isBlankCell } from '../../datatypes/parse-value.ts';
import { isNeutralWord, isPlannedWord } from './qualifiers.ts';
import { unreadColumn, type TableHeader } from './row-reader.ts';
import { isUnitRow, TableSection } from './section.ts';
import type { StepSourceByDay } from './step-deduplication.ts';
import { kindOfName, namesPeople, TablePeople } from './table-people.ts';
import { plainText, type SourceRow } from './table-row.ts';

export type TableImportOptions = ImportOptions &
  ImportAnswers & {
    readonly subject: string;
    /** The file name. */
    readonly name?: string;
    /** The name of the sheet or list. */
    readonly part?: string;
    /** Omitted for delimited text. */
    readonly source?: 'workbook' | 'json';
    /** The separator of delimited text. @internal */
    readonly separator?: string;
    readonly nowMs?: number;
    /** Shared by all files that are imported together. */
    readonly stepDays?: StepSourceByDay;
    /** Shared by the tables of one file. @internal */
    readonly tablePeople?: TablePeople;
  };

/** The first heading row must be among this many rows. */
export const TITLE_ROWS_MAX = 100;
export const COLUMNS_MAX = 1_024;

/** Matches files that hold one day and are named after it, as in Google Fit. */
const DAY_AS_NAME = /(?:^|\/)(\d{4}-\d{2}-\d{2})\.\w+$/;

const USER = /user|nutzer|anwender|utilisateur|usuario/;
/** Labels that mean the patient only if no other label does. */
const MAY_BE_STAFF = new RegExp(`^name|${USER.source}`);

const filledCells = ({ fields }: SourceRow): string[] =>
  (fields ?? []).map(plainText).filter((cell) => !isBlankCell(cell));

function captionIn(row: SourceRow | undefined): string {
  const [text = '', other] = row ? filledCells(row) : [];
  return other === undefined ? text : '';
}

export class TableReader {
  readonly #options: TableImportOptions;
  readonly #warnings = new WarningCounter();
  /** The rows before the first heading row; undefined once that row has been found. */
  #titles: SourceRow[] | undefined = [];
  #previous: SourceRow | undefined;
  /** The last row that was not empty, unless it was dated data. */
  #lastFilled: SourceRow | undefined;
  /** A pending single-cell row, which becomes the next table's title if a heading follows. */
  #caption: SourceRow | undefined;
  #section: TableSection | undefined;
  /** The heading of an unrelated table whose rows are being skipped. */
  #unrelated: TableHeader | undefined;
  /** The label of the first report's date. Each further report in the file repeats it. */
  #dateLabel: string | undefined;
  /** The date of collection since the last heading or result. */
  #collected: TimeCell | undefined;
  /** The date of the current report, if it is not that of its section. */
  #laterDay: TimeCell | undefined;
  /** The heading of the current rows, if it differs from the one that opened their section. */
  #subheading: TableHeader | undefined;
  /** The text after "Specimen:" since the last heading or result. */
  #specimen = '';
  /** Whether any caption so far has named a specimen other than blood. */
  #hasOtherSpecimen = false;
  /** The subheading of a panel that has only a caption, and ends at an empty row. */
  #block: TableHeader | undefined;
  /** The person in the last title, by label. */
  readonly #person = new Map<string, string>();
  /** The last caption that may be a person's name, with the heading below it. */
  #named: { readonly name: string; readonly heading: string } | undefined;
  /** The first such caption for each heading and day. */
  readonly #namesByDay = new Map<string, string>();
  /** The names above the first heading, which every page may repeat. */
  readonly #firstNames = new Set<string>();
  /** The line of the last name that may be a person's. */
  #mentionLine: number | undefined;
  #lastCaption = '';
  /** A specimen's caption directly below a result. It applies only if a heading follows. */
  #unclearPanel: { readonly text: string; readonly line: number } | undefined;

  constructor(options: TableImportOptions) {
    this.#options = { tablePeople: new TablePeople(), ...options };
  }

  /**
   * Adds everybody in a table to `options.tablePeople`, so that no row is stored before a second person is noticed.
   * Skips dated rows if neither their heading nor their title names people.
   */
  static async surveyPeople(
    rowsOf: (table: TableReader) => AsyncIterable<SourceRow> | Iterable<SourceRow>,
    options: TableImportOptions,
  ): Promise<void> {
    const table = new TableReader({ ...options, people: [] });
    try {
      for await (const row of rowsOf(table)) {
        options.signal?.throwIfAborted();
        const section = table.#section;
        const isNameless =
          section &&
          table.#person.size === 0 &&
          table.#named === undefined &&
          !namesPeople(section.header.columns);
        // A JSON list has no further heading.
        if (isNameless && options.source === 'json') return;
        if (isNameless && !section.isEmpty && section.isData(row))
          [table.#previous, table.#lastFilled] = [row, undefined];
        else Array.from(table.push(row));
      }
      Array.from(table.end());
    } catch (error) {
      // The import itself reports what is wrong with the table.
      if (!(error instanceof RecordsError)) throw error;
    }
  }

  /** The number of columns under the current heading. */
  get width(): number | undefined {
    return (this.#subheading ?? this.#section?.header)?.columns.length;
  }

  /** @throws RecordsError `too-large`, `no-table`, `no-time-column`, `no-measure-column` */
  // oxlint-disable-next-line complexity -- split `push` before adding a branch
  *push(row: SourceRow): Generator<ParsedItem> {
    if ((row.fields?.findLastIndex((field) => field !== '') ?? 0) >= COLUMNS_MAX)
      throw new RecordsError('too-large', { columnsMax: COLUMNS_MAX, line: row.line });
    const previous = this.#previous;
    this.#previous = row;
    const section = this.#section;
    const lastFilled = this.#lastFilled;
    this.#lastFilled = undefined;
    // A patient's number must not pass for a date.
    const isTitle = this.#person.size > 0 && !this.#titles && this.#notePerson(row);
    if (!isTitle && section?.isData(row) === true) {
      this.#noteDay(row, section.header);
      this.#specimen = '';
      return yield* this.#add(row);
    }
    if (
      this.#unrelated?.columns.some(
        ({ role, index }) => role === 'time' && /\d/.test(row.fields?.[index] ?? ''),
      )
    )
      return yield* this.#add(row);
    this.#lastFilled = filledCells(row).length > 0 ? row : lastFilled;
    const title = captionIn(lastFilled);
    const own = parseHeaderRow((row.fields ?? []).slice(0, COLUMNS_MAX), this.#options);
    const isAfterGap = previous === undefined || filledCells(previous).length < 2;
    if (section?.hasRowsOfWords === true && isUndatedResult(own, isAfterGap)) return yield* this.#add(row);
    if (yield* this.#headDatedColumns(row, own, previous, title)) return;
    const header = this.#headerAt(row, own, previous);
    if (header) {
      if (hasTime(header.columns)) this.#laterDay = undefined;
      return yield* this.#open({ ...header, caption: captionIn(previous) }, title);
    }
    if (this.#titles) this.#notePerson(row);
    for (const { text } of peopleInTitle(row))
      if (this.#titles) this.#firstNames.add(text);
      else if (!isTitle && !this.#firstNames.has(text)) this.#mention(text, row.line);
    this.#lastCaption = captionIn(row) || this.#lastCaption;
    const labels = labelsIn(row);
    const specimen = labels.find(({ label }) => columnRoleFor(label) === 'specimen');
    const [text = '', ...others] = filledCells(row);
    const isBlood =
      (specimen !== undefined || columnRoleFor(normalizeHeading(text)) === 'specimen') &&
      [text, ...others].some(namesBlood);
    if (specimen && !namesBlood(this.#specimen)) this.#specimen = isBlood ? 'blood' : specimen.text;
    if (isBlood && specimen && isOtherSpecimen(specimen.text)) this.#doubtSpecimen(specimen.text, row.line);
    // A titled specimen lifts the urgent limits, so it must not reach into the next report.
    const isBlockEnd = text === '' && this.#subheading === this.#block;
    if (isBlood || (this.#subheading?.caption && (isBlockEnd || specimen || dateInTitles([row]))))
      this.#endSpecimen();
    this.#hasOtherSpecimen ||= titlesOtherSpecimen(captionIn(row));
    if (this.#titles) {
      if (this.#titles.push(row) >= TITLE_ROWS_MAX) yield* this.#refuse(this.#titles);
      return;
    }
    if (
      section &&
      !hasTime(section.header.columns) &&
      (hasNamedRows(own) || headsPreviousValues(own, section.header.columns))
    )
      return yield* this.#continueReport(section, { ...section.header, line: row.line, columns: own }, title);
    if (section?.isRepeatedHeading(own) === true) return;
    if (section && isDatedPanelHeading(own, (this.#subheading ?? section.header).columns)) {
      const columns = parseHeaderRow(['Test', ...own.slice(1).map((column) => column.text)], this.#options);
      return yield* this.#continueReport(
        section,
        { line: row.line, columns },
        isOtherSpecimen(title) ? title : text,
      );
    }
    const dated = this.#dateLabel === undefined ? undefined : dateInTitles([row]);
    const isNewReport = dated
      ? dated.label === this.#dateLabel || isCollection(dated.label)
      : labels.some(({ label, text }) => label === this.#dateLabel && parseTimeCell(text) === undefined);
    if (isNewReport && section && !hasTime(section.header.columns)) {
      // The rows of a report without a readable date are rejected.
      this.#laterDay = dated?.day ?? {};
      if (dated && isCollection(dated.label)) this.#collected = dated.day;
      this.#endSpecimen();
      if (titleParts(row).length === 2) return yield* this.#skipTitle(row);
    }
    if (isTitle && titleParts(row).length === 2 * Math.max(1, labels.length))
      return yield* this.#skipTitle(row);
    if (labels.length === 0 && filledCells(row).length > 1)
      [this.#specimen, this.#collected] = ['', undefined];
    // Unlike these titles, "Urine sodium" may be a test without a result.
    const panel = specimen ? this.#specimen : /chemistry|electrolytes/i.test(text) ? captionIn(row) : '';
    if (previous === lastFilled && isOtherSpecimen(panel))
      this.#unclearPanel = { text: panel, line: row.line };
    if (section && !hasTime(section.header.columns) && previous !== lastFilled && isOtherSpecimen(panel)) {
      yield* this.#add(row);
      this.#block = { ...(this.#subheading ?? section.header), caption: panel };
      this.#subheading = this.#block;
    } else if (isUnrelatedHeaderRow(own, isAfterGap && section?.hasRowsOfWords !== true)) {
      if (section) yield* section.end();
      this.#section = undefined;
      this.#caption = undefined;
      this.#unrelated = { line: row.line, columns: own };
    } else if (others.length === 0 && /^\D+$/.test(text) && plainText(row.fields?.[0] ?? '') === text) {
      yield* this.#add(undefined);
      this.#caption = row;
    } else yield* this.#add(row);
  }

  /**
   * Releases up to 0.6.0 took dates with slashes for units, and dated the results by their title. Their heading
   * stays, to recognise what they stored.
   * @returns whether the row became a subheading under it
   */
  *#headDatedColumns(
    row: SourceRow,
    columns: readonly ImportColumn[],
    above: SourceRow | undefined,
    title: string,
  ): Generator<ParsedItem, boolean> {
    if (!columns.some(({ date }) => date)) return false;
    const earlier = parseHeaderRow(
      columns.map(({ text }) => text),
      this.#options,
      true,
    );
    if (hasTime(earlier)) return false;
    const report = this.#headerAt(row, earlier, above);
    const caption = this.#specimen || title;
    if (report) yield* this.#open({ ...report, caption: captionIn(above) }, title);
    if (this.#section === undefined || hasTime(this.#section.header.columns)) return false;
    yield* this.#add(undefined);
    this.#laterDay = undefined;
    this.#subheading = { line: row.line, columns, caption: this.#takeSpecimen(caption) };
    return true;
  }

  /** Notes the person in a line such as "Patient: Maria". Further reports repeat the labels of the first. */
  #notePerson(row: SourceRow): boolean {
    let isNoted = false;
    for (const { label, text } of peopleInTitle(row)) {
      if (this.#titles && !USER.test(label))
        for (const other of this.#person.keys()) if (USER.test(other)) this.#person.delete(other);
      if (this.#titles ? MAY_BE_STAFF.test(label) && this.#person.size > 0 : !this.#person.has(label))
        continue;
      this.#person.set(label, this.#options.tablePeople?.addTitled(label, text) ?? text);
      isNoted = true;
    }
    return isNoted;
  }

  #noteCaption({ columns, line }: TableHeader, name: string): void {
    const isDiary = columns.some(({ role }) => isVitalRole(role)) && !namesPeople(columns);
    if (this.#person.size === 0 && isDiary && mayBeName(name))
      this.#named = { name, heading: columns.map(({ text }) => text).join() };
    const { part = '', source, people } = this.#options;
    const sheet = source === 'workbook' && people === undefined && mayBeName(part) ? part : undefined;
    const person = [...this.#person.values()].find((text) => !/\d/.test(text)) ?? this.#named?.name ?? sheet;
    if (person !== undefined) this.#mention(person, line);
  }

  /** Equal diaries under different names may be about different people if they share a day, unlike two periods. */
  #noteDay({ fields }: SourceRow, { columns }: TableHeader): void {
    if (this.#named === undefined) return;
    const { name, heading } = this.#named;
    const [day] = columns.flatMap(({ role, index }) =>
      role === 'time' ? (parseTimeCell(plainText(fields?.[index] ?? ''))?.date?.join() ?? []) : [],
    );
    if (day === undefined) return;
    const first = this.#namesByDay.get(`${heading} ${day}`) ?? name;
    this.#namesByDay.set(`${heading} ${day}`, first);
    if (first !== name) for (const one of [first, name]) this.#options.tablePeople?.addTitled('', one);
  }

  /** Reads the following rows of a report under a further heading. */
  *#continueReport(section: TableSection, header: TableHeader, title: string): Generator<ParsedItem> {
    const caption = this.#takeSpecimen(title);
    yield* this.#add(undefined);
    const isSame = this.#subheading === undefined && section.isRepeatedHeading(header.columns);
    if (!isSame || caption) this.#subheading = { ...header, caption };
    // A repeated heading may begin another page of the same panel, or another panel.
    else if (titlesOtherSpecimen(this.#lastCaption)) this.#doubtSpecimen(this.#lastCaption, header.line);
  }

  #doubtSpecimen(qualifier: string, line: number): void {
    this.#warnings.add('specimen-unclear', line, { qualifier });
  }

  #mention(name: string, line: number): void {
    this.#options.tablePeople?.mention(name);
    this.#mentionLine = line;
  }

  #endSpecimen(): void {
    if (this.#section && (this.#hasOtherSpecimen || this.#subheading?.caption))
      this.#subheading = { ...(this.#subheading ?? this.#section.header), caption: '' };
  }

  /** A title that has been read is no data, but it replaces the caption above it. */
  *#skipTitle(row: SourceRow): Generator<ParsedItem> {
    if (this.#hasOtherSpecimen && captionIn(row))
      yield* this.#add({ line: row.line, fields: [], endsCaption: true });
  }

  /** The specimen other than blood that the lines above a heading state. */
  #takeSpecimen(title: string): string | undefined {
    const specimen = this.#specimen || title;
    this.#unclearPanel = undefined;
    this.#specimen = '';
    return isOtherSpecimen(specimen) ? specimen : undefined;
  }

  /** Adds a row to the current table, preceded by any pending caption that turned out not to be a title. */
  *#add(row: SourceRow | undefined): Generator<ParsedItem> {
    const panel = this.#unclearPanel;
    if (panel && row && row.line > panel.line && filledCells(row).length > 1) {
      this.#doubtSpecimen(panel.text, panel.line);
      this.#unclearPanel = undefined;
    }
    const rows = [this.#caption, row];
    this.#caption = undefined;
    const [day, subheading] = [this.#laterDay, this.#subheading];
    const [first = this.#named?.name] = this.#person.values();
    const person = this.#person.get(this.#options.tablePeople?.varyingLabel ?? '') ?? first;
    for (const one of rows)
      if (one && this.#section)
        yield* this.#section.push({ ...one, ...(day && { day }), subheading, person });
      else if (one && this.#unrelated) this.#passOver(one, this.#unrelated);
  }

  /** @throws RecordsError `no-table`, `no-time-column`, `no-measure-column` */
  *end(): Generator<ParsedItem> {
    if (this.#titles) yield* this.#refuse(this.#titles);
    yield* this.#add(undefined);
    if (this.#section) yield* this.#section.end();
    const choices = this.#options.tablePeople?.unclear ?? [];
    if (this.#mentionLine !== undefined && choices.length > 0)
      this.#warnings.add('person-unclear', this.#mentionLine, { choices });
    yield* this.#warnings.take();
  }

  /** The heading that ends in this row, alone or together with the row above. */
  #headerAt(
    row: SourceRow,
    own: readonly ImportColumn[],
    above: SourceRow | undefined,
  ): TableHeader | undefined {
    const { line, fields } = row;
    const mayJoin = this.#section?.isEmpty !== true || !isUnitRow(fields ?? []);
    const joined = mayJoin && above?.fields && fields ? joinHeaderRows(above.fields, fields) : undefined;
    const both = parseHeaderRow(joined ?? [], this.#options);
    const day = parseTimeCell(DAY_AS_NAME.exec(this.#options.name ?? '')?.[1] ?? '');
    if (isHeaderRow(both)) {
      // The row above may have been mistaken for a complete heading, so discard its empty section.
      if (this.#section?.isEmpty === true) this.#section = undefined;
      return { line, columns: both, day };
    }
    if (isHeaderRow(own)) return { line, columns: own, day };
    if (!hasNamedRows(own)) return undefined;
    // A laboratory report gives its date once, above the results.
    const titles = this.#titles ?? (above ? [above] : []);
    const titled = dateInTitles(titles);
    this.#dateLabel ??= titled?.label;
    // A section keeps the day that earlier releases gave it, by which their rows are recognised.
    const isInReport = this.#section !== undefined && !hasTime(this.#section.header.columns);
    const reported =
      earlierTitleDate(titles.map(filledCells)) ??
      (this.#titles && day) ??
      (isInReport ? undefined : titled?.day);
    if (titled && (this.#titles || !isEntryTime(titled.label))) {
      const actual = this.#collected ?? titled.day;
      this.#laterDay = String(actual.date) === String(reported?.date) ? undefined : actual;
    }
    this.#collected = undefined;
    return reported && { line, columns: own, day: reported };
  }

  /** @param title the caption above the heading, even beyond empty rows */
  *#open(header: TableHeader, title: string): Generator<ParsedItem> {
    this.#noteCaption(header, title);
    if (this.#section) yield* this.#section.end();
    for (const row of this.#titles ?? [])
      if (looksLikeData(row)) this.#warnings.add('no-heading', row.line, {});
    // A file's own title, such as "Template", may stand above real readings.
    const isSkipped =
      isPlanned(title) && (this.#titles === undefined || /^(?:goals|targets|ziele)$/i.test(title));
    this.#titles = undefined;
    const caption = this.#takeSpecimen(title);
    this.#subheading = caption && !isOtherSpecimen(header.caption ?? '') ? { ...header, caption } : undefined;
    this.#caption = undefined;
    this.#unrelated = isSkipped ? { ...header, caption: title } : undefined;
    this.#section = isSkipped ? undefined : new TableSection(header, this.#options);
  }

  #passOver({ fields }: SourceRow, { line, columns, caption }: TableHeader): void {
    for (const [index, field] of (fields ?? []).entries()) {
      const [code, about] =
        caption === undefined
          ? unreadColumn(columns[index], index)
          : (['not-a-reading', { column: caption }] as const);
      if (columns[index]?.role !== 'time' && !isBlankCell(field.trim()))
        this.#warnings.add(code, line, about);
    }
  }

  /** Reports the columns of the most heading-like row, so that the user can specify their meanings. */
  *#refuse(rows: readonly SourceRow[]): Generator<ParsedItem, never> {
    const [best] = rows
      .map(({ line, fields }) => {
        const columns = parseHeaderRow(fields ?? [], this.#options).filter(({ text }) => text !== '');
        return { line, columns, score: headingScore(columns) };
      })
      .toSorted((a, b) => b.score - a.score || a.line - b.line);
    const { line = 1, columns = [] } = best ?? {};
    // The table starts with data and has no heading.
    if (columns.some(({ text }) => parseTimeCell(text) !== undefined))
      throw new RecordsError('no-table', { line });
    const isMeasured = hasMeasure(columns);
    for (const column of columns) {
      const [code, about] = unreadColumn(column, column.index);
      const isKnown =
        column.role === 'time' || isVitalRole(column.role) || (isMeasured && column.role !== undefined);
      if (!isKnown) yield { kind: 'reject', line, code, about };
    }
    const code = columns.length < 2 ? 'no-table' : hasTime(columns) ? 'no-measure-column' : 'no-time-column';
    throw new RecordsError(code, { line });
  }
}

/** Scores a row as a heading: first by its known columns, then by its total columns. */
export function headingScore(columns: readonly ImportColumn[]): number {
  const named = columns.filter(({ text }) => text !== '');
  return named.filter(({ role, qualified }) => role ?? qualified).length * COLUMNS_MAX + named.length;
}

/**
 * Whether a table's name marks it as goals or examples: "Goals" and "Example 1", but not "Weight and goal".
 */
export function isPlanned(name: string): boolean {
  const words = normalizeHeading(name).split(' ');
  return words.some(isPlannedWord) && words.every((word) => isPlannedWord(word) || isNeutralWord(word));
}

/** Tells a row such as ",Potassium,4.1" from a heading row whose date column has no name. */
function isUndatedResult(columns: readonly ImportColumn[], isAfterGap: boolean): boolean {
  const [first, ...others] = columns;
  if (first?.role !== 'time' || first.words !== '' || hasNamedRows(columns)) return false;
  return !isAfterGap || others.some(({ words }) => /^\d/.test(words));
}

/** Whether a row such as "Haematology,Unit,2026-03-13" heads a further panel of a cumulative report. */
const isDatedPanelHeading = (own: readonly ImportColumn[], above: readonly ImportColumn[]): boolean =>
  (above[0]?.role === 'test' || above[0]?.role === 'kind') &&
  above.some(({ date, index }) => date && parseTimeCell(own[index]?.text ?? '')?.date) &&
  above.some(({ role, index, text }) => (role === 'unit' || role === 'range') && own[index]?.text === text);

/** Whether a heading such as "Test,Previous,Current" puts earlier values where the results were. */
const headsPreviousValues = (own: readonly ImportColumn[], above: readonly ImportColumn[]): boolean =>
  own.some(({ role }) => role === 'test' || role === 'kind') &&
  above.some(
    ({ role, index }) =>
      role === 'value' && /^(?:prev|prior|vorwert|vorbefund)/.test(own[index]?.words ?? ''),
  );

function looksLikeData(row: SourceRow): boolean {
  const [first = '', ...others] = filledCells(row);
  return parseTimeCell(first)?.date !== undefined && others.some((cell) => /^\d[\d.,/]*$/.test(cell));
}

const isCollection = (label: string): boolean => /collect|draw|sample|specimen|nahme|prelev|toma/.test(label);

interface LabelledDate {
  readonly label: string;
  readonly day: TimeCell;
}

const titleParts = (row: SourceRow): string[] =>
  filledCells(row)
    .flatMap((cell) => cell.split(/(?<=\p{L}):\s*/u))
    .filter(Boolean);

/** The pairs of a line such as "Specimen: Urine", with normalised labels. */
function labelsIn(row: SourceRow): { readonly label: string; readonly text: string }[] {
  const cells = filledCells(row);
  return cells.flatMap((cell, i) => {
    const [, label, own] = /^([^:]*\p{L}) ?:\s*(.*)$/u.exec(cell) ?? [];
    return label === undefined ? [] : [{ label: normalizeHeading(label), text: own || (cells[i + 1] ?? '') }];
  });
}

/**
 * The people in a title line, which begins with a label. A laboratory's "Profile" is a panel. A label without a colon
 * is kept apart, and so is one before a number, since "Patient,14" may be a clotting time.
 */
function peopleInTitle(row: SourceRow): ReturnType<typeof labelsIn> {
  const [first = '', second = '', third] = row.fields?.filter(Boolean) ?? [];
  const isPair =
    third === undefined && /^\D+$/.test(first) && columnRoleFor(normalizeHeading(second)) === undefined;
  const mark = /^\s*\d/.test(second) ? ';' : ',';
  const pair = isPair ? [{ label: normalizeHeading(first) + mark, text: plainText(second) }] : [];
  return (/^[^:\d]+:/.test(first) ? labelsIn(row) : pair).filter(
    ({ label, text }) =>
      text !== '' && !label.startsWith('profile') && namesPeople(parseHeaderRow([label], {})),
  );
}

const MAKER_OR_TOPIC =
  /^(?:omron|withings|beurer|microlife|fitbit|garmin|dexcom|vitals?|labs?|laboratory|chemistry|ha?ematology)$/;

const mayBeName = (caption: string): boolean =>
  !MAKER_OR_TOPIC.test(caption.toLowerCase()) &&
  /^\p{L}+(?: \d| \p{Lu}\p{L}+)?$/u.test(caption) &&
  [caption, ...caption.split(/ (?!\d)/)].every(
    (text) =>
      kindOfName(text, true) === 'unknown' &&
      !isNeutralWord(normalizeHeading(text), 'pressure') &&
      !isPlanned(text) &&
      !isOtherSpecimen(text),
  );

/** The date after a label such as "Collected:" in the rows above a table; undefined if they disagree. */
function dateInTitles(rows: readonly SourceRow[]): LabelledDate | undefined {
  const found = rows.map(titleParts).flatMap((parts) =>
    parts.flatMap((text, i): LabelledDate[] => {
      const label = normalizeHeading(text);
      const time = columnRoleFor(label) === 'time' ? parseTimeCell(parts[i + 1] ?? '') : undefined;
      return time?.date === undefined
        ? []
        : [{ label, day: { date: time.date, isOpen: time.isOpen === true } }];
    }),
  );
  const measured = found.filter(({ label }) => !isEntryTime(label));
  const collected = measured.filter(({ label }) => isCollection(label));
  const [first, ...others] = [collected, measured].find((dates) => dates.length > 0) ?? found;
  return others.every(({ day }) => String(day.date) === String(first?.day.date)) ? first : undefined;
}
