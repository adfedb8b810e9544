/**
 * `POST Patient/<id>/$not-at-source`, by which a pull marks the copies that its source no longer exports. An update would
 * make the server the author of a clinician's version, and raise an acknowledged alert again.
 */
import { isNotAtSource, metaWithSourceMark, withMember, type Resource } from '#client/clinical';
import { isWhole } from '../account/chart-cache.ts';
import type { RecordSet } from '../account/record-set.ts';
import { newestVersion } from '../account/resource-view.ts';
import { fhirError } from '../fhir-error.ts';
import { parseExactJson } from '../format/exact-json.ts';
import type { FhirRequest, FhirResponse } from '../request-response.ts';
import { PULLED_ID_PREFIX } from '../write/clinician-edits.ts';
import { operationParameters } from './operations.ts';

export const MARKS_MAX = 64;

/** The parameters `mark` and `unmark` each name a copy. The answer names those that are `changed` or still `pending`. */
export async function notAtSourceOperation(
  records: RecordSet,
  request: FhirRequest,
  id: string,
): Promise<FhirResponse> {
  const wanted = parseMarks(request);
  const patient = await records.requirePatient(id);
  const chart = await records.chart(patient);
  const client = records.repository.account.clientFor(patient);
  const outcomes = new Map<string, 'changed' | 'pending'>();
  const changes = [];
  for (const [key, isMarked] of wanted) {
    const view = chart?.byKey.get(key);
    if (view === undefined && !(chart && isWhole(chart))) outcomes.set(key, 'pending');
    if (view === undefined || view.isDeleted || isNotAtSource(view.resource) === isMarked) continue;
    outcomes.set(key, 'pending');
    const { hit } = newestVersion(view.kept);
    for (const record of await client.records.openAll(hit ? [hit] : []))
      changes.push({ key, record, change: { resource: withMark(record.resource, isMarked) } });
  }
  try {
    // The SDK leaves out an entry that the patient has corrected, because a new version would end her correction.
    const written = new Set((await client.records.restate(changes)).map(({ record }) => record));
    for (const { key, record } of changes) if (written.has(record)) outcomes.set(key, 'changed');
  } finally {
    records.reload(patient);
  }
  const parameter = [...outcomes].map(([valueString, name]) => ({ name, valueString }));
  return { status: 200, resource: { resourceType: 'Parameters', ...(outcomes.size > 0 && { parameter }) } };
}

function parseMarks(request: FhirRequest): Map<string, boolean> {
  const parameters = [...operationParameters(request)].filter(([name]) => !name.startsWith('_'));
  if (parameters.length > MARKS_MAX)
    throw fhirError(400, 'too-long', `$not-at-source takes at most ${MARKS_MAX} parameters`);
  for (const [name, key] of parameters) {
    const [type = '', id = ''] = key.split('/');
    if ((name !== 'mark' && name !== 'unmark') || !id.startsWith(PULLED_ID_PREFIX))
      throw fhirError(400, 'invalid', '$not-at-source takes mark and unmark, each with a pulled Type/id');
    request.access.require(type, 'u');
  }
  return new Map(parameters.map(([name, key]) => [key, name === 'mark']));
}

/** Changes only `meta`, so that every other byte stays as its author wrote it. */
function withMark(stored: Uint8Array, isMarked: boolean): Uint8Array {
  const resource = parseExactJson(new TextDecoder().decode(stored)) as Resource;
  return withMember(stored, 'meta', metaWithSourceMark(resource, isMarked));
}
