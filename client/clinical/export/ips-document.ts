import { utf8 } from '#crypto';
import { authorshipExtension } from '../identity/authorship.ts';
import { restricts, type EntryDescription } from '../identity/entry-description.ts';
import { exportDigestOf, type ExportNote } from '../identity/entry-origin.ts';
import { originOf } from '../identity/origin.ts';
import { RecordsError } from '../records-error.ts';
import type { JsonObject, Resource } from '../resource.ts';
import { encodeResource } from '../fhir/encode-resource.ts';
import { entryExtension } from './describe-entry.ts';
import { composeSummary, type SummaryEntry, type SummaryInit } from './ips-composition.ts';
import { bundleSchema } from '../fhir/schemas/documents.ts';

/**
 * An International Patient Summary as one FHIR document.
 * @param describe by default, an entry is described only by its origin, because a stored summary outlives marks and names
 * @param written how a resource is written: `withExactDecimals` if its decimals were kept as texts
 * @throws RecordsError `profile-violated`
 */
export function encodeSummary(
  init: SummaryInit,
  describe?: (resource: Resource) => EntryDescription,
  written: (resource: object) => unknown = (resource) => resource,
): Uint8Array {
  const { composition, entries, author, texts } = composeSummary(init);
  // Validate the Composition before wrapping it.
  encodeResource(composition);
  const document = {
    resourceType: 'Bundle' as const,
    meta: { profile: ['http://hl7.org/fhir/uv/ips/StructureDefinition/Bundle-uv-ips'] },
    identifier: { system: 'urn:ietf:rfc:3986', value: init.documentId },
    type: 'document' as const,
    timestamp: new Date(init.timeMs).toISOString(),
    entry: [
      { fullUrl: init.compositionId, resource: composition },
      ...entries.map(({ fullUrl, resource }) => ({ fullUrl, resource })),
    ],
  };
  const checked = bundleSchema.safeParse(document);
  if (!checked.success) throw new RecordsError('profile-violated', { faults: checked.error.issues.length });
  // Entries generated for the summary are marked as copies of one of its records, so that they are also
  // skipped when the patient re-imports it.
  const anyRecord = entries.map(({ resource }) => originOf(resource).record).find(Boolean);
  // The narrative repeats the entries, so it is withheld if any of them is.
  const hasWithheld = init.entries.some(({ resource }) => restricts(describe?.(resource).restriction));
  // `R` would make an import withhold every entry, so the document states no level.
  if (hasWithheld) delete composition.confidentiality;
  const ofNarrative: EntryDescription = hasWithheld ? { restriction: 'other' } : {};
  const descriptions: EntryDescription[] = [
    ofNarrative,
    ...entries.map(({ resource }) => (describe ?? describeByOrigin)(resource)),
  ];
  const entry = document.entry.map((one, i) => {
    const resource = written(one.resource);
    const envelope = envelopeOf(one.resource, JSON.stringify(resource), anyRecord, descriptions[i] ?? {});
    return { ...envelope, ...one, resource };
  });
  const added = [
    ...(author ? [asPlaceholder(author)] : []),
    ...texts.flatMap(({ document: text, standIn }) => {
      const { fullUrl, resource } = standIn;
      const note = { ...originOf(resource), ...copyNote(anyRecord, JSON.stringify(resource)) };
      return [
        asPlaceholder(text, ofNarrative),
        { extension: entryExtension(note, ofNarrative), fullUrl, resource },
      ];
    }),
  ];
  return new TextEncoder().encode(JSON.stringify({ ...document, entry: [...entry, ...added] }));
}

/** An entry that an import skips. */
const asPlaceholder = (entry: SummaryEntry, description?: EntryDescription): JsonObject => ({
  extension: entryExtension({ role: 'placeholder' }, description),
  ...entry,
});

const copyNote = (record: string | undefined, json: string): ExportNote =>
  record ? { record, digest: exportDigestOf(utf8(json)) } : {};

const describeByOrigin = (resource: Resource): EntryDescription =>
  originOf(resource).restricted ? { restriction: 'other' } : {};

/**
 * The author and origin of a summary's entry. The original full URL is omitted, because references in the
 * document use the entry's new one.
 */
function envelopeOf(
  resource: object,
  json: string,
  anyRecord: string | undefined,
  description: EntryDescription,
): JsonObject {
  const { fullUrl: _, record = anyRecord, ...origin } = originOf(resource);
  const values = { ...origin, ...copyNote(record, json) };
  const extension = [
    ...(Object.keys({ ...values, ...description }).length === 0 ? [] : entryExtension(values, description)),
    ...authorshipExtension(resource),
  ];
  return extension.length === 0 ? {} : { extension };
}
