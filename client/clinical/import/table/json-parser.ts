import { jsonValueSpan, tryParseJson, withoutBom } from '../../json-bytes.ts';
import { BUNDLE_BYTES_MAX } from '../../parse-bundle.ts';
import { RecordsError } from '../../records-error.ts';
import { isObject, objectsOf, type JsonObject } from '../../resource.ts';
import { readAppUpload } from '../apps/detect-app.ts';
import { importAppUpload, isUnderstood } from '../apps/import-upload.ts';
import { parseFhirJson } from '../fhir/json-parser.ts';
import type { ParsedItem } from '../import-item.ts';
import { statedPerson, type StatedPerson } from '../stated-person.ts';
import { readAllBytes, type ByteSource } from '../../streams/byte-reader.ts';
import { hasPlannedWord, parseHeading } from './column-heading.ts';
import { hasRole, isVitalRole, namesOtherEvent } from './column-names.ts';
import { membersIn, ownerIn, saysNothing } from './json-owner.ts';
import { isDateCell } from './proposals.ts';
import { isUnreadable } from './first-pass.ts';
import { readParts } from './table-parts.ts';
import { COLUMNS_MAX, LIST_CELL, type SourceRow, type TablePart } from './table-row.ts';
import type { TableImportOptions } from './table-options.ts';

/** Maximum depth searched for lists and values. Anything deeper in a row is reported as one cell. */
const DEPTH_MAX = 4;
const LISTS_MAX = 10_000;

/** Yields the cells of a row with their full paths, so that `goals.steps` never overwrites `steps`. */
function* cellsOf(
  row: JsonObject,
  parents: readonly string[] = [],
): Generator<readonly [readonly string[], string]> {
  for (const [name, value] of Object.entries(row)) {
    const path = [...parents, name];
    if (isObject(value) && path.length < DEPTH_MAX) yield* cellsOf(value, path);
    else if (typeof value === 'string' || typeof value === 'boolean') yield [path, String(value)];
    // A JSON number has no thousands separator. Add a fourth decimal so that `1.250` cannot be misread as
    // having one.
    else if (typeof value === 'number') yield [path, String(value).replace(/\.\d{3}$/, '$&0')];
    else if (isFlagList(value) && parseHeading(nameOf(path)).role === 'flag')
      yield [path, `${LIST_CELL} ${value.flatMap(flagTexts).join('\0')}`];
    else yield [path, value === null || (Array.isArray(value) && value.length === 0) ? '' : LIST_CELL];
  }
}

/** The keys of a path, except those that only group values. */
const nameOf = (path: readonly string[]): string => path.filter((key) => !saysNothing(key)).join('.');

const flagTexts = (flag: unknown): unknown[] =>
  (isObject(flag) ? [flag['code'], flag['text'], flag['display']] : [flag]).filter(
    (one) => typeof one === 'string',
  );

const isFlagList = (value: unknown): value is unknown[] =>
  Array.isArray(value) && value.length > 0 && value.every((one) => flagTexts(one).length > 0);

const namesVitalSign = (key: string): boolean => isVitalRole(parseHeading(key).role);

/** Builds a field's heading, with its parent keys as qualifiers, except for keys that only group values. */
function headingOf(path: readonly string[], hasOwnTime: boolean): string {
  const name = path.at(-1) ?? '';
  const parents = path.slice(0, -1).filter((parent) => !saysNothing(parent));
  const { role } = parseHeading(name);
  const isOfMeasure = parents.every(namesVitalSign);
  const isPlanned = parents.some(hasPlannedWord);
  const standsAlone =
    ((role === 'time' || role === 'unit') && isOfMeasure) || (role === 'time' && !hasOwnTime && !isPlanned);
  const remarked = `${name} (${parents.join(' ')})`;
  if (standsAlone && namesOtherEvent(remarked)) return remarked;
  return standsAlone ? name : [...parents, name].join('.');
}

function* rowsOf(list: readonly JsonObject[], owner: StatedPerson | undefined): Generator<SourceRow> {
  const columns = new Map<string, { readonly path: readonly string[]; readonly index: number }>();
  for (const row of list)
    for (const [path] of cellsOf(row)) {
      const key = path.join('\0');
      if (!columns.has(key)) columns.set(key, { path, index: columns.size });
      if (columns.size > COLUMNS_MAX) throw new RecordsError('too-large', { columnsMax: COLUMNS_MAX });
    }
  const paths = [...columns.values()].map(({ path }) => path);
  const hasOwnTime = paths.some((path) => path.length === 1 && parseHeading(path[0] ?? '').role === 'time');
  const headings = paths.map((path) => headingOf(path, hasOwnTime));
  const parents = paths.map((path) => path.slice(0, -1).filter(namesVitalSign).join('.'));
  const nested = headings.filter((_, i) => parents[i]).map(parseHeading);
  yield { line: 1, fields: headings, ...(hasRole(nested, 'time', 'unit') && { parents }) };
  for (const [i, row] of list.entries()) {
    const fields = paths.map(() => '');
    for (const [path, text] of cellsOf(row)) fields[columns.get(path.join('\0'))?.index ?? 0] = text;
    yield { line: i + 2, fields, owner };
  }
}

