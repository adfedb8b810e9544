import { measure, measureBloodPressure } from '../../vitals/measure.ts';
import { convertUnit, knownUnit } from '../../vitals/units.ts';
import { commonUnits, isBlankCell, minorUnit, parseQuantityCell, type CellQuantity } from './parse-value.ts';
import { DIASTOLIC, STEPS, SYSTOLIC, type VitalSign } from '../../vitals/vital-sign-codes.ts';
import type { TableImportOptions } from './csv-parser.ts';
import { observationItem } from '../observation-item.ts';
import { WarningCounter, type ParsedItem } from '../import-item.ts';
import {
  formatSerialDate,
  inferSpreadsheetEpoch,
  isSerialDate,
  parseSerialDate,
  SPREADSHEET_EPOCHS,
  type SpreadsheetEpoch,
} from './serial-date.ts';
import { parseHeading } from './column-heading.ts';
import {
  inferTableLayout,
  pressurePairs,
  type ImportColumn,
  type MeasureColumn,
  type TableLayout,
} from './layout.ts';
import type { CsvRow } from './csv-rows.ts';
import { StepSourceByDay } from './step-deduplication.ts';
import { parseTimeCell, toFhirDateTime, type TimeCell } from './parse-time.ts';
import { parseTimeZone } from './time-zone.ts';

/** Rows that are looked at before the first is read: they show the order of dates, the decimal mark and the units. */
const ROWS_BEFORE = 2_000;

/** Of a mark that a row may have. */
const NO = /^(?:0|no|false|nein|non|nee|off)$/i;

/** Files that hold one day and are called by it, as those of Google Fit. */
const DAY_AS_NAME = /(?:^|\/)(\d{4}-\d{2}-\d{2})\.\w+$/;

/** A heading row with the rows under it; some files have several. */
export class TableSection {
  readonly #line: number;
  readonly #columns: readonly ImportColumn[];
  readonly #options: TableImportOptions;
  readonly #nowMs: number;
  #waiting: CsvRow[] = [];
  #layout: TableLayout | undefined;
  #pairs: ReturnType<typeof pressurePairs> = [];
  /** A day that stands alone above its readings, or in the name of the file. */
  #day: TimeCell | undefined;
  #daysSince: SpreadsheetEpoch | undefined;
  readonly #stepDays: StepSourceByDay;
  /** Of a table of days that has several rows for each, the one that counts most. */
  readonly #sums = new Map<string, { readonly item: ParsedItem; readonly count: number }>();
  /** What one answer mends, and what no column says: told once, at the end. */
  readonly #warnings = new WarningCounter();

  constructor(line: number, columns: readonly ImportColumn[], options: TableImportOptions) {
    this.#line = line;
    this.#columns = columns;
    this.#options = options;
    this.#nowMs = options.nowMs ?? Date.now();
    this.#stepDays = options.stepDays ?? new StepSourceByDay();
    this.#day = parseTimeCell(DAY_AS_NAME.exec(options.name ?? '')?.[1] ?? '');
  }

  /** Whether this row can be no other heading: its time is one. */
  isData({ fields }: CsvRow): boolean {
    return this.#columns.some(({ role, index }) => role === 'time' && /\d/.test(fields?.[index] ?? ''));
  }

