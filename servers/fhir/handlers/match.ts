/** http://hl7.org/fhir/R4/patient-operation-match.html */
import { at, compareDetails, detailsAgree, namesOf, objectsOf, type Resource } from '#client/clinical';
import { discloseAmong } from '../account/disclosure.ts';
import { PatientNumbers } from '../account/patient-matching.ts';
import type { RecordSet } from '../account/record-set.ts';
import { isRecordOwner, type ResourceView } from '../account/resource-view.ts';
import { fhirError, operationOutcome, type OutcomeIssue } from '../fhir-error.ts';
import type { FhirRequest, FhirResponse } from '../request-response.ts';
import { parseDateSpan } from '../search/element-values.ts';
import { parseObjectBody } from '../write/resource-draft.ts';
import { gradeMatch, type MatchGrade } from './match-grade.ts';
import { isWhole } from '../account/chart-cache.ts';

const GRADE_EXTENSION = 'http://hl7.org/fhir/StructureDefinition/match-grade';
const COUNT_DEFAULT = 10;
const COUNT_MAX = 100;
const BODY_BYTES_MAX = 1024 * 1024;
/** Maximum number of identifiers, names, addresses or contact points in the submitted Patient. */
const LIST_LENGTH_MAX = 64;

interface MatchParameters {
  readonly patient: Resource;
  readonly onlyCertain: boolean;
  readonly count: number;
}

type Candidate = MatchGrade & { readonly view: ResourceView };

export async function matchOperation(records: RecordSet, request: FhirRequest): Promise<FhirResponse> {
  request.access.require('Patient', 's');
  const numbers = new PatientNumbers(records.repository.numberSystems);
  const { patient, onlyCertain, count } = parseMatchParameters(request, numbers);
  // A certain match requires an identifier, so the index can find the candidates without scanning all
  // patients.
  const searched = await records.charts(
    await (onlyCertain ? records.visibleHolders(numbers.claimTerms(patient)) : records.patients()),
    'person',
  );
  const isIndexed = records.repository.account.directory?.coverage('person').isComplete ?? true;
  const people = [...searched.values()].flatMap(({ all }) => all.filter(isRecordOwner));
  const sharing = people.filter(({ resource }) => numbers.share(patient, resource));
  const atDesk = sharing.length === 0 ? numbers.deskHolders(patient, people) : [];
  const isUnique = sharing.length + atDesk.length === 1;
  // The desk may use another numbering scheme, so its number alone makes nobody a candidate.
  const agreeing = atDesk.filter(({ resource }) => detailsAgree(compareDetails(patient, resource)));
  const candidates = people
    .flatMap((view): Candidate[] => {
      const { resource } = agreeing.find(({ key }) => key === view.key) ?? view;
      const match = gradeMatch(patient, resource, { numbers, isUnique });
      return match === undefined || (onlyCertain && match.grade !== 'certain') ? [] : [{ ...match, view }];
    })
    .toSorted((a, b) => b.score - a.score || (a.view.key < b.view.key ? -1 : 1));
  const { resource } = await discloseAmong(records, searched, (charts) => {
    const allowed = candidates.filter(({ view }) => charts.get(view.patient)?.byKey.has(view.key));
    const matches = allowed.slice(0, count);
    const warnings = [
      ...(allowed.length > count
        ? [`there are more candidates: send more details, or raise count up to ${COUNT_MAX}`]
        : []),
      ...(isIndexed && [...charts.values()].every(isWhole) ? [] : ['some patients could not be compared']),
    ];
    return { sent: matches.map(({ view }) => view), resource: matchBundle(request.base, matches, warnings) };
  });
  return { status: 200, resource };
}

function matchBundle(base: string, matches: readonly Candidate[], warnings: readonly string[]): Resource {
  const issues = warnings.map((diagnostics): OutcomeIssue => ({
    severity: 'warning',
    code: 'incomplete',
    diagnostics,
  }));
  const entry = [
    ...matches.map(({ view, grade, score }) => ({
      fullUrl: `${base}/${view.key}`,
      resource: view.resource,
      search: { extension: [{ url: GRADE_EXTENSION, valueCode: grade }], mode: 'match', score },
    })),
    ...(issues.length === 0 ? [] : [{ resource: operationOutcome(issues), search: { mode: 'outcome' } }]),
  ];
  return {
    resourceType: 'Bundle',
    id: crypto.randomUUID(),
    type: 'searchset',
    total: matches.length,
    ...(entry.length > 0 && { entry }),
  };
}

const refuse = (name: string, diagnostics: string): never => {
  throw fhirError(400, 'invalid', diagnostics, name);
};

/** The body is a Parameters resource, or the Patient itself with the other parameters in the query string. */
function parseMatchParameters({ body, query }: FhirRequest, numbers: PatientNumbers): MatchParameters {
  if (body.length > BODY_BYTES_MAX) refuse('resource', `$match takes at most ${BODY_BYTES_MAX} bytes`);
  const sent = parseObjectBody(body);
  const values = new Map<unknown, unknown>([...query].filter(([name]) => !name.startsWith('_')));
  if (sent['resourceType'] !== 'Parameters') values.set('resource', sent);
  for (const { name, resource, valueBoolean, valueInteger } of objectsOf(sent['parameter'])) {
    if (values.has(name)) refuse('parameter', 'each parameter of $match takes one value');
    values.set(name, resource ?? valueBoolean ?? valueInteger ?? '');
  }
  if (
    [...values.keys()].some(
      (name) => name !== 'resource' && name !== 'onlyCertainMatches' && name !== 'count',
    )
  )
    refuse('parameter', '$match takes resource, onlyCertainMatches and count');
  const primitive = (name: string, fallback: unknown): string =>
    JSON.stringify(values.get(name) ?? fallback).replaceAll('"', '');
  const [onlyCertain, count] = [primitive('onlyCertainMatches', false), primitive('count', COUNT_DEFAULT)];
  if (!/^(?:true|false)$/.test(onlyCertain))
    refuse('onlyCertainMatches', 'onlyCertainMatches must be true or false');
  if (!/^[1-9]\d*$/.test(count)) refuse('count', 'count must be a positive integer');

  if (at(values.get('resource'), 'resourceType') !== 'Patient')
    refuse('resource', 'resource must be a Patient');
  const patient = values.get('resource') as Resource;
  const { birthDate, identifier, name, address, telecom } = patient;
  if (birthDate !== undefined && (typeof birthDate !== 'string' || parseDateSpan(birthDate) === undefined))
    refuse('Patient.birthDate', 'birthDate must be a date such as 1980-12-31');
  if ([identifier, name, address, telecom].some((list) => objectsOf(list).length > LIST_LENGTH_MAX))
    refuse('resource', `a list in the Patient has more than ${LIST_LENGTH_MAX} values`);
  const isDescribed = namesOf(patient).some(
    ({ given, family }) => [given, family, birthDate].filter(Boolean).length >= 2,
  );
  if (!isDescribed && numbers.of(patient).length === 0)
    refuse(
      'resource',
      'send an identifier whose system is listed in --number-system, or two of given name, family name and date of birth',
    );
  return { patient, onlyCertain: onlyCertain === 'true', count: Math.min(Number(count), COUNT_MAX) };
}
