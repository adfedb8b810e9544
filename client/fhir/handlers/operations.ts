import { isObject, objectsOf, textOf, type JsonObject } from '#client/clinical';
import { parseObjectBody, requireValidResource } from '../write/resource-draft.ts';
import type { FhirRequest, FhirResponse } from '../request-response.ts';
import { FhirError, operationOutcome } from '../fhir-error.ts';

/** What an operation is asked with: in the address, and as the resource Parameters when it is sent by POST. */
export function operationParameters({ method, query, body }: FhirRequest): URLSearchParams {
  const parameters = new URLSearchParams(query);
  if (method !== 'POST' || body.length === 0) return parameters;
  for (const one of objectsOf(parseObjectBody(body)['parameter'])) {
    const value = Object.entries(one).find(([name]) => name.startsWith('value'))?.[1];
    const text = isObject(value) ? textOf(value['reference']) : textOf(value);
    const name = textOf(one['name']);
    if (name !== undefined && text !== undefined) parameters.append(name, text);
  }
  return parameters;
}

/** What would be said of a resource if it were written: http://hl7.org/fhir/R4/resource-operation-validate.html */
export function validateOperation({ body }: FhirRequest, type: string): FhirResponse {
  try {
    requireValidResource(resourceIn(parseObjectBody(body)), type);
    const fine = { severity: 'information', code: 'informational', diagnostics: 'nothing is wrong' } as const;
    return { status: 200, resource: operationOutcome([fine]) };
  } catch (error) {
    if (!(error instanceof FhirError)) throw error;
    return { status: 200, resource: operationOutcome(error.issues) };
  }
}

const resourceIn = (body: JsonObject): unknown =>
  body['resourceType'] === 'Parameters'
    ? objectsOf(body['parameter']).find(({ name }) => name === 'resource')?.['resource']
    : body;
