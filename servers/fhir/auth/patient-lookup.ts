import {
  at,
  buildPatientBanner,
  createRecordContext,
  objectsOf,
  textOf,
  type Resource,
} from '#client/clinical';
import { fhirError } from '../fhir-error.ts';
import type { FhirRequest, FhirResponse } from '../request-response.ts';
import { AccessScopes, type Principal } from './access.ts';

const CHOICES_MAX = 20;
const SEARCH_LENGTH_MAX = 128;

export interface PatientChoice {
  readonly id: string;
  readonly name: string;
}

/** The part of the router that authorization needs. */
export interface RecordSource {
  answer(request: FhirRequest): Promise<FhirResponse>;
  /** All patients of a person's account, for the holder of the server's token to choose from. */
  patients(request: FhirRequest): Promise<readonly PatientChoice[] | undefined>;
  hasRecord(request: FhirRequest, id: string): Promise<boolean>;
  holder(request: FhirRequest): Promise<{ readonly resourceType: string; readonly id: string } | undefined>;
}

/**
 * Finds an app's patient with ordinary searches on the user's behalf, so that the user's teams and auditing
 * apply.
 */
export class PatientLookup {
  /** Whether a search so far has left out some records. */
  isIncomplete = false;
  readonly #records: RecordSource;
  readonly #request: FhirRequest;

  constructor(records: RecordSource, request: FhirRequest, principal: Principal) {
    // Search without the app's identity: the app has not been approved or received any data yet, so the audit
    // log must not name it.
    const access = new AccessScopes('user/Patient.s user/Encounter.s', undefined, {
      ...principal,
      client: 'staff/approval',
    });
    this.#records = records;
    this.#request = { ...request, method: 'GET', body: new Uint8Array(), access, header: () => undefined };
  }

  /** @param id an account number or an alias */
  async byId(id: string): Promise<PatientChoice | undefined> {
    return (await this.#choices([['_id', id]]))[0];
  }

  /** @throws FhirError if too many patients match */
  async byNumberOrName(typed: string): Promise<PatientChoice[]> {
    const text = typed.slice(0, SEARCH_LENGTH_MAX).trim();
    const numbered = await this.#choices([['identifier', text]]);
    const names = text
      .split(/[\s,]+/)
      .filter(Boolean)
      .map((word): [string, string] => ['name', word]);
    return numbered.length > 0 ? numbered : await this.#choices(names);
  }

  async hasEncounter(patient: string, id: string): Promise<boolean> {
    return (await this.#search('Encounter', Object.entries({ patient, _id: id }))).length > 0;
  }

  /** A search also finds the relatives in a record, who have no record to open. */
  async #choices(criteria: readonly [string, string][]): Promise<PatientChoice[]> {
    const found = (await this.#search('Patient', criteria)).map(choiceOf);
    const hasRecord = await Promise.all(found.map(({ id }) => this.#records.hasRecord(this.#request, id)));
    return found.filter((_, i) => hasRecord[i]);
  }

  async #search(type: string, criteria: readonly [string, string][]): Promise<Resource[]> {
    // A search ignores an empty parameter, and would then match everybody.
    if (criteria.length === 0 || criteria.some(([, value]) => value.trim() === '')) return [];
    const query = new URLSearchParams(
      criteria.map(([name, value]) => [name, value.replaceAll(/[$,|\\]/g, '\\$&')]),
    );
    query.set('_count', String(CHOICES_MAX));
    const { resource: bundle } = await this.#records.answer({ ...this.#request, path: type, query });
    this.isIncomplete ||= objectsOf(at(bundle, 'meta', 'tag')).some(({ code }) => code === 'incomplete');
    if (Number(at(bundle, 'total')) > CHOICES_MAX)
      throw fhirError(422, 'too-costly', 'Too many patients match. Enter the number or the full name.');
    return objectsOf(at(bundle, 'entry'))
      .map((entry) => entry['resource'] as Resource)
      .filter(({ resourceType }) => resourceType === type);
  }
}

function choiceOf(patient: Resource): PatientChoice {
  const id = textOf(patient['id']) ?? '';
  const { name } = buildPatientBanner(createRecordContext([patient], { nowMs: Date.now() }));
  const number = objectsOf(patient['identifier'])
    .filter(({ use }) => use !== 'old')
    .map(({ value }) => textOf(value))
    .find((value) => value !== id);
  return { id, name: [name, textOf(patient['birthDate']), number].filter(Boolean).join(', ') || id };
}
