/** Turns value cells into vital signs, and pairs the halves of blood pressures. */
import { parseLabUnit } from '../../laboratory/lab-units.ts';
import { measure, measureBloodPressure, type LaboratoryResult } from '../../fhir/measure.ts';
import { convertUnit, knownUnit, ucumOf } from '../../codes/units.ts';
import {
  BODY_MASS_INDEX,
  DIASTOLIC,
  GLUCOSE,
  HEIGHT,
  LOINC,
  STEPS,
  SYSTOLIC,
  TEMPERATURE,
  type VitalSign,
} from '../../codes/vital-sign-codes.ts';
import type { ParsedItem } from '../import-item.ts';
import { observationItem, type ReadingForm } from '../observation-item.ts';
import { fitsSign, normalizeHeading } from './column-heading.ts';
import type { DeviceCode } from './device-formats.ts';
import { namesPlace } from './doubts.ts';
import { interpretation } from './laboratory-result.ts';
import { givenUnit, type ValueColumn } from './layout.ts';
import {
  commonUnits,
  isBlankCell,
  minorUnit,
  parseQuantityCell,
  type CellQuantity,
} from '../../datatypes/parse-value.ts';
import type { TableRow } from './table-row.ts';
import { KEPT_MAX, reject, type RowValues, type ValueCell, type ValueTable } from './value-table.ts';
import { lookupOwn, objectsOf } from '../../resource.ts';
import { tryParseJson } from '../../json-bytes.ts';
import { utf8 } from '#crypto';

const DEVICE_WORDS = [
  ['below-range', /^(?:lo|low|niedrig|bas|bajo|baja|basso|baixo|laag|lag|lagt)$/],
  ['above-range', /^(?:hi|high|hoch|haut|eleve|alto|alta|hoog|hog|hogt)$/],
  ['error', /^(?:e|er|err|error|fehler|erreur) ?\d*$/],
] as const;
/** The status codes of a Dexcom receiver that would pass for a glucose in mg/dL. Copies of its data keep them. */
const SENSOR_CODE = /^(?:9|1[0-2])(?:[.,]0+)?(?: ?mg\/dl)?$/i;
const BOTH_PRESSURES = /^(\d{2,3})\s*[/|\\-]\s*(\d{2,3})\s*(.*)$/;
/** Measures that a day has only once, however often they are written. */
const DAILY: readonly VitalSign[] = [STEPS, HEIGHT, BODY_MASS_INDEX];

/** Null if the row and the heading disagree. */
type Unit = string | undefined | null;

interface HalfPressure extends ValueCell {
  /** The parsed value, or undefined if the cell was rejected. */
  readonly quantity: CellQuantity | undefined;
}

export class VitalReader {
  readonly #table: ValueTable;
  readonly #halves = new Map<string, HalfPressure>();
  /** The keys of `#halves` that got two different values for one half, so that their pairs are unknown. */
  readonly #unpairable = new Set<string>();

  constructor(table: ValueTable) {
    this.#table = table;
  }

