/**
 * The author of a resource according to the ledger. The SDK attaches this when it opens a record. It is never
 * read from the resource or from an imported file, which can claim any author.
 */
import { at, isObject, objectsOf, textOf, type JsonObject, type Resource } from '../resource.ts';

export const AUTHOR_KINDS = ['doctor', 'staff', 'patient', 'guardian', 'device'] as const;
/** The writer's relation to the patient. `staff` covers nurses and an institution's programs. */
export type AuthorKind = (typeof AUTHOR_KINDS)[number];

/** The ledger's facts about the record that holds a resource. Ids are hex. */
export interface Authorship {
  readonly kind: AuthorKind;
  readonly writer: string;
  /** Whether the writer imported the resource from a file or another server instead of authoring it. */
  readonly isImported: boolean;
  readonly record: string;
  readonly timeMs: number;
  /** The record that this one is a new version of. */
  readonly previous?: string;
  /** For a patient's or guardian's version: the clinician's record that it is attached to. */
  readonly corrects?: string;
  /** Who wrote the refiled version that was read instead of this record. The reader relies on that person for its content. */
  readonly refiledBy?: AuthorKind;
  /** The clinician who copied the writer's record from a merged duplicate. Only she vouches for its content. */
  readonly copiedBy?: AuthorKind;
  /** The kind of author that an imported export names. It can only lower the entry's rank. @internal */
  readonly claimed?: AuthorKind;
  /** For a labelled or restored version of somebody else's entry: that person's kind. @internal */
  readonly repeats?: AuthorKind;
  /** See `Origin.duplicate`. @internal */
  readonly duplicate?: string;
}

/** The property key for authorship. A symbol survives `{ ...resource }` but is not serialised to JSON. */
const AUTHORSHIP = Symbol('authorship');

export const withAuthorship = <T extends JsonObject>(resource: T, authorship: Authorship | undefined): T =>
  authorship === undefined ? resource : { ...resource, [AUTHORSHIP]: authorship };

/** Returns a resource's authorship, or undefined if the resource was not read from a chart. */
export const authorshipOf = (resource: unknown): Authorship | undefined =>
  isObject(resource) ? (resource as { [AUTHORSHIP]?: Authorship })[AUTHORSHIP] : undefined;

export const isClinicianKind = (kind: string | undefined): boolean => kind === 'doctor' || kind === 'staff';

export const isByClinician = (resource: unknown): boolean => isClinicianKind(authorshipOf(resource)?.kind);

/** Whether the first resource is from the patient, a guardian or a device, and so cannot replace or end the second. */
export function yieldsTo(resource: unknown, other: unknown): boolean {
  const [own, theirs] = [authorshipOf(resource), authorshipOf(other)];
  if (own === undefined) return false;
  // Both entries of an export have one importer, so only their claims tell them apart.
  const isClaimedByPatient = own.claimed !== undefined && !isClinicianKind(own.claimed);
  if (isClaimedByPatient) return isClinicianKind(theirs?.claimed ?? theirs?.kind);
  return !isClinicianKind(own.kind) && isClinicianKind(theirs?.kind);
}

/**
 * Categories without clinical statements. In these, and for an Appointment, a patient's version may replace
 * one by any other writer.
 */
export const NON_CLINICAL_CATEGORIES: readonly string[] = ['demographics', 'administrative', 'emergency'];

const CORRECTION_TAG = {
  system: 'urn:phr-mesh:writer',
  code: 'patient-correction',
  display: "The patient's or a guardian's correction of a clinician's entry, not confirmed by a clinician",
};
const VERIFICATION_SYSTEMS: Readonly<Record<string, string>> = {
  AllergyIntolerance: 'http://terminology.hl7.org/CodeSystem/allergyintolerance-verification',
  Condition: 'http://terminology.hl7.org/CodeSystem/condition-ver-status',
};

export const hasCorrectionTag = ({ meta }: JsonObject): boolean =>
  objectsOf(isObject(meta) ? meta['tag'] : undefined).some(
    ({ system, code }) => system === CORRECTION_TAG.system && code === CORRECTION_TAG.code,
  );

/** Tags a patient's correction for readers outside the chart, who cannot check its author on the ledger. */
export function markCorrection(resource: Resource): Resource {
  const meta = isObject(resource['meta']) ? resource['meta'] : {};
  const tag = [...objectsOf(meta['tag']), ...(hasCorrectionTag(resource) ? [] : [CORRECTION_TAG])];
  const system = VERIFICATION_SYSTEMS[resource.resourceType];
  const isConfirmed = at(resource, 'verificationStatus', 'coding', 'code') === 'confirmed';
  const isOrder = resource.resourceType === 'MedicationRequest' && !('reportedReference' in resource);
  return {
    ...resource,
    meta: { ...meta, tag },
    ...(system && isConfirmed && { verificationStatus: { coding: [{ system, code: 'unconfirmed' }] } }),
    ...(isOrder && { reportedBoolean: true }),
  };
}

/** Removes the tag of `markCorrection`. */
export function unmarkCorrection(resource: Resource): Resource {
  const { tag: tags, ...meta } = isObject(resource['meta']) ? resource['meta'] : {};
  const tag = objectsOf(tags).filter((one) => !hasCorrectionTag({ meta: { tag: [one] } }));
  return hasCorrectionTag(resource)
    ? { ...resource, meta: tag.length === 0 ? meta : { ...meta, tag } }
    : resource;
}

const EXTENSION_URL = 'urn:phr-mesh:authorship';

/** Builds the `Bundle.entry.extension` that carries an entry's authorship in a patient summary. */
export function authorshipExtension(resource: unknown): JsonObject[] {
  const authorship = authorshipOf(resource);
  return authorship ? [{ url: EXTENSION_URL, valueString: JSON.stringify(authorship) }] : [];
}

/**
 * Reads an entry's authorship. Use this only for the chart's own emergency summary, whose writer is trusted
 * for the authors as well as the entries.
 */
export function readEntryAuthorship({ extension }: JsonObject): Authorship | undefined {
  const text = textOf(objectsOf(extension).find(({ url }) => url === EXTENSION_URL)?.['valueString']);
  let value: unknown;
  try {
    value = JSON.parse(text ?? '');
  } catch {
    return undefined;
  }
  if (!isObject(value)) return undefined;
  const kind = AUTHOR_KINDS.find((one) => one === value['kind']);
  const [writer, record, previous, corrects, duplicate] = [
    'writer',
    'record',
    'previous',
    'corrects',
    'duplicate',
  ].map((name) => /^[0-9a-f]{64}$/.exec(textOf(value[name]) ?? '')?.[0]);
  const timeMs = new Date(Number(value['timeMs'])).getTime();
  if (!kind || !writer || !record || Number.isNaN(timeMs)) return undefined;
  const [refiledBy, copiedBy, claimed, repeats] = ['refiledBy', 'copiedBy', 'claimed', 'repeats'].map(
    (name) => AUTHOR_KINDS.find((one) => one === value[name]),
  );
  const links = {
    ...(refiledBy && { refiledBy }),
    ...(copiedBy && { copiedBy }),
    ...(claimed && { claimed }),
    ...(repeats && { repeats }),
    ...(duplicate && { duplicate }),
    ...(previous && { previous }),
    ...(corrects && { corrects }),
  };
  return { kind, writer, isImported: value['isImported'] === true, record, timeMs, ...links };
}
