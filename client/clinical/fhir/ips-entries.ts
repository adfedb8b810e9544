import { createRecordContext, resourceSubject } from '../display/record-context.ts';
import { at, isObject, textOf, type JsonObject, type Resource } from '../resource.ts';
import type { SummaryEntry } from './ips-composition.ts';

/** For an element that a profile demands and a record does not have. */
export const DATA_ABSENT_UNKNOWN = {
  extension: [{ url: 'http://hl7.org/fhir/StructureDefinition/data-absent-reason', valueCode: 'unknown' }],
};

/** Times that the profiles of the guide demand, in whichever form a resource has them. */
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

/** The same value with other references; those that `urlOf` does not know stay. */
function linked(value: unknown, urlOf: (reference: string) => string | undefined): unknown {
  if (Array.isArray(value)) return value.map((one) => linked(one, urlOf));
  if (!isObject(value)) return value;
  const reference = textOf(value['reference']);
  const url = reference === undefined ? undefined : urlOf(reference);
  const members = Object.entries(value).map(([name, inner]) => [name, linked(inner, urlOf)] as const);
  return { ...Object.fromEntries(members), ...(url === undefined ? {} : { reference: url }) };
}

/**
 * A whole record as entries of one document: its patient, and resources whose references lead to each other there. What is
 * hers names her by the entry of the document, whichever hospital's number for her it had; what is somebody else's does not.
 * @param init.known Patient that says who she is, where that is known beside the record
 * @param init.unknown in the place of a Patient, where nothing says who she is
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
  return {
    patient,
    entries: entries.map((entry) => {
      const { fullUrl, resource: own } = entry;
      if (entry === patient) return entry;
      const subject = resourceSubject(own);
      const isHers = isObject(subject) && !context.isSomebodyElse(subject, own);
      const hers = isHers ? textOf(at(subject, 'reference')) : undefined;
      const urlOf = (reference: string): string | undefined => {
        if (reference.startsWith('#')) return undefined;
        if (reference === hers) return patient.fullUrl;
        const found = context.resolve(reference);
        return found && urlOfResource.get(found);
      };
      return { fullUrl, resource: timed(linked(own, urlOf) as Resource & JsonObject) };
    }),
  };
}
