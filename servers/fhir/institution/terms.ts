/** The terms under which the index lists a record. They select records to open; the search itself decides what matches. */
import { equalBytes } from '#crypto';
import {
  isShared,
  objectsOf,
  parseReference,
  textOf,
  type JsonObject,
  type Resource,
} from '#client/clinical';
import type { ChartView } from '../account/chart-cache.ts';
import { isRecordOwner, patientAliases, type ResourceView } from '../account/resource-view.ts';
import { listReferences } from '../format/exact-json.ts';
import { tokenValues } from '../search/element-values.ts';
import { parameterValues, parseToken, unescaped } from '../search/matchers.ts';
import { searchParametersFor } from '../search/parameters.ts';
import type { FhirSearchFilter } from '../search/query-parser.ts';
import { aliasesOf, clientAssignedId } from '../write/meta-tags.ts';

export const TERMS = {
  type: (type: string): string => `type ${type}`,
  /** `Type/id`, also of a deleted resource or a Patient's alias. */
  key: (key: string): string => `key ${key}`,
  /** `Type/id`, or the id alone. */
  reference: (reference: string): string => `reference ${parseReference(reference).key}`,
  /** An undefined system matches any system. */
  identifier: (type: string, system: string | undefined, value: string): string =>
    `identifier ${JSON.stringify([type, system, value])}`,
};

/** Whether a patient's details alone decide if her record has this term. */
export const isPatientTerm = (term: string): boolean =>
  /^(?:type Patient$|key Patient\/|identifier \["Patient",)/.test(term);

/** @param account the id of the server's account */
export const chartTerms = ({ byKey }: Pick<ChartView, 'byKey'>, account: Uint8Array): Set<string> =>
  new Set([...byKey.values()].flatMap((view) => resourceTerms(view, account)));

/** The terms that a resource will add to its record, apart from those that depend on the record's id. */
export const plannedTerms = (resource: Resource): string[] => [
  ...[textOf(resource['id']), ...aliasesOf(resource)].map((id) =>
    TERMS.key(`${resource.resourceType}/${id}`),
  ),
  ...[...listReferences(resource)].map(TERMS.reference),
  ...[resource, ...objectsOf(resource['contained'])].flatMap(contentTerms),
];

/** Whether a resource is a copy from the shared store, where its original is searched instead. */
const isCopyFromStore = (
  {
    resource,
    kept: {
      versions: [first],
    },
  }: ResourceView,
  account: Uint8Array,
): boolean =>
  isShared(resource) &&
  first?.hit !== undefined &&
  equalBytes(first.hit.writer, account) &&
  clientAssignedId(first.resource) !== undefined;

function resourceTerms(view: ResourceView, account: Uint8Array): string[] {
  const { key, resource, kept, link } = view;
  const aliases = isRecordOwner(view) ? patientAliases(view).map((id) => `Patient/${id}`) : [];
  // Later pages of a search may use earlier versions.
  const versions = [resource, ...kept.versions.slice(0, -1).map((version) => link(version.resource))];
  const targets = [...listReferences(versions)].flatMap((one) => [
    one,
    parseReference(one).key.replace(/^\w+\//, ''),
  ]);
  const links = [...[key, ...aliases].map(TERMS.key), ...targets.map(TERMS.reference)];
  if (isCopyFromStore(view, account)) return links;
  // A chain can lead to a contained resource.
  return [
    ...links,
    ...versions.flatMap((one) => [one, ...objectsOf(one['contained'])]).flatMap(contentTerms),
  ];
}

export function contentTerms(resource: JsonObject): string[] {
  const type = textOf(resource['resourceType']) ?? '';
  const parameter = searchParametersFor(type).get('identifier');
  const identifiers = (parameter === undefined ? [] : parameterValues(resource, parameter))
    .flatMap(tokenValues)
    .flatMap(({ system = '', code }) =>
      code === undefined ? [] : [system, undefined].map((one) => TERMS.identifier(type, one, code)),
    );
  return [TERMS.type(type), ...identifiers];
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
const SAME_RECORD_PARAMETERS: ReadonlySet<string> = new Set(['encounter', 'patient', 'subject']);

/** The rest of a chain such as `patient.name` or `_has:Condition:patient:code`, for each type, if it stays in one record. */
export const chainInRecord = ({ parameter, chained }: FhirSearchFilter): FhirSearchFilter['chained'] =>
  SAME_RECORD_PARAMETERS.has(parameter.name) ? chained : undefined;

/**
 * The index terms for a filter: every matching record has at least one of them. Undefined if the index cannot
 * evaluate the filter.
 */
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