type JsonList = TablePart & { readonly owner: StatedPerson | undefined };

/** The rows of a list, or of an object whose keys are dates and that holds no tables. */
function rowsIn(value: unknown): JsonObject[] {
  if (!isObject(value)) return objectsOf(value);
  if (!Object.keys(value).every(isDateCell) || JSON.stringify(value).includes('[{')) return [];
  return Object.entries(value).map(([date, one]) => ({ date, ...(isObject(one) ? one : { value: one }) }));
}

/** The cells of a row that is a list. At the greatest depth, an object stays one cell. */
const textsIn = (row: unknown): string[] =>
  [...cellsOf(Object.fromEntries([row].flat().entries()), Array<string>(DEPTH_MAX))].map(([, text]) => text);

/** Yields the lists of objects or of lists in a file (or the file itself if it is one), named by their paths. */
function* listsIn(value: unknown, path: readonly string[] = [], owner?: StatedPerson): Generator<JsonList> {
  const rows = rowsIn(value);
  const name = nameOf(path) || path.join('.');
  if (rows.length > 0) yield { name, owner, rows: () => [rowsOf(rows, owner)] };
  else if (Array.isArray(value) && Array.isArray(value[0]))
    yield {
      name,
      owner,
      rows: () => [value.map((row, i) => ({ line: i + 1, fields: textsIn(row), owner }))],
    };
  else if (isObject(value) && path.length < DEPTH_MAX) {
    const nearest = ownerIn(value, owner);
    for (const [key, inner] of Object.entries(value)) yield* listsIn(inner, [...path, key], nearest);
  }
}

const isFhir = (value: unknown): boolean =>
  objectsOf(value).some((one) => typeof one['resourceType'] === 'string');

/**
 * Parses JSON readings from apps and devices. A list of objects is treated as a table whose headings are the
 * member names. Line numbers count readings.
 *
 * @throws RecordsError as `readParts`, or as `parseFhirJson` if the file has no list
 */
export async function* parseJsonTable(
  source: ByteSource,
  options: TableImportOptions,
): AsyncGenerator<ParsedItem> {
  const bytes = await readAllBytes(source, BUNDLE_BYTES_MAX);
  // Invalid JSON is left to the FHIR parser, which reports the error.
  const value = tryParseJson(withoutBom(bytes));
  // Refuses nesting that is too deep.
  if (value !== undefined) jsonValueSpan(withoutBom(bytes), 0);
  const lists = isFhir(value) ? [] : [...listsIn(value)];
  if (lists.length === 0) return yield* parseFhirJson([bytes]);
  if (lists.length > LISTS_MAX) throw new RecordsError('too-large', { entriesMax: LISTS_MAX });
  const upload = readAppUpload(value, options.nowMs ?? Date.now());
  const byName = new Map(lists.map((list) => [list.name, list]));
  const items =
    upload !== undefined && upload.lists.length <= LISTS_MAX && isUnderstood(upload)
      ? importAppUpload(upload, options, (name) => tryReadList(byName.get(name), options))
      : readParts(lists, { ...options, source: 'json', members: isObject(value) ? membersIn(value) : [] });
  const owners = new Set(lists.map(({ owner }) => JSON.stringify(owner)));
  const owner = owners.size === 1 ? lists[0]?.owner : undefined;
  for await (const item of items) yield owner ? withOwner(item, owner) : item;
}

/** Gives the file's only owner to a reading that names nobody. The preview then shows even a name that is not compared. */
function withOwner(item: ParsedItem, owner: StatedPerson): ParsedItem {
  if (item.kind !== 'record' || item.person !== undefined) return item;
  const stated = item.stated ?? statedPerson(owner);
  const person = stated?.name ?? owner.name;
  return { ...item, ...(stated && { stated }), ...(person !== undefined && { person }) };
}

/** The items of a list; none if it is not a table of readings. */
async function tryReadList(list: TablePart | undefined, options: TableImportOptions): Promise<ParsedItem[]> {
  if (list === undefined) return [];
  const items: ParsedItem[] = [];
  const app = { isKnownApp: true, form: undefined, future: 'skip', repeats: 'merge' } as const;
  try {
    for await (const item of readParts([list], { ...options, ...app, source: 'json' })) items.push(item);
  } catch (error) {
    if (!isUnreadable(error)) throw error;
  }
  return items;
}
