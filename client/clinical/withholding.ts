/**
 * Which resources stay out of shares without anybody's asking. It goes only by what a resource is and how its source
 * labelled it, and never guesses sensitivity from words or codes.
 */
import { isOriginal, originalBytes } from './codes/hl7-names.ts';
import { fileText } from './datatypes/attached-text.ts';
import { originOf } from './identity/origin.ts';
import { isXml, readCda } from './cda/attached-cda.ts';
import { attachmentsIn } from './datatypes/attachments.ts';
import { ALLERGY_NAME } from './meaning/sections.ts';
import { at, isObject, objectsOf, textOf, type JsonObject } from './resource.ts';

/** The `meta.tag` of raw material that an import keeps beside its entries. */
export const EVIDENCE_TAG = { system: 'urn:phr-mesh:tag', code: 'evidence' } as const;

/** HL7's code system for confidentiality, under its R4, STU3 and OID names. */
const CONFIDENTIALITY = /v3[-/]Confidentiality$|2\.16\.840\.1\.113883\.5\.25$/i;

/**
 * Why a resource is withheld, if it is:
 * - `restricted`: its source labelled it as restricted or very restricted.
 * - `evidence`: it is raw material, which can hold facts of any category.
 * - `unconverted`: it is evidence with an allergy that did not become an entry.
 */
export function withholdingOf(resource: unknown): 'restricted' | 'evidence' | 'unconverted' | undefined {
  if (!isObject(resource)) return undefined;
  if (isEvidence(resource)) return hasUnconvertedAllergy(resource) ? 'unconverted' : 'evidence';
  return originOf(resource).restricted ||
    partsOf(resource).some((part) => hasRestrictingLabel(part) || holdsRestrictedCda(part))
    ? 'restricted'
    : undefined;
}

/** Whether a label applies to all entries of a Bundle: its own, or that of a document's Composition. */
export const isRestrictedBundle = (bundle: JsonObject): boolean =>
  hasRestrictingLabel(bundle) ||
  (bundle['type'] === 'document' && objectsOf(at(bundle, 'entry', 'resource')).some(hasRestrictingLabel));

/** A Bundle repeats the patient's details, which other entries need too, so its label does not apply to them. */
export const takesBundleLabel = ({ resourceType }: JsonObject): boolean => resourceType !== 'Patient';

export function hasRestrictingLabel(resource: JsonObject): boolean {
  const labels: JsonObject[] = [
    ...objectsOf(at(resource, 'meta', 'security')),
    ...objectsOf(resource['securityLabel']).flatMap(({ coding }) => objectsOf(coding)),
    { code: resource['confidentiality'] },
  ];
  return labels.some(
    ({ system, code }) =>
      (code === 'R' || code === 'V') && (typeof system !== 'string' || CONFIDENTIALITY.test(system)),
  );
}

const holdsRestrictedCda = (resource: JsonObject): boolean =>
  [resource, ...attachmentsIn(resource)].some((file) => isXml(file) && readCda(file)?.isRestricted);

/** A resource and those inside it, which cannot be shared separately. */
function partsOf(resource: JsonObject): JsonObject[] {
  const parts = [resource];
  for (const { contained, entry } of parts) {
    for (const one of objectsOf(contained)) parts.push(one);
    for (const one of objectsOf(entry)) if (isObject(one['resource'])) parts.push(one['resource']);
  }
  return parts;
}

const isEvidence = (resource: JsonObject): boolean =>
  isOriginal(resource) ||
  objectsOf(at(resource, 'meta', 'tag')).some(
    ({ system, code }) => system === EVIDENCE_TAG.system && code === EVIDENCE_TAG.code,
  );

/** A mention is enough, because it only tells a delegate that his list may be incomplete. */
function hasUnconvertedAllergy(original: JsonObject): boolean {
  const omitted = /Not added to the record: ([^.]*)/.exec(textOf(original['description']) ?? '')?.[1] ?? '';
  const text = fileText('', originalBytes(original));
  // Notes are shared only as part of an order or a document, and local segments are never read.
  const [ofPatient = ''] = text.split(/^(?:ORC|OBR|TXA)/m);
  const unread = [
    ...(ofPatient.match(/^NTE.*/gm) ?? []),
    ...text.split(/[\r\n]+/).filter((line) => line.startsWith('Z') || omitted.includes(line.slice(0, 3))),
  ];
  return /AL1|IAM/.test(omitted) || unread.some((line) => ALLERGY_NAME.test(line));
}
