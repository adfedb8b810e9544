/** Finds the restrictions that earlier releases left unread in HL7 messages and CDA documents. */
import { toHex } from '#crypto';
import { isHl7Original, isRestrictedCda, loadHl7, xmlOriginalsOf } from '#client/clinical';
import { oldestFirst } from '../../records/store/versions.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { throwUnreachable } from '../../network/transport/on-demand.ts';
import { contextOf, ofType, resourceOf, type RelatedRecords } from './related-records.ts';

/** What a message can write, apart from the results of its reports. */
const CONVERTED_TYPES = [
  'DiagnosticReport',
  'DocumentReference',
  'AllergyIntolerance',
  'Encounter',
  'Patient',
];

/** Returns the entries that the originals among these records restrict, wherever in the chart they are. */
export const findRestrictedAtSource = async (
  related: RelatedRecords,
  records: readonly OpenedRecord[],
): Promise<OpenedRecord[]> => [
  ...(await restrictedLetters(related, records)),
  ...(await restrictedByMessages(related, records)),
];

async function restrictedLetters(
  related: RelatedRecords,
  records: readonly OpenedRecord[],
): Promise<OpenedRecord[]> {
  const [letters, binaries] = [ofType('DocumentReference', records), ofType('Binary', records)];
  const near = contextOf(binaries);
  const apart = letters.filter((one) =>
    xmlOriginalsOf(resourceOf(one)).some((url) => near.resolve(url, resourceOf(one)) === undefined),
  );
  const files = new Set((await related.finder.files(apart)).map(({ id }) => toHex(id)));
  const far = contextOf(files.size === 0 ? [] : await related.open((id) => files.has(id)));
  return letters.filter((one) => [near, far].some((context) => isRestrictedCda(resourceOf(one), context)));
}

async function restrictedByMessages(
  related: RelatedRecords,
  records: readonly OpenedRecord[],
): Promise<OpenedRecord[]> {
  const originals = records.map(resourceOf).filter(isHl7Original);
  if (originals.length === 0) return [];
  const { ChartDraft, findRestricted, mayRestrict } = await loadHl7().catch(throwUnreachable);
  const marked = originals.filter(mayRestrict);
  if (marked.length === 0) return [];
  const restrictedAmong = (some: readonly OpenedRecord[]): OpenedRecord[] => {
    const versions = some.toSorted((a, b) => oldestFirst(a.hit, b.hit));
    const chart = new ChartDraft('', new Map(versions.map((one) => [keyOf(one), resourceOf(one)])));
    const keys = new Set(marked.flatMap((original) => findRestricted(original, chart)));
    return versions.filter((one) => keys.has(keyOf(one)));
  };
  const anyOf = CONVERTED_TYPES.map((type) => `type:${type}`);
  const entries = await related.finder.open(await related.finder.find({ anyOf, isByPeople: true }));
  // A restricted result restricts its report, so only those reports' results need opening.
  return restrictedAmong([...entries, ...(await related.parts(restrictedAmong(entries)))]);
}

const keyOf = (record: OpenedRecord): string =>
  `${resourceOf(record).resourceType}/${String(resourceOf(record)['id'])}`;
