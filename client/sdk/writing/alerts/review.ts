/** Finds the results that wait for a clinician's review. It opens records only to compare imported versions. Loaded on demand. */
import { DAY_MS } from '#base';
import { equalBytes, toHex } from '#crypto';
import {
  readCount,
  readItem,
  readJob,
  readPerson,
  readRecord,
  readTeam,
  stateKeys,
  type Get,
  type RecordEntry,
} from '#consensus/ledger';
import { CATEGORIES, monthAt, NEW_RESULT_KEYWORD, REVIEW_KEYWORD } from '#client/clinical';
import { successorOf } from '../../records/store/versions.ts';
import { VERSION_KEYWORD } from '../../records/store/version-keywords.ts';
import type { Connection } from '../../network/connection.ts';
import { CertifiedBlocks } from '../../network/ledger/certified-blocks.ts';
import { followState } from '../../network/ledger/follow-state.ts';
import { isRefiled } from '../../records/store/refiled.ts';
import type { Hit } from '../../records/search/search.ts';
import { readRoles } from '../../records/search/upheld.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { AlertLister, AlertSource } from './alert-list.ts';
import { readWorkStart } from './work-start.ts';

const SIGNS = 'vital-signs';
/** Each later version of a result costs a request. If none of this many closes it, it stays listed. */
const VERSIONS_MAX = 16;

/** These two searches leave out the many flagged days of a wearable, which would be fetched only to be dropped. */
const WITHOUT_STREAMS = [
  { categories: CATEGORIES.filter((category) => category !== SIGNS) },
  { categories: [SIGNS], isByPeople: true },
];

export interface ReviewQuery {
  /** Lists only records written since this time. Default: all, however old. */
  readonly sinceMs?: number;
  /** Leaves out what earlier releases wrote before this time. Default: a week before the vote for rules version 6, or a week ago. @internal */
  readonly startMs?: number;
}

export async function findResultsToReview(
  connection: Connection,
  lister: AlertLister,
  query: AlertSource & ReviewQuery,
  options: CallOptions,
): Promise<{ hits: Hit[]; complete: boolean }> {
  const { sinceMs = 0 } = query;
  const startMs =
    query.startMs ??
    (await readWorkStart(
      new CertifiedBlocks(connection),
      connection,
      await connection.state.read([stateKeys.rules()], options),
      options,
    ));
  const flags = { anyOf: ['flag:abnormal', REVIEW_KEYWORD], sinceMs: Math.max(sinceMs, startMs) };
  const [marked, ...flagged] = await Promise.all([
    lister.search(query, { anyOf: [NEW_RESULT_KEYWORD], sinceMs }, options),
    ...('grant' in query ? [{}] : WITHOUT_STREAMS).map((part) =>
      lister.search(query, { ...flags, ...part }, options),
    ),
  ]);
  const recent = flagged.flatMap(({ hits }) => hits.filter(wasRecent));
  const all = [...marked.hits, ...(await withoutDeviceReadings(connection, recent, options))];
  const results = new Map(all.filter(({ refiled }) => !refiled).map((hit) => [toHex(hit.recordId), hit]));
  const seen = await lister.acknowledgements(
    [...results.values()].map(({ recordId }) => recordId),
    options,
  );
  const open = [...results.values()].filter((_, i) => seen[i] === null);
  const imports = { anyOf: [VERSION_KEYWORD], sinceMs, isByPeople: true };
  const versions = open.length === 0 ? [] : (await lister.search(query, imports, options)).hits;
  const unseen = await lister.superseded.markUnopened(query, { hits: open, versions }, options);
  const abnormal = new Set(flagged.flatMap(({ hits }) => hits.map(({ recordId }) => toHex(recordId))));
  // A result gives way to its writer's next one, and to a clinician's correction. An abnormal version that is too
  // old to be listed, such as one that only adds a label, corrects nothing.
  const isSuperseded = (get: Get, hit: Hit): boolean =>
    laterVersions(get, hit).some(({ id, writer }) =>
      results.has(toHex(id))
        ? equalBytes(writer, hit.writer) || isClinician(get, writer)
        : !abnormal.has(toHex(id)) && isClinician(get, writer),
    );
  return {
    hits: await followState(
      connection.state,
      (get) => unseen.filter((hit) => !isSuperseded(get, hit)),
      options,
    ),
    complete: [marked, ...flagged].every(({ complete }) => complete),
  };
}

function laterVersions(get: Get, hit: Hit): RecordEntry[] {
  const versions: RecordEntry[] = [];
  for (let id = successorOf(hit); id && versions.length < VERSIONS_MAX;) {
    const version = readRecord(get, id);
    if (version) versions.push(version);
    id = version?.amendedBy ?? undefined;
  }
  return versions.filter((version) => !isRefiled(version));
}

/**
 * A program has a staff account, and only its job in a team tells it from a nurse. The ledger drops a former member's
 * job, so an account that has left all its teams may have been a program.
 */
function isClinician(get: Get, id: Uint8Array): boolean {
  const role = readPerson(get, id)?.role;
  if (role !== 'staff') return role === 'doctor';
  const teams = Array.from({ length: readCount(get, 'teams-of', id) }, (_, i) =>
    readItem(get, 'teams-of', id, i),
  ).filter((team) => team !== undefined);
  const jobs = new Set(teams.map((team) => readJob(get, team, id)));
  const members = teams.flatMap((team) => readTeam(get, team)?.members ?? []);
  return (
    !jobs.has('program') && (jobs.has('clinician') || members.some(({ person }) => equalBytes(person, id)))
  );
}

/** A result that was already old when it was written is history, unless its writer marked it. */
const wasRecent = ({ compartment, timeMs }: Hit): boolean =>
  compartment.period >= monthAt(timeMs - 31 * DAY_MS);

/** A laboratory is enrolled as a device too, so only vital signs are left out. */
async function withoutDeviceReadings(
  connection: Connection,
  hits: readonly Hit[],
  options: CallOptions,
): Promise<Hit[]> {
  const isSign = ({ compartment }: Hit): boolean => compartment.category === SIGNS;
  const roles = await readRoles(
    connection,
    hits.filter(isSign).map(({ writer }) => writer),
    options,
  );
  return hits.filter((hit) => !isSign(hit) || roles.get(toHex(hit.writer)) !== 'device');
}
