/** Writing and searching FHIR resources as objects; `Records` does the same for bytes. */
import { toHex, utf8 } from '#crypto';
import {
  at,
  CATEGORIES,
  categoriesOfType,
  isInRangesOf,
  isObject,
  parseResource,
  rangeFaultOf,
  RESOURCE_BYTES_MAX,
  searchTermsOf,
  textOf,
  type Category,
  type Resource,
} from '#client/clinical';
import { ClientError } from '#node/api';
import type { PhrClient } from '../client.ts';
import { withTextMatches } from '../search/document-text.ts';
import { withGap } from '../search/search-gaps.ts';
import type { Hit, SearchResult } from '../search/search.ts';
import type { CallOptions } from '../transport/call-options.ts';
import { resourceRecord, tryParseResource } from './resource-record.ts';
import { isLabel, type UploadedRecord, type UploadRecord } from './seal-and-upload.ts';

/** A FHIR R4 resource to write. The second form accepts the interfaces of FHIR type libraries. */
export type ResourceInput = Resource | { readonly resourceType: string };

/** Options of `client.createResource`. */
export interface CreateResourceOptions extends CallOptions {
  /** The patient whose record to write to. Default: the signed-in patient. */
  readonly patient?: Uint8Array;
  /** The record that this resource is a new version of. */
  readonly amends?: Pick<Hit, 'recordId' | 'header'>;
}

/** What `client.searchResources` looks for. A resource must match every field that is given. */
export interface ResourceQuery {
  /** The patient whose record to search, for a doctor in charge or a guardian. Default: the signed-in patient. */
  readonly patient?: Uint8Array;
  /** The grant to search under, for somebody with whom records were shared. Give it instead of `patient`. */
  readonly grant?: Uint8Array;
  /** A FHIR resource type, such as `Observation`. */
  readonly type?: string;
  /** Search text, as in the pages' search box: words, a code (`loinc:4548-4`), a date or a range (`8867-4>=100`). */
  readonly text?: string;
  readonly categories?: readonly Category[];
  /** Clinical months as `YYYY-MM`, and `all` for resources without a date. */
  readonly months?: readonly string[];
  /** The maximum number of records to open. A result that reaches the limit is not `complete`. */
  readonly limit?: number;
}

/** The result of `client.searchResources`. An empty result means "none" only if it is `complete`. */
export interface ResourceSearchResult extends Pick<SearchResult, 'complete' | 'gap'> {
  /** The newest version of each matching resource. */
  readonly resources: readonly Resource[];
  /** The record of each resource, in the same order, with its id, writer and time. */
  readonly hits: readonly Hit[];
  /** Matching records that the node cannot get now, as when it is cut off. Absent when there are none. */
  readonly unavailable?: readonly Hit[];
}

type ResourceClient = Pick<PhrClient, 'keys' | 'people' | 'records' | 'sharing'>;

const RESOURCE_TYPE = /^[A-Z][A-Za-z]{1,63}$/;
const ACCOUNT_REFERENCE = /^Patient\/([0-9a-f]{64})$/;
const MONTH = /^(?:all|\d{4}-(?:0[1-9]|1[0-2]))$/;

const invalid = (what: string): ClientError => new ClientError('input-invalid', { what });

/** See `PhrClient.createResource`. */
export async function createResource(
  client: ResourceClient,
  input: ResourceInput,
  options: CreateResourceOptions = {},
): Promise<UploadedRecord> {
  const [uploaded] = await client.records.upload(await prepareResource(client, input, options), options);
  if (uploaded === undefined) throw new ClientError('record-invalid', { what: 'nothing was written' });
  return uploaded;
}

/** Checks a resource and its patient, and makes the argument of `records.upload` or `outbox.save`. */
export async function prepareResource(
  client: ResourceClient,
  input: ResourceInput,
  { patient: named, amends, ...options }: CreateResourceOptions,
): Promise<{ patient: Uint8Array; records: UploadRecord[] }> {
  const bytes = encodeInput(input);
  // Parsed again, so that a `Date` counts as the text that is stored.
  const resource = parseResource(bytes);
  const patient = await resolvePatient(client, named, options);
  const reference = textOf(at(resource, 'subject', 'reference') ?? at(resource, 'patient', 'reference'));
  const [, subject = toHex(patient)] = ACCOUNT_REFERENCE.exec(reference ?? '') ?? [];
  if (subject !== toHex(patient)) throw invalid('the resource refers to another patient');
  const record = resourceRecord(resource, { bytes, author: toHex(client.keys.id) });
  return { patient, records: [{ ...record, ...(amends && { amends }) }] };
}

