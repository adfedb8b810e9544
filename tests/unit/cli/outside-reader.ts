/** Another vendor's software: it validates with Medplum, and reads only FHIR's standard elements. */
import { indexStructureDefinitionBundle, validateResource } from '@medplum/core';
import { readJson } from '@medplum/definitions';

for (const name of ['types', 'resources'])
  indexStructureDefinitionBundle(readJson(`fhir/r4/profiles-${name}.json`));

export const SECTION_CODES = {
  allergies: '48765-2',
  drugs: '10160-0',
  conditions: '11450-4',
  directives: '42348-3',
};

/** The entries of a file, and of each Bundle in it. A line of NDJSON has no full URL. */
export const entriesIn = (resources) =>
  resources.flatMap((resource) =>
    resource.resourceType === 'Bundle' ? (resource.entry ?? []) : [{ resource }],
  );

export function validationErrors(resources): string[] {
  return [...new Set([...entriesIn(resources).map(({ resource }) => resource), ...resources])].flatMap(
    (one) => {
      try {
        validateResource(one);
        return [];
      } catch (error) {
        return `${one.resourceType}: ${error.message}`;
      }
    },
  );
}

/** The texts of a resource, with its attachments decoded, and without extensions and `meta`. */
const textOf = (value): string =>
  JSON.stringify(value, (name, one) => {
    if (name === 'extension' || name === 'meta') return undefined;
    return name === 'data' ? Buffer.from(one, 'base64').toString() : one;
  });

/** A summary's section as a viewer shows it: its entries, and its narrative only if it has none. */
export function summarySection({ entry }, code: string): string {
  const section = entry[0].resource.section.find((one) => one.code.coding?.[0].code === code);
  const entries = section?.entry?.map(({ reference }) => resolve(entry, reference).resource);
  return textOf(entries ?? { emptyReason: section?.emptyReason, text: section?.text });
}

export const resolve = (entries, reference: string) =>
  entries.find(
    ({ fullUrl, resource: { resourceType, id } }) =>
      fullUrl === reference || [`${resourceType}/${id}`, `urn:uuid:${id}`].includes(reference),
  );

/** All that a file says about a patient and the Patients whom a Person links to her. */
export function textAbout(resources, patient: string): string {
  const entries = entriesIn(resources);
  const identify = (reference) => resolve(entries, reference) ?? reference;
  const linked = entries
    .filter(({ resource }) => resource.resourceType === 'Person')
    .map(({ resource }) => resource.link.map(({ target }) => identify(target.reference)));
  const hers = linked.find((all) => all.includes(identify(patient))) ?? [identify(patient)];
  const about = entries
    .map(({ resource }) => resource)
    .filter((one) => hers.includes(identify((one.subject ?? one.patient)?.reference)));
  const files = about
    .flatMap(({ content = [] }) => content)
    .flatMap(({ attachment }) => resolve(entries, attachment.url)?.resource ?? []);
  return textOf([about, files]);
}
