/**
 * Processes FHIR messages, such as those that HL7 v2 converters produce:
 * http://hl7.org/fhir/R4/messaging.html
 */
import { hash, randomUUID } from 'node:crypto';
import {
  at,
  hasSeveralSubjects,
  isObject,
  isSharedType,
  objectsOf,
  subjectReferences,
  textOf,
  type JsonObject,
  type Resource,
} from '#client/clinical';
import { PatientNumbers } from '../account/patient-matching.ts';
import { fhirError, operationOutcome } from '../fhir-error.ts';
import { canonicalJson, mapReferences } from '../format/exact-json.ts';
import { normalizeLists } from '../format/structure.ts';
import { conditionMatches } from '../write/conditions.ts';
import { PatientDrafts } from '../write/patient-drafts.ts';
import { requireValidResource } from '../write/resource-draft.ts';
import { parseEntries, parseWriteEntry, type BundleContext, type BundleEntry } from './bundle-entries.ts';
import { mergeUpdate } from './merge-update.ts';
import { runTransaction } from './transaction.ts';

const UUID = /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i;
/**
 * Events of HL7 table 0003 that merge, link, move, renumber or delete. They are unsupported, because storing
 * their resources would not perform the action.
 */
const UNSUPPORTED_EVENT = /^A(?:18|2[349]|3[045679]|4\d|5[01])$/;

const resourceOf = (entry: unknown): Resource => (objectsOf(at(entry, 'resource'))[0] ?? {}) as Resource;

/**
 * Adds the patient reference that converters omit from the MessageHeader, the message's Provenance and
 * Specimens, if the message is about one patient. Other entries, and Bundles without a MessageHeader, are
 * unchanged.
 */