/** See `PhrClient.searchResources`. */
export async function searchResources(
  client: ResourceClient,
  query: ResourceQuery = {},
  options: CallOptions = {},
): Promise<ResourceSearchResult> {
  const { patient, grant, type, text = '', ...filters } = checkQuery(query);
  const keywords = [type === undefined ? '*' : `type:${type}`, text];
  const found =
    grant === undefined
      ? await searchOwnRecord(
          client,
          await resolvePatient(client, patient, options),
          { ...filters, keywords },
          options,
        )
      : await searchSharedRecord(client, type, { ...filters, keywords, grant }, options);
  const hits = found.hits.filter(({ amendedBy }) => amendedBy === null);
  const { records: opened, unavailable } =
    grant === undefined || hits.length === 0
      ? await client.records.openAvailable(hits, options)
      : { ...(await client.sharing.openShared({ grant, hits }, options)), unavailable: [] };
  const fhir = opened.filter(({ mediaType }) => mediaType === 'application/fhir+json');
  const parsed = fhir.flatMap((record) => {
    const resource = tryParseResource({ resource: record.resource });
    return resource === undefined ? [] : [{ hit: record.hit, resource }];
  });
  const matches = parsed.filter(({ resource }) => isInRangesOf(text, resource));
  return {
    resources: matches.map(({ resource }) => resource),
    hits: matches.map(({ hit }) => hit),
    complete: found.complete && parsed.length === fhir.length && unavailable.length === 0,
    ...(unavailable.length > 0 && { unavailable }),
    ...(found.gap && { gap: found.gap }),
  };
}

/** Searches with the patient's own keys, which also open her documents to compare their text. */
async function searchOwnRecord(
  { records }: ResourceClient,
  patient: Uint8Array,
  { limit, ...query }: Pick<ResourceQuery, 'categories' | 'months' | 'limit'> & { keywords: string[] },
  options: CallOptions,
): Promise<SearchResult> {
  const scope = { ...query, patient, categories: query.categories ?? CATEGORIES };
  const tagged = await records.search({ ...scope, ...(limit !== undefined && { limit }) }, options);
  const found = await withTextMatches(tagged, query, {
    search: (keywords) => records.search({ ...scope, keywords }, options),
    open: (hits) => records.openAll(hits, options),
  });
  const hits = found.hits.slice(0, limit);
  return { ...found, hits, complete: found.complete && hits.length === found.hits.length };
}

/** Searches under a grant. Finding no allergies in a share of laboratory results must not read as "no allergies". */
async function searchSharedRecord(
  { sharing }: ResourceClient,
  type: string | undefined,
  query: Parameters<ResourceClient['sharing']['search']>[0],
  options: CallOptions,
): Promise<SearchResult> {
  const found = await sharing.search(query, options);
  if (type === undefined || !found.complete) return found;
  const { terms } = await sharing.open(query.grant, options);
  const shared = new Set(terms.compartments.map(({ compartment }) => compartment.name.category));
  return categoriesOfType(type).some((category) => shared.has(category))
    ? found
    : withGap(found, 'not-shared');
}

/** A misspelt category would match nothing, which looks like a proof that there is nothing. @throws ClientError */
export function checkCategories(categories: readonly string[]): void {
  const isKnown = (name: string): boolean => CATEGORIES.some((known) => known === name) || isLabel(name);
  if (!Array.isArray(categories) || categories.length === 0 || !categories.every(isKnown))
    throw invalid('categories must be a list of names from CATEGORIES');
}

function checkQuery(query: ResourceQuery): ResourceQuery {
  const { patient, grant, type, text, categories, months, limit, ...unknown } = query;
  if (Object.keys(unknown).length > 0)
    throw invalid('a query has only patient, grant, type, text, categories, months and limit');
  if (patient !== undefined && grant !== undefined) throw invalid('give either patient or grant');
  if (grant !== undefined && !isId(grant)) throw invalid('grant must be an id of 32 bytes');
  if (type !== undefined && !RESOURCE_TYPE.test(type)) throw invalid('type must be a FHIR resource type');
  const rangeFault = text === undefined ? undefined : rangeFaultOf(text);
  if (rangeFault !== undefined) throw invalid(rangeFault);
  if (text !== undefined && text !== '' && searchTermsOf(text).length === 0)
    throw invalid('text has nothing to search for');
  if (categories !== undefined) checkCategories(categories);
  if (
    months !== undefined &&
    !(Array.isArray(months) && months.length > 0 && months.every((month) => MONTH.test(month)))
  )
    throw invalid('months must be a list of YYYY-MM or all');
  if (limit !== undefined && !(Number.isInteger(limit) && limit > 0))
    throw invalid('limit must be a positive integer');
  return query;
}

function encodeInput(input: unknown): Uint8Array {
  if (!isObject(input) || !RESOURCE_TYPE.test(textOf(input['resourceType']) ?? ''))
    throw invalid('the resource must be an object with a resourceType');
  // Stored whole, its entries could be neither found nor shared by category.
  if (input['resourceType'] === 'Bundle') throw invalid('write the entries of a Bundle one by one');
  let bytes: Uint8Array;
  try {
    bytes = utf8(JSON.stringify(input));
  } catch {
    // The engine's message can quote the resource, so it is not passed on as a cause.
    throw invalid('the resource cannot be written as JSON');
  }
  if (bytes.length > RESOURCE_BYTES_MAX) throw invalid('the resource is too large: use files.upload');
  return bytes;
}

async function resolvePatient(
  { keys, people }: ResourceClient,
  patient: Uint8Array | undefined,
  options: CallOptions,
): Promise<Uint8Array> {
  if (patient !== undefined) {
    if (!isId(patient)) throw invalid('patient must be an id of 32 bytes');
    return patient;
  }
  const me = await people.myself(options);
  if (me?.status === 'pending')
    throw new ClientError('no-access', { what: 'the account is not approved yet' });
  if (me?.role !== 'patient') throw invalid('patient is required, because this account is not a patient');
  return keys.id;
}

const isId = (value: unknown): boolean => value instanceof Uint8Array && value.length === 32;
