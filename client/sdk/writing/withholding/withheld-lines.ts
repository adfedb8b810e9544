/** Finds the entries on a chart's withheld lines, for every route by which a line must continue. */
import { equalBytes, toHex } from '#crypto';
import { withholdingOf } from '#client/clinical';
import { readTreating, stateKeys } from '#consensus/ledger';
import { unlogged, type CallOptions } from '../../network/transport/call-options.ts';
import type { ChartRecords } from '../../reading/entries/chart-records.ts';
import type { ReadingClient } from '../../reading/reading-client.ts';
import { readLineRoots, setLineMarks } from '../../records/marks/line-marks.ts';
import { hidesEntry } from '../../records/marks/marks.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { originalOf } from '../../records/store/refiled.ts';
import { currentRecords } from '../../records/store/versions.ts';
import { isText } from './line-change.ts';
import { LineFinder } from './line-finder.ts';
import { areVersions, idOf, RelatedRecords, resourceOf } from './related-records.ts';

interface Target {
  readonly client: ReadingClient;
  readonly records: ChartRecords;
  readonly patient: Uint8Array;
}

/** The hex ids of the records by which another chart can continue the lines. */
export interface LineMembers {
  readonly withheld: ReadonlySet<string>;
  /** The repeats that a person has let back in. */
  readonly allowed: ReadonlySet<string>;
}

/** Returns the repeats and summaries that have no mark yet, whether they are stored or among `unstored`. */
export async function findFollowers(
  client: ReadingClient,
  related: RelatedRecords,
  { patient, unstored = [] }: { readonly patient: Uint8Array; readonly unstored?: readonly OpenedRecord[] },
  options: CallOptions,
): Promise<OpenedRecord[]> {
  const { all } = related.marks;
  const roots = await readLineRoots(client, patient, related.marks, options);
  if (roots.size === 0) return [];
  const { get, header } = await client.read([stateKeys.treating(patient)], options);
  const colleagues = readTreating(get, patient, header?.time ?? 0);
  // A treating colleague must see his own prescription, and losing it would tell him what is withheld.
  const isByColleague = ({ hit }: OpenedRecord): boolean =>
    colleagues.some(({ delegate }) => equalBytes(delegate, originalOf(hit).writer));
  const follows = (one: OpenedRecord): boolean =>
    all.has(idOf(one)) ? hidesEntry(all.get(idOf(one))) : !isByColleague(one);
  const lines = new LineFinder(related, unstored);
  const { entries } = await findOnLines(related, lines, roots, follows);
  const summaries = (await lines.summaries(entries)).filter(follows);
  return [...entries, ...summaries].filter((one) => !all.has(idOf(one)));
}

/** For a merge, an export or an undo. An entry that is withheld for its own sake starts no line. */
export async function findLineMembers(
  { client, records, patient }: Target,
  options: CallOptions,
): Promise<LineMembers> {
  const marks = await client.records.marks({ patient, withEvidence: false }, options);
  const roots = await readLineRoots(client, patient, marks, options);
  if (roots.size === 0) return { withheld: roots, allowed: new Set() };
  const related = new RelatedRecords(records, marks, unlogged(options));
  const isHidden = (one: OpenedRecord): boolean => hidesEntry(marks.all.get(idOf(one)));
  const { chosen, entries, allowed } = await findOnLines(related, new LineFinder(related), roots, isHidden);
  return {
    withheld: new Set([...roots, ...[...chosen, ...entries.filter(isOnlyOnLine)].map(idOf)]),
    allowed: new Set(allowed.map(idOf)),
  };
}

/** Before these records are erased, hands their lines on to the withheld repeats that stay. */
export async function passOnLines(
  { client, records, patient }: Target,
  erased: readonly Uint8Array[],
  options: CallOptions,
): Promise<void> {
  const marks = await client.records.marks({ patient, withEvidence: false }, options);
  const going = new Set(erased.map((id) => toHex(id)));
  if (![...going].some((id) => hidesEntry(marks.all.get(id)))) return;
  const roots = await readLineRoots(client, patient, marks, options);
  const ending = new Set([...going].filter((id) => roots.has(id)));
  if (ending.size === 0) return;
  const related = new RelatedRecords(records, marks, unlogged(options));
  const isHidden = (one: OpenedRecord): boolean => hidesEntry(marks.all.get(idOf(one)));
  const { entries } = await findOnLines(related, new LineFinder(related), ending, isHidden);
  const staying = entries.filter((one) => !going.has(idOf(one)));
  // An entry that its source restricts would return with the line, so it is the last choice.
  const heirs = staying.some(isOnlyOnLine) ? staying.filter(isOnlyOnLine) : staying;
  const ids = heirs.flatMap((one) => (roots.has(idOf(one)) ? [] : [one.hit.recordId]));
  await setLineMarks(client, { patient, records: ids, isTaken: true }, options);
}

const isOnlyOnLine = (one: OpenedRecord): boolean =>
  !isText(one) && withholdingOf(resourceOf(one)) !== 'restricted';

/** The versions that were current when their line was withheld. A name that had been corrected by then starts no line. */
function namingVersions(versions: readonly OpenedRecord[], roots: ReadonlySet<string>): OpenedRecord[] {
  const asThen = (one: OpenedRecord): OpenedRecord =>
    one.hit.amendedBy && !roots.has(toHex(one.hit.amendedBy))
      ? { ...one, hit: { ...one.hit, amendedBy: null } }
      : one;
  return currentRecords(versions.filter((one) => roots.has(idOf(one))).map(asThen));
}

/** @returns the versions of the roots, those and their repeats, and the repeats that a person has allowed */
async function findOnLines(
  related: RelatedRecords,
  lines: LineFinder,
  roots: ReadonlySet<string>,
  follows: (record: OpenedRecord) => boolean,
): Promise<Record<'chosen' | 'entries' | 'allowed', OpenedRecord[]>> {
  const { all } = related.marks;
  const chosen = (await related.withVersions(await related.open((id) => roots.has(id)))).filter(follows);
  const isLifted = (one: OpenedRecord): boolean => all.get(idOf(one)) === 'lifted';
  const onLine = await lines.repeats(chosen, isLifted, namingVersions(chosen, roots));
  // A repeat that a person has allowed stays shared in its later versions.
  const allowed = await related.withVersions(onLine.filter(isLifted));
  const isAllowed = (one: OpenedRecord): boolean =>
    !all.has(idOf(one)) && allowed.some((other) => areVersions(one, other));
  const repeats = onLine.filter((one) => follows(one) && !isAllowed(one));
  return {
    chosen,
    entries: (await related.withVersions([...chosen, ...repeats])).filter(follows),
    allowed: allowed.filter((one) => !hidesEntry(all.get(idOf(one)))),
  };
}