  /** The reading in a later column, if it only repeats this cell in another unit. Earlier releases stored either or both. */
  inOtherUnit(cell: ValueCell, other: ValueColumn): (ReadingForm & { column: ValueColumn }) | undefined {
    const { role: sign, index, unit } = cell.column;
    if (typeof sign !== 'object' || other.role !== sign || other.index <= index) return undefined;
    const cells = [cell.column, other].map((column) => ({ ...cell, column, row: cell.row.copy() }));
    const units = cells.map((one) => one.column.unit ?? this.#unitOf(one, sign));
    const isAlike = units[0] === units[1];
    if (isAlike && other.unit === unit) return undefined;
    const [first, second] = cells.map(({ row, column }, i) => {
      const written = this.#written(row, column, sign);
      return written && { unit: (isAlike ? column.unit : units[i]) ?? '', ...written };
    });
    if (!first || !second || other.rest || !isSameReading(first, second, sign)) return undefined;
    return { ...readingOf({ ...cell, column: other }, sign, second), hadNotes: true, column: other };
  }

  /** Parses a cell, and adds the remainder in the smaller unit from the adjacent column. */
  #written(row: TableRow, column: ValueColumn, sign: VitalSign): CellQuantity | undefined {
    const cell = valueInJson(row.peek(column), row.cells);
    const quantity = parseQuantityCell(cell, sign, this.#table.layout.mark);
    // An app that splits a walk at midnight leaves a fraction. A small number with a short one may count thousands.
    if (!quantity && sign === STEPS && /^\d+(\d\d\.|\.\d{4})\d+$/.test(cell)) return { value: Number(cell) };
    const [part, count = 0] = minorUnit(column.unit ?? column.assumedUnit ?? '') ?? [];
    if (column.rest === undefined || part === undefined || quantity === undefined) return quantity;
    if (quantity.unit !== undefined && minorUnit(ucumOf(quantity.unit))?.[0] !== part) return quantity;
    const text = row.take(column.rest);
    const rest = isBlankCell(text)
      ? 0
      : Number(text.replace(',', '.').replace(/ ?(?:lbs?|oz|in|cm|g|")$/i, ''));
    const isRest = rest === 0 || (rest > 0 && rest <= count && Number.isInteger(quantity.value));
    return isRest ? { value: quantity.value * count + rest, unit: part } : undefined;
  }

  *vital(cell: ValueCell, earlier: readonly ReadingForm[] = []): Generator<ParsedItem> {
    const { row, column } = cell;
    const { role: sign } = column;
    if (typeof sign !== 'object') return yield* this.#bothPressures(cell);
    if (sign === SYSTOLIC || sign === DIASTOLIC) return yield* this.#awaitOtherHalf(yield* this.#half(cell));
    const { layout, warnings } = this.#table;
    const quantity = yield* this.#quantity(cell, sign);
    if (quantity === undefined) return;
    // A known app's table asks nothing about its columns.
    const mayBeSkin = sign === TEMPERATURE && column.answer === undefined;
    const site = mayBeSkin && layout.columns.find((one) => !one.answer && namesPlace(one, row.peek(one)));
    if (site || (sign === STEPS && !this.#isCounted(cell, quantity.value)))
      return warnings.add('not-a-reading', row.line, { column: (site || column).text });
    yield this.#vitalItem(cell, readingOf(cell, sign, quantity), column.text, quantity, earlier);
  }

  /** Whether no other file, and no other source in this table, has counted more steps at that time. */
  #isCounted({ row, effective }: ValueCell, steps: number): boolean {
    const { name = '', stepDays, survey, surveying } = this.#table.options;
    const { at, format: { days } = {} } = this.#table.layout;
    // Each daily total stands alone, and the one for all devices comes first.
    const source = days ? `${row.line}` : row.peek(at.source);
    if (source) surveying?.steps.add(source, effective, row.peek(at.event) === days?.all ? Infinity : steps);
    if (source && survey?.steps.isCountedBy(source, effective) === false) return false;
    return stepDays?.isCountedBy(name, effective) !== false;
  }

  /** Makes the record of a vital sign. An equal one of the same day or minute gets a number in its key, if the user keeps it. */
  #vitalItem(
    cell: ValueCell,
    { key, make }: ReadingForm,
    heading: string,
    { value, unit }: CellQuantity,
    earlier: readonly ReadingForm[] = [],
  ): ParsedItem {
    const { row, column, effective } = cell;
    const { repeats, equalReadings, surveying } = this.#table.options;
    const { hasPressure, values } = this.#table.layout;
    const isTimed = effective.includes('T');
    const mayRepeat =
      repeats !== 'merge' && (!isTimed || hasPressure) && !DAILY.some((one) => one === column.role);
    // At one time, only another value shows a second measurement.
    const cellsOf = (): string[] =>
      isTimed ? values.map((one) => row.peek(one)) : [row.occasion, ...row.cells];
    const number = (mayRepeat && equalReadings?.numberOf(key, [column.index, ...cellsOf()])) || 0;
    // A device writes 0 for what it has not measured, which is never stored.
    if (number > 0 && repeats === undefined && value > 0) {
      const samples = [`${effective} ${heading} ${row.peek(column)}`];
      this.#table.warnings.add('repeat-unclear', row.line, { column: heading, samples, proposed: 'keep' });
    }
    if (surveying) return reject(cell, 'no-value');
    const isNumbered = number > 0 && repeats === 'keep';
    const about = { column: heading, ...(unit === undefined ? {} : { unit }) };
    const extras = { notes: () => this.#table.rowContext(cell).notes, earlier: isNumbered ? [] : earlier };
    return observationItem(cell, { key: isNumbered ? `${key}|${number}` : key, make }, about, extras);
  }

  /**
   * Returns a cell's number and unit. If the cell is not a number, its content is yielded or counted instead.
   */
  *#quantity(cell: ValueCell, sign: VitalSign): Generator<ParsedItem, CellQuantity | undefined> {
    const { row, column } = cell;
    const { format, isLaboratory } = this.#table.layout;
    this.#table.hasKnown = true;
    const text = row.take(column);
    const written = this.#written(row, column, sign);
    const unit = this.#understood(written?.unit ?? this.#unitOf(cell, sign), column, sign);
    const code = written ? format?.codeOf?.(written.value, unit ?? '', column.words) : deviceWord(text);
    if (code === 'error' || (unit === 'mg/dL' && !isLaboratory && SENSOR_CODE.test(text)))
      yield reject(cell, 'device-error');
    else if (unit === null) yield reject(cell, 'ambiguous');
    else if (code !== undefined) {
      const range = sign === GLUCOSE ? lookupOwn(format?.range ?? {}, unit ?? '') : undefined;
      if (range && unit)
        return code === 'below-range'
          ? { value: range[0], unit, comparator: '<' }
          : { value: range[1], unit, comparator: '>' };
      const result = outOfRange(code, written ? undefined : text);
      if (sign === GLUCOSE) yield this.#table.result(cell, result, this.#table.rowContext(cell).notes);
      else yield reject(cell, 'not-a-number');
    } else if (written === undefined) yield reject(cell, 'bad-value');
    // The first pass goes on without a unit, to ask about equal readings at the same time.
    else if (!this.#asksUnit(unit, column, sign) || this.#table.options.surveying)
      return unit === undefined ? written : { ...written, unit };
    return undefined;
  }

  /** Asks for a unit that is missing or unknown. An odd word is only reported if the answer might be about the other cells. */
  #asksUnit(unit: string | undefined, column: ValueColumn, sign: VitalSign): boolean {
    const { warnings, layout } = this.#table;
    const choices = commonUnits(sign);
    const own = column.unit ?? (choices.length > 1 ? column.assumedUnit : undefined) ?? unit;
    const isOpen = unit ? unit === own && isUnknownUnit(unit, column, sign) : choices.length > 1;
    const about = { column: column.text, choices, ...(unit && { samples: [unit] }) };
    if (isOpen) warnings.add('unit-missing', layout.line, about);
    return isOpen;
  }

  /** Replaces a word that is no known unit with the unit that the user gave. A known unit is never overruled. */
  #understood(unit: Unit, column: ValueColumn, sign: VitalSign): Unit {
    if (!unit || !isUnknownUnit(unit, column, sign)) return unit;
    const plain = knownUnit(unit.replace(/\(s\)$|[?*!]+$/i, ''));
    return plain ?? givenUnit(column, sign, this.#table.options) ?? unit;
  }

  /** Returns the unit from the row or the heading, falling back to the assumed unit. */
  #unitOf({ row, column }: ValueCell, sign: VitalSign): Unit {
    const unitColumn = this.#table.companion(column, 'unit');
    const written = row.peek(unitColumn);
    // In a row with several measures, the unit cell applies to the measure that it fits. HealthKit uses
    // "count" for ratios.
    const isOwn = this.#table.layout.columns[column.index]?.role === 'value';
    const applies =
      fitsSign(written, sign) || (isOwn && !isBlankCell(written) && knownUnit(written) !== STEPS.ucum);
    if (!applies) return column.unit ?? column.assumedUnit;
    const unit = ucumOf(written);
    if (column.unit !== undefined && column.unit !== unit && fitsSign(column.unit, sign))
      return isOwn || this.#table.layout.values.length === 1 ? null : column.unit;
    row.take(unitColumn);
    return unit;
  }

  *pair(place: RowValues): Generator<ParsedItem> {
    const halves: HalfPressure[] = [];
    for (const column of place.columns) halves.push(yield* this.#half({ ...place, column }));
    yield* this.#joined(...halves);
  }

  *#half(cell: ValueCell): Generator<ParsedItem, HalfPressure> {
    const quantity = yield* this.#quantity(cell, cell.column.role === SYSTOLIC ? SYSTOLIC : DIASTOLIC);
    return { ...cell, quantity };
  }

  /** Pairs systolic and diastolic values from separate rows. */
  *#awaitOtherHalf(half: HalfPressure): Generator<ParsedItem> {
    const key = `${half.effective}|${half.person}`;
    const other = this.#halves.get(key);
    this.#halves.delete(key);
    if (other !== undefined && other.column.role !== half.column.role)
      return yield* half.column.role === SYSTOLIC ? this.#joined(half, other) : this.#joined(other, half);
    yield* this.#joined(other);
    if (other !== undefined && other.quantity?.value !== half.quantity?.value) this.#unpairable.add(key);
    if (this.#unpairable.has(key)) return yield* this.#joined(half);
    if (this.#halves.size >= KEPT_MAX) yield* this.end();
    this.#halves.set(key, half);
  }

  *#joined(upper?: HalfPressure, lower?: HalfPressure): Generator<ParsedItem> {
    const heading = `${upper?.column.text} + ${lower?.column.text}`;
    if (upper?.quantity && lower?.quantity)
      yield this.#pressure(upper, upper.quantity, lower.quantity, heading);
    else for (const half of [upper, lower]) if (half?.quantity) yield reject(half, 'half-pressure');
  }

  *#bothPressures(cell: ValueCell): Generator<ParsedItem> {
    this.#table.hasKnown = true;
    const text = cell.row.take(cell.column);
    const [, upper, lower, own] = BOTH_PRESSURES.exec(text) ?? [];
    const unit = this.#understood(own || this.#unitOf(cell, SYSTOLIC), cell.column, SYSTOLIC);
    if (unit === null) return yield reject(cell, 'ambiguous');
    if (upper === undefined)
      return yield reject(cell, deviceWord(text) === 'error' ? 'device-error' : 'bad-value');
    if (this.#asksUnit(unit, cell.column, SYSTOLIC)) return;
    const inUnit = (digits = ''): CellQuantity => ({ value: Number(digits), ...(unit && { unit }) });
    yield this.#pressure(cell, inUnit(upper), inUnit(lower), cell.column.text);
  }

  #pressure(cell: ValueCell, upper: CellQuantity, lower: CellQuantity, column: string): ParsedItem {
    const { effective } = cell;
    const key = `pressure|${effective}|${upper.comparator ?? ''}${upper.value}|${lower.comparator ?? ''}${lower.value}`;
    const make: ReadingForm['make'] = (context) => measureBloodPressure(upper, lower, context);
    return this.#vitalItem(cell, { key, make }, column, upper);
  }

  /** Reports blood pressures that have only a systolic or a diastolic value. */
  *end(): Generator<ParsedItem> {
    for (const half of this.#halves.values()) yield* this.#joined(half);
    this.#halves.clear();
  }
}

/** The value in a cell such as `[{"value": 48, "date": "2026-03-13"}]`, if the rest only repeats the row. */
function valueInJson(cell: string, cells: readonly string[]): string {
  const [only, other] = /^[[{]/.test(cell) ? objectsOf(tryParseJson(utf8(cell.replaceAll("'", '"')))) : [];
  const { value, ...rest } = only ?? {};
  const isPlain = other === undefined && Object.values(rest).every((one) => cells.includes(String(one)));
  return typeof value === 'number' && isPlain ? value.toFixed(4) : cell;
}

/** Whether the user's answer may replace a heading's unit, or a word in a cell. */
const isUnknownUnit = (unit: string, column: ValueColumn, sign: VitalSign): boolean =>
  !fitsSign(unit, sign) &&
  !knownUnit(unit) &&
  !parseLabUnit(unit) &&
  (unit === column.unit || /^[\p{L}°][^\s\d]*$/u.test(unit));

/** Whether two plausible quantities differ by no more than rounding does. */
function isSameReading(first: CellQuantity, second: CellQuantity, sign: VitalSign): boolean {
  const [low, high] = sign.plausible;
  const inUcum = ({ value, unit = '' }: CellQuantity) => convertUnit(value, unit, sign.ucum) ?? Number.NaN;
  const [a, b] = [inUcum(first), inUcum(second)];
  const isClose = first.comparator === second.comparator && Math.abs(a - b) <= (sign.step ?? a / 100);
  return isClose && Math.min(a, b) >= low && Math.max(a, b) <= high;
}

const deviceWord = (text: string): DeviceCode | undefined =>
  DEVICE_WORDS.find(([, pattern]) => pattern.test(normalizeHeading(text)))?.[0];

/** An out-of-range glucose from a device with unknown limits. It is stored without a number. */
function outOfRange(code: DeviceCode, word: string | undefined): LaboratoryResult {
  const isLow = code === 'below-range';
  return {
    code: { coding: [{ system: LOINC, code: GLUCOSE.code, display: GLUCOSE.display }] },
    valueString: word ?? `${isLow ? 'Below' : 'Above'} the measuring range`,
    interpretation: isLow ? interpretation('Low', 'L') : interpretation('High', 'H'),
  };
}

function readingOf({ column, effective }: ValueCell, sign: VitalSign, quantity: CellQuantity): ReadingForm {
  const key = `${sign.code}|${effective}|${column.unitText ?? ''}|${quantity.comparator ?? ''}${quantity.value}`;
  return { key, make: (context) => measure(sign, quantity, context) };
}
