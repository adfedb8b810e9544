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
  /** Elements, as `component.code`; `telecom[phone]` stands for those of that system. */
  readonly paths: readonly string[];
  /** Of a reference whose element may lead to other types too. */
  readonly target?: string;
  /** Of a composite: what must be true of one and the same element at its paths. */
  readonly parts?: readonly SearchParameter[];
}

/** Elements of which two parameters must be true together; '' is the resource itself. */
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

/** Parameters that are defined as `where(resolve() is ...)`. */
const TARGETS: Readonly<Record<string, string>> = {
  encounter: 'Encounter',
  location: 'Location',
  patient: 'Patient',
  practitioner: 'Practitioner',
};

const parsed = new Map<string, ReadonlyMap<string, SearchParameter>>();

export const SUPPORTED_RESOURCE_TYPES: readonly string[] = Object.keys(SEARCH_PARAMETER_TABLE);

export const isSupportedType = (type: string): boolean => Object.hasOwn(SEARCH_PARAMETER_TABLE, type);

/** What resources of a type can be searched by, besides what all types have. */
export function searchParametersFor(type: string): ReadonlyMap<string, SearchParameter> {
  const known = parsed.get(type);
  if (known !== undefined) return known;
  const groups = (SEARCH_PARAMETER_TABLE[type] ?? '').split('; ').filter((group) => group !== '');
  const parameters = new Map<string, SearchParameter>(
    groups.flatMap((group) => {
      const [kind, ...words] = group.split(' ');
      return words.map((word) => {
        const [name = '', paths = name] = word.split('=');
        const target = kind === 'reference' && paths !== name ? TARGETS[name] : undefined;
        const parameter = { name, kind: kind as SearchParameterKind, paths: paths.split('|') };
        return [name, target === undefined ? parameter : { ...parameter, target }] as const;
      });
    }),
  );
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