export function withMessagePatient(entries: readonly unknown[]): readonly unknown[] {
  if (resourceOf(entries[0]).resourceType !== 'MessageHeader') return entries;
  const patients = patientReferences(entries);
  const isEnvelope = ({ reference }: JsonObject): boolean =>
    reference !== undefined &&
    (reference === at(entries[0], 'fullUrl') || /^(?:Bundle|MessageHeader)\//.test(textOf(reference) ?? ''));
  return entries.map((entry, i) => {
    const resource = resourceOf(entry);
    if (!isObject(entry) || patients.length !== 1) return entry;
    if (resource.resourceType === 'Specimen')
      return { ...entry, resource: { subject: patients[0], ...resource } };
    if (i > 0 && resource.resourceType !== 'Provenance') return entry;
    const element = i === 0 ? 'focus' : 'target';
    const named = objectsOf(resource[element]);
    return named.every(isEnvelope)
      ? { ...entry, resource: { ...resource, [element]: [...named, ...patients] } }
      : entry;
  });
}

/** One reference for each patient whom the entries describe or are about. */
function patientReferences(entries: readonly unknown[]): JsonObject[] {
  const described: JsonObject[] = [];
  const names = new Set<unknown>();
  for (const entry of entries.filter((one) => resourceOf(one).resourceType === 'Patient')) {
    const id = textOf(resourceOf(entry)['id']);
    const own = [id && `Patient/${id}`, at(entry, 'fullUrl')].filter(Boolean);
    for (const name of own) names.add(name);
    described.push({ reference: own[0] });
  }
  const subjects = entries
    .map(resourceOf)
    .filter(({ resourceType }) => !hasSeveralSubjects(resourceType))
    .flatMap(subjectReferences)
    .filter(({ reference }) => !names.has(reference))
    .map(({ reference, identifier }) => (reference === undefined ? { identifier } : { reference }));
  return [...described, ...new Map(subjects.map((one) => [canonicalJson(one), one])).values()];
}

const messageId = (resources: readonly Resource[]): string =>
  `message-${hash('sha256', canonicalJson(resources)).slice(0, 40)}`;

/** Stores a message's resources as one transaction. @returns the response message */
export async function processMessage(context: BundleContext, sent: readonly unknown[]): Promise<Resource> {
  const { records, request } = context;
  if (request.query.get('async') === 'true')
    throw fhirError(400, 'not-supported', 'messages are processed synchronously', 'async');
  request.access.require('MessageHeader', 'c', 'u');
  const place = 'Bundle.entry[0].resource';
  const header = requireValidResource(normalizeLists(resourceOf(sent[0])), 'MessageHeader', place);
  const event = /(?:^|[_^])(A\d\d)\b/.exec(textOf(at(header, 'eventCoding', 'code')) ?? '')?.[1];
  if (UNSUPPORTED_EVENT.test(event ?? ''))
    throw fhirError(
      422,
      'not-supported',
      `a FHIR message cannot carry out the event ${event}`,
      `${place}.event`,
    );
  if (sent.some((entry) => textOf(at(entry, 'fullUrl') ?? at(entry, 'resource', 'id')) === undefined))
    throw fhirError(400, 'required', 'each entry of a message needs a fullUrl', 'Bundle.entry.fullUrl');
  const [patient, ...others] = patientReferences(sent);
  if (patient === undefined || others.length > 0)
    throw fhirError(
      422,
      'processing',
      'a message must be about one patient, and use the same patient reference throughout',
      'Bundle.entry',
    );

  const sentId = textOf(header['id']) ?? /^urn:uuid:(.+)/.exec(textOf(at(sent[0], 'fullUrl')) ?? '')?.[1];
  const resources = sent.map(resourceOf);
  const id = messageId(
    sentId === undefined ? resources : resources.with(0, { ...resourceOf(sent[0]), id: sentId }),
  );
  const respond = (note: string): Resource => responseMessage(header, sentId ?? id, request.publicBase, note);
  // A replayed feed must not undo the corrections that followed this message.
  // Release 0.6.0 left out an id that was only in the header's fullUrl.
  for (const known of new Set([id, messageId(resources)]))
    if ((await records.find('MessageHeader', known)) !== undefined)
      return respond('this message was processed before');

  const numbers = new PatientNumbers(records.repository.numberSystems);
  const requests = objectsOf(withMessagePatient(sent)).map((entry) => ({
    request: requestFor(resourceOf(entry), numbers, event !== undefined),
    ...entry,
  }));
  const entries: BundleEntry[] = [];
  for (const [i, entry] of parseEntries(context, requests).entries()) {
    const mayChange = event !== undefined || at(sent[i], 'request') !== undefined;
    if (i > 0) entries.push(isPartial(entry) ? await asUpdate(context, entry, mayChange) : entry);
  }
  // Atomicity is not required, because a sender cannot split a large message and retries until it gets a
  // response.
  const answers = await runTransaction(context, entries, { isAtomic: false });

  // The header is stored last, because it marks the message as processed.
  const stored = new Map<string, string | undefined>();
  for (const [i, { fullUrls, value }] of entries.entries())
    for (const name of [...fullUrls, `${textOf(at(value, 'resourceType'))}/${textOf(at(value, 'id'))}`])
      stored.set(name, textOf(at(answers[i], 'fullUrl')));
  const focus = objectsOf(header['focus']);
  const hasPatient = focus.some(({ reference }) => reference === patient['reference']);
  const resource = mapReferences(
    { ...header, id, focus: hasPatient ? focus : [...focus, patient] },
    (to) => stored.get(to) ?? to,
  );
  await runTransaction(
    context,
    parseEntries(context, [{ resource, request: { method: 'PUT', url: `MessageHeader/${id}` } }]),
  );
  return respond(
    event === undefined
      ? 'stored; only an ADT event changes a known Patient, or an Encounter with an identifier'
      : 'stored',
  );
}

/**
 * Builds the request for a message entry, which has none of its own. Only a UUID is trusted as an id, because
 * an id such as `1` may be local to the message.
 */
function requestFor(resource: Resource, numbers: PatientNumbers, isAdt: boolean): object {
  const { resourceType: type, identifier } = resource;
  const id = textOf(resource['id']) ?? '';
  const visits = objectsOf(identifier).filter(({ system, value }) => textOf(system) && textOf(value));
  const known = type === 'Patient' ? numbers.of(resource) : type === 'Encounter' ? visits : [];
  if (known.length === 0)
    return UUID.test(id) && (isAdt || type !== 'Patient')
      ? { method: 'PUT', url: `${type}/${id}` }
      : { method: 'POST', url: type };
  const tokens = known.map(({ system, value }) => encodeURIComponent(`${escaped(system)}|${escaped(value)}`));
  // Any one number identifies a patient, but a visit must match all its numbers, because visits can share one
  // (such as an account number).
  const condition = `identifier=${tokens.join(type === 'Patient' ? ',' : '&identifier=')}`;
  return isAdt
    ? { method: 'PUT', url: `${type}?${condition}` }
    : { method: 'POST', url: type, ifNoneExist: condition };
}

/** Whether an entry updates a patient or a numbered visit, by a condition or by its UUID. */
function isPartial({ call, value }: BundleEntry): boolean {
  const [type, id = ''] = call.path.split('/');
  const isVisit = type === 'Encounter' && at(value, 'identifier') !== undefined;
  return call.method === 'PUT' && (call.query.size > 0 || (UUID.test(id) && (isVisit || type === 'Patient')));
}

/** Completes an entry from the resource that it updates. */
async function asUpdate(
  { records }: BundleContext,
  entry: BundleEntry,
  mayChange: boolean,
): Promise<BundleEntry> {
  const { type, condition, id: uuid } = parseWriteEntry(entry);
  const { id, ...sent } = objectsOf(entry.value)[0] ?? {};
  // A clinical statement is replaced whole, because its earlier value or flag would contradict a correction.
  const isMerged = type === 'Patient' || type === 'Encounter' || isSharedType(type);
  let [match] = condition && isMerged ? await conditionMatches(records, condition) : [];
  if (uuid !== undefined) {
    match = await records.find(type, uuid);
    if (match === undefined || match.isDeleted) return entry;
    if (!mayChange && type === 'Encounter') {
      // The sent reference stays, so that another patient's visit is refused.
      const reference = textOf(at(sent, 'subject', 'reference'));
      const subject = {
        ...objectsOf(match.resource['subject'])[0],
        ...(reference !== undefined && { reference }),
      };
      return { ...entry, value: { ...match.resource, subject } };
    }
  }
  if (type === 'Patient')
    match ??= await new PatientDrafts(records).byDeskNumber({ ...sent, resourceType: type }, entry.place);
  return {
    ...entry,
    value: { ...(match ? mergeUpdate(match.resource, sent) : sent), ...(uuid !== undefined && { id }) },
    fullUrls: typeof id === 'string' ? [...entry.fullUrls, `${type}/${id}`] : entry.fullUrls,
  };
}

const escaped = (text: unknown): string => (textOf(text) ?? '').toWellFormed().replaceAll(/[\\|,$]/g, '\\$&');

function responseMessage(
  { eventCoding, eventUri }: Resource,
  identifier: string,
  endpoint: string,
  diagnostics: string,
): Resource {
  const outcome = {
    ...operationOutcome([{ severity: 'information', code: 'informational', diagnostics }]),
    id: randomUUID(),
  };
  const header = {
    resourceType: 'MessageHeader',
    id: randomUUID(),
    ...(eventCoding === undefined ? { eventUri } : { eventCoding }),
    source: { endpoint },
    response: { identifier, code: 'ok', details: { reference: `urn:uuid:${outcome.id}` } },
  };
  return {
    resourceType: 'Bundle',
    id: randomUUID(),
    type: 'message',
    timestamp: new Date().toISOString(),
    entry: [header, outcome].map((resource) => ({ fullUrl: `urn:uuid:${resource.id}`, resource })),
  };
}
