/**
 * The search parameters of each resource type, read from the generated table. A row is a type followed by its parameters,
 * each written as `kind:name=path|path`. The paths are left out where the element has the parameter's name.
 */
import { SEARCH_PARAMETER_TABLE } from './parameter-table.ts';

export type SearchParameterKind =
  | 'composite'
  | 'date'
  | 'number'
  | 'quantity'
  | 'reference'
  | 'string'
  | 'token'
  | 'uri';

export interface SearchParameter {
  readonly name: string;
  readonly kind: SearchParameterKind;
  /** Element paths such as `component.code`. `telecom[phone]` selects the entries with that system. */
  readonly paths: readonly string[];
  /** The only type that a reference parameter leads to, if that is known. */
  readonly target?: string;
  /** For a composite: the parameters that must all match the same element at its paths. */
  readonly parts?: readonly SearchParameter[];
}

/** Elements that two parameters must match together; '' is the resource itself. */
const COMPOSITES: Readonly<Record<string, Readonly<Record<string, readonly [string[], string, string]>>>> = {
  Observation: {
    'code-value-concept': [[''], 'code', 'value-concept'],
    'code-value-date': [[''], 'code', 'value-date'],
    'code-value-quantity': [[''], 'code', 'value-quantity'],
    'code-value-string': [[''], 'code', 'value-string'],
    'combo-code-value-concept': [['', 'component'], 'code', 'value-concept'],
    'combo-code-value-quantity': [['', 'component'], 'code', 'value-quantity'],
    'component-code-value-concept': [['component'], 'code', 'value-concept'],
    'component-code-value-quantity': [['component'], 'code', 'value-quantity'],
  },
};

/** Parameters that lead to one type only. */
const TARGETS: Readonly<Record<string, string>> = {
  encounter: 'Encounter',
  location: 'Location',
  medication: 'Medication',
  patient: 'Patient',
  practitioner: 'Practitioner',
};

const rows = new Map(
  SEARCH_PARAMETER_TABLE.split('\n').map((row) => {
    const [type = '', ...words] = row.split(' ');
    return [type, words];
  }),
);
const parsed = new Map<string, ReadonlyMap<string, SearchParameter>>();

export const SUPPORTED_RESOURCE_TYPES: readonly string[] = [...rows.keys()];

export const isSupportedType = (type: string): boolean => rows.has(type);

/** The search parameters of a type, apart from those common to all types. */
export function searchParametersFor(type: string): ReadonlyMap<string, SearchParameter> {
  const known = parsed.get(type);
  if (known !== undefined) return known;
  const parameters = new Map<string, SearchParameter>();
  for (const word of rows.get(type) ?? []) {
    const [kind, name = '', paths = name] = word.split(/[:=]/);
    const target = kind === 'reference' ? TARGETS[name] : undefined;
    const parameter = { name, kind: kind as SearchParameterKind, paths: paths.split('|') };
    parameters.set(name, target === undefined ? parameter : { ...parameter, target });
  }
  for (const [name, [paths, ...parts]] of Object.entries(COMPOSITES[type] ?? {}))
    parameters.set(name, {
      name,
      kind: 'composite',
      paths,
      parts: parts.flatMap((part) => parameters.get(part) ?? []),
    });
  parsed.set(type, parameters);
  return parameters;
}