  *push(row: CsvRow): Generator<ParsedItem> {
    if (this.#layout) yield* this.#read(row, this.#layout);
    else {
      this.#waiting.push(row);
      if (this.#waiting.length >= ROWS_BEFORE) yield* this.#begin();
    }
  }

  *#begin(): Generator<ParsedItem> {
    const rows = this.#waiting;
    this.#waiting = [];
    if (rows.length === 0) this.#warnings.add('no-rows', this.#line, {});
    const columns = withUnitsBelow(this.#columns, rows[0]?.fields ?? []);
    if (columns !== this.#columns) rows.shift();
    const days = this.#timeIndexes().flatMap((index) => rows.map(({ fields }) => fields?.[index] ?? ''));
    this.#daysSince = this.#options.daysSince ?? inferSpreadsheetEpoch(days, this.#nowMs);
    const layout = inferTableLayout(
      this.#line,
      columns,
      rows.flatMap((row) => (row.fields === null ? [] : [this.#cellsOf(row.fields)])),
      this.#options,
    );
    this.#layout = layout;
    this.#pairs = pressurePairs(layout);
    for (const row of rows) yield* this.#read(row, layout);
  }

  #timeIndexes(): readonly number[] {
    return this.#columns.flatMap(({ role, index }) => (role === 'time' ? [index] : []));
  }

  /** Plain text, and dates as dates where it is known from when their numbers count. */
  #cellsOf(fields: readonly string[]): string[] {
    const cells = fields.map(plainText);
    if (this.#daysSince !== undefined)
      for (const index of this.#timeIndexes()) {
        const cell = cells[index] ?? '';
        if (isSerialDate(cell)) cells[index] = formatSerialDate(parseSerialDate(cell), this.#daysSince);
      }
    return cells;
  }

  *end(): Generator<ParsedItem> {
    if (!this.#layout) yield* this.#begin();
    for (const { item } of this.#sums.values()) yield item;
    yield* this.#warnings.take();
  }

  *#read({ line, fields }: CsvRow, layout: TableLayout): Generator<ParsedItem> {
    if (fields === null) return yield { kind: 'reject', line, code: 'bad-row' };
    const cells = this.#cellsOf(fields);
    for (const { index, role, text, isSummary } of layout.columns)
      if (role === undefined && index !== layout.at.event && !isBlankCell(cells[index] ?? ''))
        this.#warnings.add(isSummary ? 'column-summary' : 'column-unknown', this.#line, {
          column: text || `${index + 1}`,
        });
    const hasValue = [...layout.measures.map(({ index }) => index), layout.at.value].some(
      (index) => !isBlankCell(cells[index] ?? ''),
    );
    const time = this.#timeOf(cells, layout, hasValue);
    if (!hasValue) return;
    if (!this.#isWanted(line, cells, layout)) return;
    const event = layout.form?.events;
    if (event && !event.readings.includes((cells[layout.at.event] ?? '').toLowerCase()))
      return yield { kind: 'reject', line, code: 'not-a-reading', about: { column: event.heading } };
    const control = cells[layout.at.control] ?? '';
    if (!isBlankCell(control) && !NO.test(control))
      return yield {
        kind: 'reject',
        line,
        code: 'not-a-reading',
        about: { column: layout.columns[layout.at.control]?.text ?? '' },
      };
    const column = layout.times.map(({ text }) => text).join(' + ');
    if (time === undefined) {
      const counted = this.#columns.find(
        ({ role, index }) => role === 'time' && isSerialDate(cells[index] ?? ''),
      );
      if (counted) {
        const choices = SPREADSHEET_EPOCHS.map((since) =>
          formatSerialDate(parseSerialDate(cells[counted.index] ?? ''), since, false),
        );
        return this.#warnings.add('date-number', line, { column: counted.text, choices });
      }
      return yield { kind: 'reject', line, code: 'bad-time', about: { column } };
    }
    const zoned = this.#inPlace(time, cells[layout.at.zone], layout);
    const said = toFhirDateTime(zoned, layout, this.#nowMs);
    const person = cells[layout.at.person] ?? '';
    if ('iso' in said)
      for (const item of this.#values(line, cells, said.iso, layout))
        if (layout.form?.days && item.kind === 'record') this.#sum(item, said.iso, cells, layout);
        else yield item.kind === 'record' && !isBlankCell(person) ? { ...item, person } : item;
    else if (said.fault === 'bad-time') yield { kind: 'reject', line, code: 'bad-time', about: { column } };
    else this.#warnings.add(said.fault, line, { column });
  }

  /** Keeps the row of a day that counts all devices, or else the one that counts most. */
  #sum(item: ParsedItem, day: string, cells: readonly string[], { form, at, measures }: TableLayout): void {
    const isAll = cells[at.event] === form?.days?.all;
    const count = isAll ? Infinity : Number(cells[measures[0]?.index ?? -1]);
    const most = this.#sums.get(day);
    if (most) this.#warnings.add('not-a-reading', item.line, { column: form?.days?.heading ?? '' });
    if (most === undefined || count > most.count) this.#sums.set(day, { item, count });
  }

  /** Whether a row is about the person whose record this is; of several people somebody has to say who that is. */
  #isWanted(line: number, cells: readonly string[], { at, people, columns }: TableLayout): boolean {
    const person = cells[at.person] ?? '';
    if (isBlankCell(person)) return true;
    const about = { column: columns[at.person]?.text ?? '' };
    const wanted = this.#options.people ?? (people.length > 1 ? undefined : people);
    if (wanted?.includes(person)) return true;
    if (wanted === undefined) this.#warnings.add('person-missing', this.#line, { ...about, choices: people });
    else this.#warnings.add('other-person', line, about);
    return false;
  }

  /** Date and clock of the row, in one cell or two, under the day above if it names none. */
  #timeOf(cells: readonly string[], layout: TableLayout, hasValue: boolean): TimeCell | undefined {
    const parts = layout.times.map(({ index }) => parseTimeCell(cells[index] ?? ''));
    if (parts.some((part) => part === undefined)) return undefined;
    const written: TimeCell = Object.assign({}, ...parts);
    const time = layout.form?.days ? dayOf(written) : written;
    if (!hasValue) {
      if (time.date !== undefined && time.clock === undefined) this.#day = time;
      return undefined;
    }
    if (time.date !== undefined || time.epochMs !== undefined) return time;
    return this.#day === undefined ? undefined : { ...this.#day, ...time };
  }

  /** With the zone that its row names. Times of a form that writes UTC are shown in that zone. */
  #inPlace(time: TimeCell, cell: string | undefined, layout: TableLayout): TimeCell {
    const zone = cell === undefined ? undefined : parseTimeZone(cell);
    if (zone === undefined || time.zone !== undefined || time.clock === undefined) return time;
    if (layout.form?.zone === undefined || typeof zone !== 'number') return { ...time, zone };
    const utc = toFhirDateTime(time, { ...layout, zone: 0 }, this.#nowMs);
    if (!('iso' in utc)) return time;
    return {
      ...parseTimeCell(new Date(Date.parse(utc.iso) + zone * 60_000).toISOString().slice(0, -1)),
      zone,
    };
  }

  *#values(
    line: number,
    cells: readonly string[],
    effective: string,
    layout: TableLayout,
  ): Generator<ParsedItem> {
    const { subject } = this.#options;
    const context = { subject, effective, performer: subject };
    const valueOf = (
      column: MeasureColumn | undefined,
      sign: VitalSign,
    ): ParsedItem | CellQuantity | undefined => column && this.#quantity(line, cells, column, sign, layout);
    for (const pair of this.#pairs) {
      const [upper, lower] = [valueOf(pair[0], SYSTOLIC), valueOf(pair[1], DIASTOLIC)];
      for (const one of [upper, lower]) if (one && 'kind' in one) yield one;
      if (upper && lower && !('kind' in upper) && !('kind' in lower))
        yield pressure(line, upper, lower, { ...context, column: `${pair[0]?.text} + ${pair[1]?.text}` });
      else if ((upper === undefined) !== (lower === undefined))
        yield {
          kind: 'reject',
          line,
          code: 'half-pressure',
          about: { column: (pair[0] ?? pair[1])?.text ?? '' },
        };
    }
    for (const column of this.#measuresOf(line, cells, layout)) {
      if (column.role === SYSTOLIC || column.role === DIASTOLIC) continue;
      if (column.role === 'pressure') {
        const both = /^(\d{2,3})\s*[/|\\-]\s*(\d{2,3})\s*(.*)$/.exec(cells[column.index] ?? '');
        const unit = both?.[3] ? { unit: both[3] } : column.unit === undefined ? {} : { unit: column.unit };
        if (both)
          yield pressure(
            line,
            { value: Number(both[1]), ...unit },
            { value: Number(both[2]), ...unit },
            { ...context, column: column.text },
          );
        else if (!isBlankCell(cells[column.index] ?? ''))
          yield { kind: 'reject', line, code: 'bad-value', about: { column: column.text } };
        continue;
      }
      const quantity = valueOf(column, column.role);
      if (quantity === undefined) continue;
      if ('kind' in quantity) {
        yield quantity;
        continue;
      }
      const sign = column.role;
      if (sign === STEPS && !this.#stepDays.isCountedBy(this.#options.name ?? '', effective)) {
        this.#warnings.add('not-a-reading', line, { column: column.text });
        continue;
      }
      const key = `${sign.code}|${effective}|${column.unitText ?? ''}|${quantity.value}`;
      yield observationItem(line, key, (id) => measure(sign, quantity, { ...context, id }), {
        column: column.text,
        ...(quantity.unit === undefined ? {} : { unit: quantity.unit }),
      });
    }
  }

  /** The columns of a row; in a table with one value a row, the one that its kind names. */
  #measuresOf(
    line: number,
    cells: readonly string[],
    { measures, at, columns }: TableLayout,
  ): readonly MeasureColumn[] {
    const value = columns[at.value];
    if (at.kind < 0 || value === undefined) return measures;
    const text = (cells[at.kind] ?? '').replace(/^HK(?:Quantity|Category)TypeIdentifier/, '');
    const kind = parseHeading(text);
    const { role } = kind;
    if (role === undefined || (typeof role !== 'object' && role !== 'pressure')) {
      if (!isBlankCell(cells[at.value] ?? '')) this.#warnings.add('measure-unknown', line, { column: text });
      return measures;
    }
    return [...measures, { ...value, ...(kind.unit === undefined ? {} : { unit: kind.unit }), role }];
  }

  /** The number of a cell with its unit, why there is none, or nothing where nothing was measured. */
  #quantity(
    line: number,
    cells: readonly string[],
    column: MeasureColumn,
    sign: VitalSign,
    { mark, at }: TableLayout,
  ): ParsedItem | CellQuantity | undefined {
    const cell = cells[column.index] ?? '';
    if (isBlankCell(cell)) return undefined;
    const about = { column: column.text };
    const quantity = withRest(parseQuantityCell(cell, sign, mark), column, cells);
    if (quantity === undefined) {
      const isBound = /^(?:[<>≤≥]|low|high|lo|hi|niedrig|hoch)/i.test(cell);
      return { kind: 'reject', line, code: isBound ? 'not-a-number' : 'bad-value', about };
    }
    const inRow = knownUnit(cells[at.unit] ?? '');
    const unit =
      quantity.unit ??
      column.unit ??
      (inRow !== undefined && convertUnit(1, inRow, sign.ucum) !== undefined ? inRow : undefined);
    if (unit !== undefined) return { value: quantity.value, unit };
    const choices = commonUnits(sign);
    if (choices.length === 1) return { value: quantity.value };
    this.#warnings.add('unit-missing', this.#line, { ...about, choices });
    return undefined;
  }
}

const DAY_MS = 24 * 3_600_000;
/** The day whose midnight it is, wherever that was. */
function dayOf(time: TimeCell): TimeCell {
  const { clock: _, zone: __, epochMs, ...day } = time;
  if (epochMs === undefined) return day;
  return parseTimeCell(new Date(Math.round(epochMs / DAY_MS) * DAY_MS).toISOString().slice(0, 10)) ?? {};
}

/** With what stands in the column beside it, in the part of its unit. */
function withRest(
  quantity: CellQuantity | undefined,
  { rest, unit = '' }: MeasureColumn,
  cells: readonly string[],
): CellQuantity | undefined {
  const [part, count] = minorUnit(unit) ?? [];
  if (rest === undefined || part === undefined || count === undefined || quantity === undefined)
    return quantity;
  return { value: quantity.value * count + Number(cells[rest] || 0), unit: part };
}

/** Without what only looks different: letters and digits of double width, and the spaces around. */
const plainText = (field: string): string =>
  (/[^\u0020-\u007E]/.test(field) ? field.normalize('NFKC') : field).trim();

/** The columns with the units of a second heading row, if the first row under the heading is one. */
function withUnitsBelow(columns: readonly ImportColumn[], row: readonly string[]): readonly ImportColumn[] {
  const units = row.map((cell) => knownUnit(cell.replaceAll(/[()[\]]/g, '')));
  const isUnits = units.some((unit) => unit !== undefined) && !row.some((cell) => /\d{2}/.test(cell));
  if (!isUnits) return columns;
  return columns.map((column) => {
    const unit = units[column.index];
    return unit === undefined || column.unit !== undefined ? column : { ...column, unit };
  });
}

const pressure = (
  line: number,
  upper: CellQuantity,
  lower: CellQuantity,
  { column, ...context }: { subject: string; effective: string; performer: string; column: string },
): ParsedItem =>
  observationItem(
    line,
    `pressure|${context.effective}|${upper.value}|${lower.value}`,
    (id) => measureBloodPressure(upper, lower, { ...context, id }),
    { column, ...(upper.unit === undefined ? {} : { unit: upper.unit }) },
  );
