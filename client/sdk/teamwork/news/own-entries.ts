/** Finds other people's versions of what the patient wrote. */
import { DAY_MS } from '#base';
import { equalBytes, toHex } from '#crypto';
import { readMerged } from '#consensus/ledger';
import { authorshipOf, PERIOD_ALL } from '#client/clinical';
import { followState } from '../../network/ledger/follow-state.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { ChartContext } from '../../reading/entries/context.ts';
import { readChains } from '../../reading/entries/entry-copies.ts';
import type { RecordQuery } from '../../reading/entries/source.ts';
import type { Hit } from '../../records/search/search.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { distinct } from '../../records/store/placement.ts';
import {
  importedIdKeywordOf,
  TAGGED_KEYWORD,
  VERSION_KEYWORD,
} from '../../records/store/version-keywords.ts';
import {
  findSuccessors,
  isReplaced,
  oldestFirst,
  parseRecordResource,
} from '../../records/store/versions.ts';
import type { TeamworkClient } from '../teamwork-client.ts';

/** What the patient's forms write, apart from medicines, allergies and notes, of which every version is news. */
const TYPE_KEYWORDS = [
  'Consent',
  'Observation',
  'Condition',
  'Procedure',
  'Immunization',
  'Device',
  'FamilyMemberHistory',
  'RelatedPerson',
].map((type) => `type:${type}`);
/** She may have imported thousands of readings. Only her newest entries are compared with other people's imports. */
const ENTRIES_COMPARED_MAX = 256;

interface Search extends Pick<ChartContext<TeamworkClient>, 'client' | 'records'> {
  readonly patient: Uint8Array;
  readonly sinceMs: number;
}

interface Lookup extends Search {
  readonly find: (query: RecordQuery) => Promise<readonly Hit[]>;
  readonly open: (hits: readonly Hit[]) => Promise<readonly OpenedRecord[]>;
}

/** `hasFailed`: a record that might show a change is unavailable. */
export async function findChangesToOwnEntries(
  search: Search,
  options: CallOptions,
): Promise<{ hits: Hit[]; hasFailed: boolean }> {
  const { records: chart, patient, sinceMs } = search;
  let hasFailed = false;
  const lookup: Lookup = {
    ...search,
    find: async (query) =>
      (await chart.find({ anyOf: TYPE_KEYWORDS, isByPeople: true, ...query }, options)).hits,
    async open(hits) {
      const { records, unavailable } = await chart.openAvailable(hits, options);
      hasFailed ||= unavailable.length > 0;
      return records;
    },
  };
  const byOthers = (hits: readonly Hit[]): Hit[] => hits.filter(({ writer }) => !equalBytes(writer, patient));
  // Each keyword costs a hash for every record, so the types are tried only where somebody has changed an entry.
  const fresh = byOthers((await chart.find({ isByPeople: true, sinceMs }, options)).hits);
  const { changed = [], added = [] } = Object.groupBy(fresh, ({ previous }) =>
    previous ? 'changed' : 'added',
  );
  const categories = distinct(changed.map(({ compartment }) => compartment.category));
  const typed = changed.length > 0 ? await lookup.find({ categories, sinceMs }) : [];
  const versions = byOthers(typed).filter(({ previous }) => previous);
  const hits = [
    ...(versions.length > 0 ? await findCorrections(lookup, versions, options) : []),
    ...(added.length > 0 ? await findSupersedingImports(lookup, added) : []),
  ];
  return { hits, hasFailed };
}

/** The ledger shows who began a chain, so no other result is opened, unless a merge may have copied her entries. */
async function findCorrections(
  { client, patient, find, open }: Lookup,
  versions: readonly Hit[],
  options: CallOptions,
): Promise<Hit[]> {
  const ids = versions.map(({ recordId }) => recordId);
  const [chains, hasCopies] = await Promise.all([
    readChains(client, ids, options),
    followState(client, (get) => readMerged(get, patient).length > 0, options),
  ]);
  const firsts = new Set(chains.flatMap(({ id, previous }) => (previous ? [] : toHex(id))));
  const copies = hasCopies ? (await find({})).filter(({ recordId }) => firsts.has(toHex(recordId))) : [];
  const hers = new Set((await open(copies)).filter(isHerStatement).map(({ hit }) => toHex(hit.recordId)));
  // The chains are oldest first, so a predecessor is decided before its successor.
  for (const { id, writer, previous } of chains)
    if (equalBytes(writer, patient) || (previous && hers.has(toHex(previous)))) hers.add(toHex(id));
  return versions.filter(({ recordId }) => hers.has(toHex(recordId)));
}

/** An import names its predecessor only by the resource's id, so her entries of its category and month are opened. */
async function findSupersedingImports(
  { patient, sinceMs, find, open }: Lookup,
  added: readonly Hit[],
): Promise<Hit[]> {
  const ids = new Set(added.map(({ recordId }) => toHex(recordId)));
  const findAdded = async (anyOf: readonly string[]): Promise<Hit[]> =>
    (await find({ anyOf, sinceMs })).filter(({ recordId }) => ids.has(toHex(recordId)));
  const imports = await findAdded([TAGGED_KEYWORD, VERSION_KEYWORD]);
  if (imports.length === 0) return [];
  const placeOf = ({ compartment }: Hit): string => `${compartment.category} ${compartment.period}`;
  const places = new Set(imports.map(placeOf));
  const months = distinct(imports.map(({ compartment }) => compartment.period));
  // An entry is not written before its month, so a new result does not make her fetch the whole log.
  const startMs = Math.min(...months.map((month) => (month === PERIOD_ALL ? 0 : Date.parse(month))));
  const near = await find({
    categories: distinct(imports.map(({ compartment }) => compartment.category)),
    months,
    sinceMs: Math.max(0, startMs - DAY_MS),
  });
  const own = near.filter(
    (hit) => equalBytes(hit.writer, patient) && !isReplaced(hit) && places.has(placeOf(hit)),
  );
  const hers = (await open(own.toSorted(oldestFirst).slice(-ENTRIES_COMPARED_MAX))).filter(isHerStatement);
  const anyOf = distinct(
    hers
      .flatMap((record) => parseRecordResource(record) ?? [])
      .flatMap((one) => importedIdKeywordOf(one) ?? []),
  );
  if (anyOf.length === 0) return [];
  const namesakes = await open(await findAdded(anyOf));
  return [...findSuccessors([...hers, ...namesakes])].flatMap(([older, newer]) =>
    hers.includes(older) && namesakes.includes(newer) ? newer.hit : [],
  );
}

/** Whether she wrote a record, here or in a duplicate. A file that she imported is somebody else's work. */
function isHerStatement(record: OpenedRecord): boolean {
  const { kind, isImported, claimed } = authorshipOf(parseRecordResource(record)) ?? {};
  return kind === 'patient' && (!isImported || claimed === 'patient');
}
