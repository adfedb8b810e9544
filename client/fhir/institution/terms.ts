/** The terms under which the index lists a record. They select records to open; the search itself decides what matches. */
import { parseReference } from '#client/clinical';
import type { ChartView } from '../account/chart-cache.ts';
import { isRecordOwner, patientAliases, type ResourceView } from '../account/resource-view.ts';
import { isShared } from '../account/subjects.ts';
import { listReferences } from '../format/exact-json.ts';
import { tokenValues } from '../search/element-values.ts';
import { parameterValues, parseToken, unescaped } from '../search/matchers.ts';
import { searchParametersFor } from '../search/parameters.ts';
import type { FhirSearchFilter } from '../search/query-parser.ts';

export const TERMS = {
  type: (type: string): string => `type ${type}`,
  /** `Type/id`, also of a deleted resource or a Patient's alias. */
  key: (key: string): string => `key ${key}`,
  /** `Type/id`, or the id alone. */
  reference: (reference: string): string => `reference ${parseReference(reference).key}`,
  /** An undefined system stands for any. */
  identifier: (type: string, system: string | undefined, value: string): string =>
    `identifier ${JSON.stringify([type, system, value])}`,
};

export const chartTerms = ({ byKey }: ChartView): Set<string> =>
  new Set([...byKey.values()].flatMap(resourceTerms));

function resourceTerms(view: ResourceView): string[] {
  const { key, resource, kept, link } = view;
  const type = resource.resourceType;
  const aliases = isRecordOwner(view) ? patientAliases(view).map((id) => `Patient/${id}`) : [];
  // Later pages of a search are cut from earlier versions.
  const versions = [resource, ...kept.versions.slice(0, -1).map((version) => link(version.resource))];
  const targets = [...listReferences(versions)].flatMap((one) => [
    one,
    parseReference(one).key.replace(/^\w+\//, ''),
  ]);
  const links = [...[key, ...aliases].map(TERMS.key), ...targets.map(TERMS.reference)];
  // Staff, places and drugs are searched in the shared store.
  if (isShared(resource)) return links;
  const parameter = searchParametersFor(type).get('identifier');
  const identifiers = versions
    .flatMap((version) => (parameter === undefined ? [] : parameterValues(version, parameter)))
    .flatMap(tokenValues)
    .flatMap(({ system = '', code }) =>
      code === undefined ? [] : [system, undefined].map((one) => TERMS.identifier(type, one, code)),
    );
  return [TERMS.type(type), ...links, ...identifiers];
}

/** Parameters whose values are References. Other reference parameters can hold canonical URLs, which have no terms. */
const LINK_PARAMETERS: ReadonlySet<string> = new Set([
  'actor',
  'author',
  'based-on',
  'beneficiary',
  'context',
  'device',
  'encounter',
  'focus',
  'has-member',
  'location',
  'medication',
  'part-of',
  'participant',
  'patient',
  'performer',
  'practitioner',
  'requester',
  'result',
  'specimen',
  'subject',
  'target',
]);

/** Parameters whose target lies in the same record as the resource. */
const SAME_RECORD_PARAMETERS: ReadonlySet<string> = new Set(['patient', 'subject']);

/** The Patient filter in a chain such as `patient.name`, if every match lies in the record of a Patient who passes it. */
export const subjectFilter = ({ parameter, chained, from }: FhirSearchFilter): FhirSearchFilter | undefined =>
  from === undefined && SAME_RECORD_PARAMETERS.has(parameter.name) && chained?.size === 1
    ? chained.get('Patient')
    : undefined;

/** Terms of which a record with a match has at least one; undefined if the index cannot tell. */
export function filterTerms(type: string, filter: FhirSearchFilter): string[] | undefined {
  const { parameter, modifier, chained, values } = filter;
  if ((modifier ?? chained) !== undefined) return undefined;
  if (parameter.kind === 'reference')
    return LINK_PARAMETERS.has(parameter.name)
      ? values.map((value) => TERMS.reference(unescaped(value)))
      : undefined;
  const tokens = values.map(parseToken);
  if (tokens.some(({ code }) => code === '')) return undefined;
  if (parameter.name === '_id') return tokens.map(({ code }) => TERMS.key(`${type}/${code}`));
  if (parameter.name === 'identifier')
    return tokens.map(({ system, code }) => TERMS.identifier(type, system, code));
  return undefined;
}
