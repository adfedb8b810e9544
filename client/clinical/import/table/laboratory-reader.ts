/** Turns a value cell and the cells that describe it into a laboratory result. */
import { analyteByName } from '../../laboratory/analytes.ts';
import type { ParsedItem } from '../import-item.ts';
import type { ColumnHeading } from './column-heading.ts';
import { columnRoleFor, LABORATORY_ROLES, withRole, type ColumnRole } from './column-names.ts';
import { COMPARATOR } from './doubts.ts';
import { earlierResults, laboratoryResult, WITHOUT_EXPONENTS } from './laboratory-result.ts';
import { isBlankCell } from '../../datatypes/parse-value.ts';
import { LIST_CELL, withNumbersAsWritten } from './table-row.ts';
import { hasValue, OPEN_MARK, reject, type ValueCell, type ValueTable } from './value-table.ts';
import { localMsIn } from './parse-time.ts';

export function readResult(
  table: ValueTable,
  cell: ValueCell,
  heading: ColumnHeading,
  panel = '',
): ParsedItem {
  const { row, column } = cell;
  const { layout, options, rules, warnings } = table;
  table.hasKnown = true;
  const said = (role: ColumnRole): string => {
    const companion = table.companion(column, role);
    const isFlag = role === 'status' && rules.isFlag(row.peek(companion));
    if (companion === undefined || (isFlag && hasLaterResult(table, cell))) return '';
    const text = role === 'flag' ? rules.flagIn(row.take(companion)) : row.take(companion);
    if (text === LIST_CELL) warnings.add('column-unknown', layout.line, { column: companion.text });
    if (isBlankCell(text)) return '';
    if ((isFlag || role === 'flag' || role === 'range') && mayDescribeOther(table, cell, role))
      warnings.add('flag-unclear', row.line, { column: companion.text });
    return text;
  };
  const asWritten = ({ text }: ColumnHeading, part = ''): string =>
    options.isEarlierReading ? part : withNumbersAsWritten(part, text);
  const details = Object.fromEntries(LABORATORY_ROLES.map((role) => [role, said(role)]));
  const hasUnitCell =
    column.role === 'value' ||
    (heading.writtenUnit === undefined &&
      !rules.isForeignUnit(heading.name, table.beside(cell, 'unit'), layout));
  const rowUnit = hasUnitCell ? said('unit') : '';
  // If the row has its own unit, a unit-like suffix is part of the name: "Neutrophils (%)".
  const isWhole = rowUnit !== '' || analyteByName(heading.text) !== undefined;
  const name = isWhole ? heading.text : asWritten(heading, heading.name);
  const unitSource = heading.writtenUnit === undefined ? column : heading;
  const unit = rowUnit || asWritten(unitSource, unitSource.writtenUnit);
  const placed = table.companion(column, 'specimen');
  const context = table.rowContext(cell, [placed]);
  const specimen = said('specimen') || context.specimen;
  const fullName = panel === '' || panel === specimen ? name : `${name} (${panel})`;
  const cells = { ...details, specimen, name: fullName, value: takeResult(table, cell), unit };
  if (cells.value === LIST_CELL) return reject(cell, 'bad-value');
  const { mark: shown } = layout;
  const [, separator] = OPEN_MARK.exec(cells.value) ?? [];
  const mark = (separator && options.decimalMark) || shown;
  if (separator && separator !== shown && options.decimalMark === undefined) {
    const samples = [`${name} ${cells.value} ${unit}`.trim()];
    warnings.add('decimal-unclear', row.line, { column: column.text, samples });
  }
  if (options.surveying) return reject(cell, 'no-value');
  // Earlier releases recognised a specimen column only by its heading.
  const headed = columnRoleFor(placed?.words ?? '') === 'specimen' ? said('specimen') : '';
  const earlier = earlierResults({ ...cells, specimen: headed }, shown);
  const codedName = specimen !== '' || !context.hasUnreadWords ? fullName : '';
  if (mark !== shown) earlier.push(laboratoryResult(cells, shown, codedName));
  earlier.push(laboratoryResult(cells, shown, codedName, WITHOUT_EXPONENTS));
  // Releases up to 0.10.0 took HL7's code for a final result for a flag.
  const isFinal = details['status'] === 'F';
  if (isFinal) earlier.unshift(laboratoryResult(cells, mark, codedName));
  const result = laboratoryResult(isFinal ? { ...cells, status: 'final' } : cells, mark, codedName);
  return table.result(cell, result, context.notes, earlier);
}

/** Whether a column follows several values, of which only the last takes it. */
function mayDescribeOther(table: ValueTable, cell: ValueCell, role: ColumnRole): boolean {
  const { values, columns } = table.layout;
  const { row, column } = cell;
  if (column.index !== values.at(-1)?.index || withRole(columns, role).length > 1) return false;
  if (column.date) return role === 'flag' && hasLaterResult(table, cell);
  return values.some((other) => other.index !== column.index && hasValue(row, other, table.layout));
}

/** Whether a row with a column for each date has a later number under the same status column. */
function hasLaterResult(table: ValueTable, { row, column }: ValueCell): boolean {
  const { values, order } = table.layout;
  return values.some(
    (other) =>
      // A word such as "pending" must not take the flag from a result.
      /^[<>≤≥=\s-]*[.,]?\d/.test(row.peek(other)) &&
      table.companion(other, 'status') === table.companion(column, 'status') &&
      localMsIn(other.date, order) > localMsIn(column.date, order),
  );
}

/** Takes a result's cell, with the comparator from a column such as "Operator". */
function takeResult({ layout: { columns, values }, rules }: ValueTable, { row, column }: ValueCell): string {
  const text = row.take(column);
  const comparator = columns.find(
    (other) =>
      (values.length === 1 || other.index === column.index - 1) &&
      COMPARATOR.test(other.words) &&
      rules.isComparator(row.peek(other)),
  );
  return /^[\d.]/.test(text) ? row.peek(comparator) + text : text;
}
