import { sha256, toHex, utf8 } from '#crypto';
import { createRecordContext, resourceSubject, type RecordContext } from '../meaning/record-context.ts';
import { NOT_IN_SUMMARY } from '../datatypes/placeholder.ts';
import { referenceText, resourceName } from '../meaning/element.ts';
import { standingOf } from '../meaning/standing.ts';
import { ENGLISH_DISPLAY_MESSAGES } from '../wording/english.ts';
import { renderPhrase } from '../wording/phrase.ts';
import { authorshipOf, withAuthorship } from '../identity/authorship.ts';
import { originOf, withOrigin } from '../identity/origin.ts';
import { withoutFalseClaim } from '../identity/others-wishes.ts';
import { referencesIn } from '../identity/reference.ts';
import { at, isObject, textOf, type JsonObject, type Resource } from '../resource.ts';
import type { SummaryEntry } from './ips-composition.ts';
import { deathOf } from '../datatypes/person.ts';
import { isStated, withDeathOf } from '../identity/stated-details.ts';

/** Placeholder for an element that a profile requires but the record lacks. */
export const DATA_ABSENT_UNKNOWN = {
  extension: [{ url: 'http://hl7.org/fhir/StructureDefinition/data-absent-reason', valueCode: 'unknown' }],
};

/** A version 8 UUID (RFC 9562) for an entry that has no URL of its own. */
export const derivedUrl = (name: string): string =>
  toHex(sha256(utf8(name))).replace(/^(.{8})(.{4}).(.{3}).(.{3})(.{12}).*/, 'urn:uuid:$1-$2-8$3-8$4-$5');

/** The time element that the IPS profiles require for each type, in any of its forms. */
const TIMES: Readonly<Record<string, string>> = {
  MedicationStatement: 'effective',
  Immunization: 'occurrence',
  Procedure: 'performed',
  DeviceUseStatement: 'timing',
};

function timed(resource: Resource): Resource {
  const time = TIMES[resource.resourceType];
  const has = (name: string): boolean => name.startsWith(time ?? '') || name.startsWith(`_${time}`);
  if (time === undefined || Object.keys(resource).some(has)) return resource;
  return { ...resource, [`_${time}DateTime`]: DATA_ABSENT_UNKNOWN };
}

/**
 * Copies a resource, passing each literal reference through `replace`, except references to contained
 * resources.
 */
function mapReferences(
  resource: Resource,
  replace: (reference: JsonObject, text: string) => JsonObject,
): Resource {
  const map = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.map(map);
    if (!isObject(value)) return value;
    // In Immunization.education and DetectedIssue, `reference` is a web link.
    const copy = Object.fromEntries(
      Object.entries(value).map(([name, inner]) => [name, name === 'education' ? inner : map(inner)]),
    );
    const text = 'resourceType' in value ? undefined : textOf(value['reference']);
    return text === undefined || text.startsWith('#') ? copy : replace(copy, text);
  };
  return withAuthorship(withOrigin(map(resource) as Resource, originOf(resource)), authorshipOf(resource));
}

/** The reference to a resource's subject, if the subject is certainly the patient. */
function patientReferenceIn(resource: Resource, context: RecordContext): string | undefined {
  const subject = resourceSubject(resource);
  const isHers = !context.isSomebodyElse(subject, resource) && !context.doubtsAbout(resource).isSubjectUnsure;
  return isHers ? textOf(at(subject, 'reference')) : undefined;
}

/**
 * Types that are included along with the entry that refers to them, because they hold the name of its drug or
 * device.
 */
const TAKEN_ALONG = /^(?:Medication|Substance|Device|Specimen|Patient)$/;

/**
 * The entries of a document in which every reference resolves: the patient, the named entries and the drugs
 * and devices that they refer to. Any other reference, such as to a visit, is replaced by the name of its
 * target.
 */
