/** Turns a value cell and the cells that describe it into a laboratory result. */
import { analyteByName } from '../../laboratory/analytes.ts';
import type { ParsedItem } from '../import-item.ts';
import type { ColumnHeading } from './column-heading.ts';
import { columnRoleFor, type ColumnRole, type LaboratoryRole } from './column-names.ts';
import type { ImportColumn } from './header-row.ts';
import { earlierResults, laboratoryResult, WITHOUT_EXPONENTS } from './laboratory-result.ts';
import type { ValueColumn } from './layout.ts';
import { isBlankCell } from '../../datatypes/parse-value.ts';
import { toFhirDateTime } from './parse-time.ts';
import { LIST_CELL, withNumbersAsWritten } from './table-row.ts';
import { hasValue, OPEN_MARK, reject, type ValueTable, type ValueCell } from './value-table.ts';

const LABORATORY_ROLES: readonly LaboratoryRole[] = [
  'range',
  'low',
  'high',
  'flag',
  'status',
  'specimen',
  'loinc',
  'note',
];

export class LaboratoryReader {
  readonly #table: ValueTable;

  constructor(table: ValueTable) {
    this.#table = table;
  }

  read(cell: ValueCell, heading: ColumnHeading, panel = ''): ParsedItem {
    const { row, column } = cell;
    this.#table.hasKnown = true;
    const said = (role: ColumnRole): string => {
      const companion = this.#table.companion(column, role);
      if (role === 'status' && this.#table.rules.isFlag(row.peek(companion)) && this.#hasLaterResult(cell))
        return '';
      const text = role === 'flag' ? this.#table.rules.flagIn(row.take(companion)) : row.take(companion);
      if (companion && text === LIST_CELL)
        this.#table.warnings.add('column-unknown', this.#table.headerLine, { column: companion.text });
      if (isBlankCell(text)) return '';
      const isJudgment =
        role === 'flag' || role === 'range' || (role === 'status' && this.#table.rules.isFlag(text));
      if (companion && isJudgment && this.#mayDescribeOther(cell, companion))
        this.#table.warnings.add('flag-unclear', row.line, { column: companion.text });
      return text;
    };
    const details = Object.fromEntries(LABORATORY_ROLES.map((role) => [role, said(role)]));
    const hasUnitCell =
      column.role === 'value' ||
      (heading.writtenUnit === undefined &&
        !this.#table.rules.isForeignUnit(
          heading.name,
          row.peek(this.#table.companion(column, 'unit')),
          this.#table.layout,
        ));
    const rowUnit = hasUnitCell ? said('unit') : '';
    // If the row has its own unit, a unit-like suffix is part of the name: "Neutrophils (%)".
    const isWhole = rowUnit !== '' || analyteByName(heading.text) !== undefined;
    const name = isWhole ? heading.text : this.#asWritten(heading, heading.name);
    const unitSource = heading.writtenUnit === undefined ? column : heading;
    const unit = rowUnit || this.#asWritten(unitSource, unitSource.writtenUnit);
    const placed = this.#table.companion(column, 'specimen');
    const context = this.#table.rowContext(cell, [placed]);
    const specimen = said('specimen') || context.specimen;
    const fullName = panel === '' || panel === specimen ? name : `${name} (${panel})`;
    const cells = { ...details, specimen, name: fullName, value: this.#resultOf(cell), unit };
    if (cells.value === LIST_CELL) return reject(cell, 'bad-value');
    const { mark: shown } = this.#table.layout;
    const [, separator] = OPEN_MARK.exec(cells.value) ?? [];
    const mark = (separator && this.#table.options.decimalMark) || shown;
    if (separator && separator !== shown && this.#table.options.decimalMark === undefined)
      this.#table.warnings.add('decimal-unclear', row.line, {
        column: column.text,
        samples: [`${name} ${cells.value} ${unit}`.trim()],
      });
    if (this.#table.options.surveying) return reject(cell, 'no-value');
    const mayGuess = specimen !== '' || !context.hasUnreadWords;
    // Earlier releases recognised a specimen column only by its heading.
    const headed = columnRoleFor(placed?.words ?? '') === 'specimen' ? said('specimen') : '';
    const earlier = earlierResults({ ...cells, specimen: headed }, shown);
    const codedName = mayGuess ? fullName : '';
    if (mark !== shown) earlier.push(laboratoryResult(cells, shown, codedName));
    const asText = laboratoryResult(cells, shown, codedName, WITHOUT_EXPONENTS);
    return this.#table.result(cell, laboratoryResult(cells, mark, codedName), context.notes, earlier, asText);
  }

  #asWritten({ text }: ColumnHeading, part = ''): string {
    return this.#table.options.isEarlierReading ? part : withNumbersAsWritten(part, text);
  }

  /** Whether a column follows several values, of which only the last takes it. */
  #mayDescribeOther(cell: ValueCell, { role }: ImportColumn): boolean {
    const { values, columns } = this.#table.layout;
    const { row, column } = cell;
    if (column.index !== values.at(-1)?.index || columns.filter((one) => one.role === role).length > 1)
      return false;
    if (column.date) return role === 'flag' && this.#hasLaterResult(cell);
    return values.some((other) => other.index !== column.index && hasValue(row, other, this.#table.layout));
  }

  /** Whether a row with a column for each date has a later number under the same status column. */
  #hasLaterResult({ row, column }: ValueCell): boolean {
    const { values, order } = this.#table.layout;
    const timeOf = ({ date }: ValueColumn): number => {
      const time = date && toFhirDateTime(date, { zone: 0, order }, this.#table.options.nowMs ?? Date.now());
      return time && 'iso' in time ? time.localMs : Number.NaN;
    };
    return values.some(
      (other) =>
        // A word such as "pending" must not take the flag from a result.
        /^[<>≤≥=\s-]*[.,]?\d/.test(row.peek(other)) &&
        this.#table.companion(other, 'status') === this.#table.companion(column, 'status') &&
        timeOf(other) > timeOf(column),
    );
  }

  /** Takes a result's cell, with the comparator from a column such as "Operator". */
  #resultOf({ row, column }: ValueCell): string {
    const { columns, values } = this.#table.layout;
    const text = row.take(column);
    const comparator = columns.find(
      (other) =>
        (values.length === 1 || other.index === column.index - 1) &&
        /^(?:result |value )?(?:operator|comparator|qualifier|modifier|prefix)$/.test(other.words) &&
        this.#table.rules.isComparator(row.peek(other)),
    );
    return /^[\d.]/.test(text) ? row.peek(comparator) + text : text;
  }
}
