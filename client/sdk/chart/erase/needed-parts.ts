/**
 * Finds the records that must outlive the undo of their import, because a later entry refers to them. As in the erasure
 * of one entry, what stays keeps the name of its drug and the contents of its file.
 */
import { isEnteredInError, referencesIn, userTypesOf } from '#client/clinical';
import { ClientError } from '#node/api';
import { toHex } from '#crypto';
import { uniqueBy } from '../../network/collections.ts';
import { unlogged, type CallOptions } from '../../network/transport/call-options.ts';
import type { CopyFinder } from '../../reading/entries/copy-finder.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { typeKeywords } from '../../records/store/version-keywords.ts';
import { isReplaced } from '../../records/store/versions.ts';
import { contextOf, idOf, RelatedRecords, resourceOf } from '../../writing/withholding/related-records.ts';
import type { ErasureContext } from './plan.ts';

/** The types that only name something for other entries. */
const NAMING_TYPES = [
  'Medication',
  'Substance',
  'Device',
  'Specimen',
  'Practitioner',
  'PractitionerRole',
  'Organization',
  'Location',
];
const USER_TYPES = [...userTypesOf('Medication'), ...userTypesOf('Binary'), 'DeviceUseStatement'];

export interface GoingRecords {
  /** The hex ids of the records that are to be erased. */
  readonly going: ReadonlySet<string>;
  /** The hex ids of their later versions, which stay. */
  readonly changed: ReadonlySet<string>;
  /** The block of the first of them. */
  readonly sinceHeight: number;
}

/**
 * @returns the hex ids of those among `going` that must stay
 * @throws ClientError if the node cannot fetch a record that may need one
 */
export async function findNeededParts(
  { client, records, patient }: ErasureContext,
  { going, changed, sinceHeight }: GoingRecords,
  given: CallOptions,
): Promise<Set<string>> {
  const options = unlogged(given);
  const related = new RelatedRecords(records, await client.records.marks({ patient }, options), options);
  const { finder } = related;
  const stands = (one: OpenedRecord): boolean => !isReplaced(one.hit) && !isEnteredInError(resourceOf(one));
  const later = (await finder.find({ anyOf: typeKeywords(USER_TYPES), isByPeople: true })).filter(
    (hit) => hit.height >= sinceHeight && !going.has(idOf({ hit })),
  );
  const versions = changed.size === 0 ? [] : (await related.open((id) => changed.has(id))).filter(stands);
  const results = await related.parts(versions);
  const users = uniqueBy([...versions, ...results, ...(await finder.open(later)).filter(stands)], idOf);
  const needed = [
    ...[...results, ...(await findNames(finder, users, going))].map(idOf),
    ...(await finder.files(users)).map(({ id }) => toHex(id)),
  ];
  const unavailable = finder.gaps.flatMap((gap) => (gap.reason === 'unavailable' ? gap.records : []));
  if (unavailable.length > 0) {
    // Opening the records again throws the node's own error.
    await records.open(unavailable, options);
    throw new ClientError('contended', { what: 'erasure' });
  }
  return new Set(needed.filter((id) => going.has(id)));
}

/** The drugs, devices and people that these records name, with those that they name in turn. */
async function findNames(
  finder: CopyFinder,
  users: readonly OpenedRecord[],
  going: ReadonlySet<string>,
): Promise<OpenedRecord[]> {
  if (users.length === 0) return [];
  const hits = await finder.find({ anyOf: typeKeywords(NAMING_TYPES), isByPeople: true });
  if (!hits.some((hit) => going.has(idOf({ hit })))) return [];
  const names = await finder.open(hits);
  const context = contextOf(names);
  const byResource = new Map(names.map((one) => [resourceOf(one), one]));
  const byId = new Map(names.map((one) => [idOf(one), one]));
  const found = new Set(users);
  for (const user of found)
    for (const reference of referencesIn(resourceOf(user))) {
      // The FHIR server identifies a resource by its record id.
      const named = byId.get(reference.slice(reference.lastIndexOf('/') + 1));
      const candidates = context.candidatesFor(reference, resourceOf(user));
      for (const one of named ? [named] : candidates.flatMap((target) => byResource.get(target) ?? []))
        found.add(one);
    }
  return [...found].slice(users.length);
}
