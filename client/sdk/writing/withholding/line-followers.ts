/** Finds the repeats and summaries that arrived after their line was withheld. */
import { equalBytes } from '#crypto';
import { readTreating, stateKeys } from '#consensus/ledger';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { ReadingClient } from '../../reading/reading-client.ts';
import { readLineMarks } from '../../records/marks/line-marks.ts';
import { hidesEntry } from '../../records/marks/marks.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { originalOf } from '../../records/store/refiled.ts';
import { LineFinder } from './line-finder.ts';
import { areVersions, idOf, type RelatedRecords } from './related-records.ts';

/** Returns those that have no mark yet, whether they are stored or among `unstored`. */
export async function findFollowers(
  client: ReadingClient,
  related: RelatedRecords,
  { patient, unstored = [] }: { readonly patient: Uint8Array; readonly unstored?: readonly OpenedRecord[] },
  options: CallOptions,
): Promise<OpenedRecord[]> {
  const { all } = related.marks;
  if (![...all.values()].includes('chosen')) return [];
  const taken = await readLineMarks(client, patient, options);
  const isRoot = (id: string): boolean => taken.has(id) && hidesEntry(all.get(id));
  if (![...taken].some(isRoot)) return [];
  const { get, header } = await client.read([stateKeys.treating(patient)], options);
  const colleagues = readTreating(get, patient, header?.time ?? 0);
  // A treating colleague must see his own prescription, and losing it would tell him what is withheld.
  const isByColleague = ({ hit }: OpenedRecord): boolean =>
    colleagues.some(({ delegate }) => equalBytes(delegate, originalOf(hit).writer));
  const follows = (one: OpenedRecord): boolean =>
    all.has(idOf(one)) ? hidesEntry(all.get(idOf(one))) : !isByColleague(one);
  const lines = new LineFinder(related, unstored);
  const roots = await related.withVersions(await related.open(isRoot));
  const isLifted = (one: OpenedRecord): boolean => all.get(idOf(one)) === 'lifted';
  const onLine = await lines.repeats(roots.filter(follows), isLifted);
  // A repeat that a person has allowed stays shared in its later versions.
  const allowed = await related.withVersions(onLine.filter(isLifted));
  const isAllowed = (one: OpenedRecord): boolean =>
    !all.has(idOf(one)) && allowed.some((other) => areVersions(one, other));
  const repeats = onLine.filter((one) => follows(one) && !isAllowed(one));
  const entries = (await related.withVersions([...roots, ...repeats])).filter(follows);
  const summaries = (await lines.summaries(entries)).filter(follows);
  return [...entries, ...summaries].filter((one) => !all.has(idOf(one)));
}