export function selfContained(
  patient: SummaryEntry,
  named: readonly SummaryEntry[],
  { context, entryOf }: { context: RecordContext; entryOf: ReadonlyMap<Resource, SummaryEntry> },
): SummaryEntry[] {
  const included = new Set(named.filter(({ fullUrl }) => fullUrl !== patient.fullUrl));
  const isPatient = (one: Resource | undefined): boolean =>
    one !== undefined && entryOf.get(one)?.fullUrl === patient.fullUrl;
  for (const { resource } of included) {
    const hers = patientReferenceIn(resource, context);
    for (const reference of referencesIn(resource).filter((text) => text !== hers)) {
      const target = context.resolve(reference, resource);
      const entry =
        target && TAKEN_ALONG.test(target.resourceType) && !isPatient(target) && entryOf.get(target);
      if (entry) included.add(entry);
    }
  }
  const nameOf = (target: Resource): string =>
    renderPhrase(resourceName(target, context), ENGLISH_DISPLAY_MESSAGES);
  return [patient, ...included].map(({ fullUrl, resource }) => {
    const hers = patientReferenceIn(resource, context);
    const closed = mapReferences(withoutFalseClaim(resource), (reference, text) => {
      const target = context.resolve(text, resource);
      if (text === hers || isPatient(target)) return { ...reference, reference: patient.fullUrl };
      const entry = target && entryOf.get(target);
      if (entry && included.has(entry)) return { ...reference, reference: entry.fullUrl };
      const { reference: _, ...rest } = reference;
      // The name alone would assert an entry that was refuted or made in error.
      if (target && ['excluded', 'void'].includes(standingOf(target, context.nowMs))) {
        const label = renderPhrase(referenceText(reference, resource, context), ENGLISH_DISPLAY_MESSAGES);
        if (label !== '') return { ...rest, display: label };
      }
      const [unsure = []] = context.doubtsAbout(withOrigin(reference, originOf(resource))).unsureTargets;
      const names = (target ? [target] : unsure).map(nameOf).filter(Boolean);
      const display = target || names.length === 0 ? names[0] : `unclear: ${names.join(' or ')}`;
      return { display: display ?? NOT_IN_SUMMARY, ...rest };
    });
    return { fullUrl, resource: closed };
  });
}

/**
 * Turns a whole record into the entries of one document, with references that resolve within it. The
 * patient's resources refer to the document's Patient entry, whichever hospital's id they used before. Other
 * people's resources do not.
 *
 * @param init.known the patient's identity, if it is known from outside the record
 * @param init.unknown the placeholder Patient to use if nothing identifies the patient
 */
export function linkSummaryEntries(
  entries: readonly SummaryEntry[],
  init: { known: Resource | undefined; unknown: Resource; nowMs: number; freshUrl: () => string },
): { patient: SummaryEntry; entries: SummaryEntry[] } {
  const { known, unknown, nowMs, freshUrl } = init;
  const urls = new Map(entries.map(({ fullUrl, resource }) => [fullUrl, resource]));
  const context = createRecordContext([...urls.values()], { nowMs, urls, known });
  const resource = context.patient ?? unknown;
  const patient = entries.find((entry) => entry.resource === resource) ?? { fullUrl: freshUrl(), resource };
  const urlOfResource = new Map(entries.map(({ fullUrl, resource: one }) => [one, fullUrl]));
  const details = context.details ?? resource;
  // A disputed death stays with its source, so that the summary can name both.
  const withDeath = deathOf(details) && !context.deathDispute ? withDeathOf(resource, details) : resource;
  const whole = isStated(resource) ? details : withDeath;
  const completed = whole === resource ? patient : { ...patient, resource: whole };
  return {
    patient: completed,
    // Linking changes the data that distinguishes versions from id clashes, so older versions are removed
    // first.
    entries: entries
      .filter((entry) => entry === patient || !context.isSuperseded(entry.resource))
      .map((entry) => {
        const { fullUrl, resource: own } = entry;
        if (entry === patient) return completed;
        const hers = patientReferenceIn(own, context);
        const linked = mapReferences(own, (reference, text) => {
          const found = context.resolve(text, own);
          const url = text === hers ? patient.fullUrl : found && urlOfResource.get(found);
          return url === undefined ? reference : { ...reference, reference: url };
        });
        return { fullUrl, resource: timed(linked) };
      }),
  };
}
