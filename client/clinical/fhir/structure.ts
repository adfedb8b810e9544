/**
 * The elements of every FHIR R4 type, read from the generated table. A row is a path followed by its elements, each
 * written as `name:type`. After the name, `[x]` marks a choice of types, `!` a required element and `*` a list. An empty
 * type means a backbone element with a row of its own. The codes of a required binding follow in braces.
 */
import { STRUCTURE_TABLE } from './structure-table.ts';

export interface ElementDefinition {
  readonly isRequired: boolean;
  readonly isList: boolean;
  /** A primitive type, a path for `elementsOf`, or `[x]` for the entry that stands for a required choice. */
  readonly type: string;
  readonly codes?: readonly string[] | undefined;
}

const ELEMENT = /^(\w+)(\[x\])?(!?)(\*?):([^{]*)(?:\{(.*)\})?$/;

const rows = new Map(STRUCTURE_TABLE.split('\n').map((row) => [row.slice(0, row.indexOf(' ')), row]));
const parsed = new Map<string, ReadonlyMap<string, ElementDefinition>>();

/**
 * The elements of a type or backbone element, such as `Observation.component`, in their order and by their JSON names.
 * Those inherited from Element and DomainResource are not included. Undefined for primitive and unknown types.
 */
export function elementsOf(path: string): ReadonlyMap<string, ElementDefinition> | undefined {
  const row = rows.get(path);
  if (row === undefined) return undefined;
  const elements = parsed.get(path) ?? parseRow(path, row);
  parsed.set(path, elements);
  return elements;
}

function parseRow(path: string, row: string): Map<string, ElementDefinition> {
  const elements = new Map<string, ElementDefinition>();
  for (const word of row.split(' ').slice(1)) {
    const [, name = '', choice, required, list, types = '', codes] = ELEMENT.exec(word) ?? [];
    const [isRequired, isList] = [required === '!', list === '*'];
    if (choice === undefined) {
      elements.set(name, { isRequired, isList, type: types || `${path}.${name}`, codes: codes?.split('|') });
      continue;
    }
    if (isRequired) elements.set(name, { isRequired, isList, type: choice });
    for (const type of types.split('|'))
      elements.set(name + type.charAt(0).toUpperCase() + type.slice(1), { isRequired: false, isList, type });
  }
  return elements;
}
