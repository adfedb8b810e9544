/**
 * Recognises the values to which releases up to 0.6.0 gave the wrong context. They took any mention of a specimen for the
 * specimen, and gave a value the repeated column after it even if each stood before its value. They gave a row's only
 * unit to every test, and dropped the critical flag of a glucose and a comparator in its own column. They gave a flag
 * under "Status" to every date of its row, and did not read a list of flags. Releases up to 0.9.0 stored a glucose
 * under "Parameter", or in a table without other tests, as a meter reading without its range. They also named
 * uncommon tests after their panel.
 */
import { namesBlood } from '../../laboratory/analytes.ts';
import { mentionsSpecimen } from '../../laboratory/specimen-names.ts';
import type { ParsedItem } from '../import-item.ts';
import type { TableLayout } from '../table/layout.ts';
import { CONTEXT_RULES, type ContextRules } from '../table/row-context.ts';
import type { TableImportOptions } from '../table/table-options.ts';
import { LIST_CELL } from '../table/table-row.ts';
import { ValueReader, type ReadValue } from '../table/value-reader.ts';
import { withForm } from './earlier-forms.ts';
import { hasRole, RANGE_ROLES } from '../table/column-names.ts';
import type { RowValues } from '../table/value-table.ts';

const MENTION =
  /\b(urin\w*|csf|cerebrospinal|liquor|pleura\w*|ascit\w*|peritone\w*|synovial|dialysate|drain|fluid|stool|sweat|saliva|arterial|cord)\b/i;

export const EARLIER_CONTEXT_RULES: ContextRules = {
  precede: () => false,
  isFlag: () => false,
  flagIn: (cell) => (cell.startsWith(LIST_CELL) ? LIST_CELL : cell),
  isComparator: () => false,
  isRange: () => false,
  isCriticalFlag: () => false,
  isForeignUnit: () => false,
  specimenOf: (_test, unread, titles) =>
    [...unread.map(({ text }) => text), ...titles].find((text) => MENTION.test(text) && !namesBlood(text)),
};

/** Releases 0.7.0 to 0.9.0 read a row's specimen and panel as we do, but took more glucoses for meter readings. */
const METER_RULES: ContextRules = { ...CONTEXT_RULES, isRange: () => false, isCriticalFlag: () => false };

const mayBeMisread = (cell: string): boolean =>
  mentionsSpecimen(cell) ||
  cell.startsWith(LIST_CELL) ||
  CONTEXT_RULES.isCriticalFlag(cell) ||
  CONTEXT_RULES.isComparator(cell);

export class MisreadContext {
  readonly #values: ValueReader;
  readonly #meterValues: readonly ValueReader[];
  readonly #affectsEveryRow: boolean;

  /** @param current today's layout. It differs if `layout` names each test after its panel, as those releases did. */
  constructor(layout: TableLayout, options: TableImportOptions, current: TableLayout) {
    this.#values = new ValueReader(layout, options, EARLIER_CONTEXT_RULES);
    this.#meterValues = [...new Set([current, layout])]
      .filter(({ at }) => at.name !== undefined)
      .map((one) => new ValueReader(one, options, METER_RULES));
    const others = layout.columns.filter(({ index }) => !layout.values.some((one) => one.index === index));
    const byText = Map.groupBy(others, ({ text }) => text);
    const byRole = Map.groupBy(others, ({ role, index }) => role ?? index);
    this.#affectsEveryRow =
      layout !== current ||
      (hasRole(layout.columns, ...RANGE_ROLES) &&
        (layout.at.name?.role === 'kind' ||
          !layout.isLaboratory ||
          layout.values.some(({ unit }) => unit))) ||
      (hasRole(layout.columns, 'status') && layout.values.some(({ date }) => date)) ||
      layout.values.some(({ isIrregular }) => isIrregular) ||
      (hasRole(layout.columns, 'unit') && hasRole(layout.columns, 'laboratory')) ||
      mentionsSpecimen(options.part ?? '') ||
      [...byText.values(), ...byRole.values()].some((same) => CONTEXT_RULES.precede(same, layout));
  }

  /** Returns the items of a row's values, with the forms in which they may be stored. */
  withEarlierForms(values: readonly ReadValue[], place: RowValues): ParsedItem[] {
    const { row } = place;
    if (!this.#affectsEveryRow && !mentionsSpecimen(row.caption) && !row.cells.some(mayBeMisread))
      return values.flatMap(({ items }) => items);
    const apart = place.columns.map((column) => {
      const { rest: _, ...whole } = column;
      return column.isIrregular ? whole : column;
    });
    const earlier = [
      ...this.#values.read({ ...place, row: row.copy(), columns: apart }),
      ...this.#meterValues.flatMap((reader) => [...reader.read({ ...place, row: row.copy() })]),
    ];
    return values.flatMap((value) => {
      const stored = earlier
        .filter((one) => one.columns.some(({ index }) => value.columns.some((own) => own.index === index)))
        .flatMap(({ items }) => items);
      return value.items.map((item) => stored.reduce(withForm, item));
    });
  }
}
