/** Each care team is a read-only Group of the patients in its care. */
import type { Resource } from '#client/clinical';
import { disclose } from '../account/disclosure.ts';
import type { RecordSet } from '../account/record-set.ts';
import { fhirError, notFound } from '../fhir-error.ts';
import { prefersLenient, type FhirRequest, type FhirResponse } from '../request-response.ts';
import { createMatcher, matchesAnyValue, splitEscaped } from '../search/matchers.ts';
import type { SearchParameter } from '../search/parameters.ts';
import { SUBSETTED } from '../write/meta-tags.ts';
import { proofTagOf, searchset } from './response-bundles.ts';

type Team = Awaited<ReturnType<RecordSet['teams']>>[number];

export const GROUP_PARAMETERS: readonly SearchParameter[] = [
  { name: '_id', kind: 'token', paths: ['id'] },
  { name: 'actual', kind: 'token', paths: ['actual'] },
  { name: 'identifier', kind: 'token', paths: ['identifier'] },
  { name: 'name', kind: 'string', paths: ['name'] },
  { name: 'type', kind: 'token', paths: ['type'] },
];
/**
 * Search parameters that are ignored. Paging is not needed, because an institution's teams fit on one page.
 */
const IGNORED = new Set(['_count', '_format', '_pretty', '_total']);

export async function answerGroup(records: RecordSet, request: FhirRequest): Promise<FhirResponse> {
  const { method, path, access } = request;
  if (method !== 'GET' && method !== 'HEAD')
    throw fhirError(
      405,
      'not-supported',
      "a Group is a care team's patients, and changes only by admission and discharge",
    );
  if (path === 'Group') return await searchGroups(records, request);
  access.require('Group', 'r');
  const team = await requireTeam(records, path.slice('Group/'.length));
  await disclose(records, { sent: [], named: team.patients.map(({ patient }) => patient) });
  const member = team.patients.map(({ patient, sinceMs }) => ({
    entity: { reference: `Patient/${patient}` },
    period: { start: new Date(sinceMs).toISOString() },
  }));
  // A patient whose record has never been opened is not listed, and must not seem to have left.
  const coverage = records.repository.account.directory?.coverage('person');
  const meta = coverage?.isComplete === false ? proofTagOf([coverage]) : undefined;
  return {
    status: 200,
    resource: { ...groupOf(team), ...(meta && { meta }), ...(member.length > 0 && { member }) },
  };
}

/** @throws FhirError 404 */
export async function requireTeam(records: RecordSet, id: string): Promise<Team> {
  const team = (await records.teams()).find((one) => one.id === id);
  if (team === undefined) throw notFound(`Group/${id}`);
  return team;
}

/** Omits the members, so that looking up a Group's id discloses no patients. */
async function searchGroups(records: RecordSet, request: FhirRequest): Promise<FhirResponse> {
  const { access, query, base } = request;
  access.require('Group', 's');
  let groups = (await records.teams()).map(groupOf);
  const ignored: string[] = [];
  for (const [name, text] of query) {
    if (IGNORED.has(name)) continue;
    const modifier = /^name:(exact|contains)$/.exec(name)?.[1];
    const parameter = GROUP_PARAMETERS.find((one) => one.name === (modifier ? 'name' : name));
    if (parameter === undefined && prefersLenient(request)) {
      ignored.push(name);
      continue;
    }
    if (parameter === undefined)
      throw fhirError(
        400,
        'not-supported',
        `Group supports only the search parameters ${GROUP_PARAMETERS.map((one) => one.name).join(', ')}`,
        name,
      );
    const tests = splitEscaped(text, ',').map((value) => createMatcher(parameter, modifier, value));
    groups = groups.filter((group) => tests.some((test) => matchesAnyValue(group, parameter, test)));
  }
  return searchset(
    groups.map((group) => ({
      fullUrl: `${base}/Group/${group.id}`,
      resource: { ...group, meta: { tag: [SUBSETTED] } },
    })),
    ignored,
  );
}

const groupOf = ({ id, name, patients }: Team): Resource & { id: string } => ({
  resourceType: 'Group',
  id,
  identifier: [{ system: 'urn:phr-mesh:team', value: id }],
  type: 'person',
  actual: true,
  name,
  quantity: patients.length,
});
