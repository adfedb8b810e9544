/**
 * Brings a duplicate's teams, bars and patient numbers to the surviving record. The doctor refers each team, so a false
 * merge gives nobody more than she could have given anyway.
 */
import { equalBytes, toHex } from '#crypto';
import { readCare, runningPeriods, type CarePeriod, type Get, type Moment } from '#consensus/ledger';
import { objectsOf, PERSON_SYSTEM, type JsonObject } from '#client/clinical';
import { ClientError, isLedgerRefusal } from '#node/api';
import { correctionChains } from '../../records/store/versions.ts';
import type { TeamworkClient } from '../teamwork-client.ts';
import { followState } from '../../network/ledger/follow-state.ts';
import { DESK_SYSTEM, deskSystemOf, isOwner } from '../../records/patient/owner-resource.ts';
import { skippingUnreadable, type OpenedRecord } from '../../records/store/open-record.ts';
import { resourceRecord, tryParseResource } from '../../records/store/resource-record.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { Merge } from '../../records/duplicates/receipts.ts';

const includes = (ids: readonly Uint8Array[], id: Uint8Array): boolean =>
  ids.some((one) => equalBytes(one, id));
const endOf = ({ untilMs }: CarePeriod): number => untilMs ?? Infinity;

interface CareLeft {
  /** The duplicate's periods that the record in use does not cover, each with the team's period there. */
  readonly periods: readonly { readonly period: CarePeriod; readonly present: CarePeriod | undefined }[];
  readonly bars: readonly Uint8Array[];
  /** Those of the `bars` whose teams care for the record in use. */
  readonly conflicts: readonly Uint8Array[];
}

export function readCareLeft(get: Get, { timeMs }: Moment, { duplicate, current }: Merge): CareLeft {
  const [from, to] = [readCare(get, duplicate), readCare(get, current)];
  const periodOf = (team: Uint8Array): CarePeriod | undefined =>
    runningPeriods(to, timeMs).find((one) => equalBytes(one.team, team));
  const bars = from.barred.filter((team) => !includes(to.barred, team));
  const periods = runningPeriods(from, timeMs).flatMap((period) => {
    const present = periodOf(period.team);
    const isCovered =
      present && endOf(present) >= endOf(period) && (present.scope === 'full' || period.scope === 'summary');
    return isCovered ? [] : { period, present };
  });
  return { periods, bars, conflicts: bars.filter(periodOf) };
}

/** Returns false if a team has to wait for a caller who may refer. */
export async function carryTeams(
  client: TeamworkClient,
  merge: Merge,
  options: CallOptions,
): Promise<boolean> {
  const patient = merge.current;
  const [{ periods, bars, conflicts }, { acts }] = await Promise.all([
    followState(client, (get, block) => readCareLeft(get, block, merge), options),
    client.care.standing(patient, options),
  ]);
  if (!acts.has('refer')) return periods.length + bars.length === 0;
  // From rules version 6 on, the closure has carried the bars.
  for (const team of acts.has('end-access') ? bars : [])
    if (!includes(conflicts, team)) await client.carePeriods.bar(patient, team, options).catch(leaveOut);
  if (periods.length === 0) return true;
  const { barred } = await client.carePeriods.of(patient, options);
  const discharged = await findDischarged(client, merge, options);
  for (const { period, present } of periods) {
    const { team, scope, referrers } = period;
    // The referral of a home team's doctor would lift a bar.
    if (includes(discharged, team) || [team, ...referrers].some((one) => includes(barred, one))) continue;
    // A referral can neither narrow a team's care nor make it the home team.
    if (present?.scope === 'full' && (scope === 'summary' || period.untilMs === null)) continue;
    const latestMs = await client.carePeriods.latestEnd(patient, team, options);
    const untilMs = Math.min(endOf(period), latestMs);
    if (present?.scope !== scope || endOf(present) < untilMs)
      await client.carePeriods.open({ patient, team, scope, untilMs }, options).catch(leaveOut);
  }
  return true;
}

/** One team that cannot take patients must not stop the merge. It is reported in `MergeResult.left`. */
function leaveOut(error: unknown): void {
  const isLasting = isLedgerRefusal(
    error,
    'team-too-small',
    'too-many-teams',
    'institution-not-member',
    'scope-too-wide',
    'expiry-wrong',
    'home-team-needed',
  );
  if (!isLasting && !(error instanceof ClientError && error.code === 'not-found')) throw error;
}

const AUDIT_PAGE_LINES = 64;

/** The teams whose care for the record in use has ended since the closure. Resuming must not admit them again. */
async function findDischarged(
  { audit }: TeamworkClient,
  { duplicate, current }: Merge,
  options: CallOptions,
): Promise<Uint8Array[]> {
  async function* newestFirst(patient: Uint8Array) {
    for (let before = Infinity; before > 0;) {
      const { entries } = await audit.newest(patient, { ...options, limit: AUDIT_PAGE_LINES, before });
      yield* entries;
      before = entries.at(-1)?.position ?? 0;
    }
  }
  let closedHeight = 0;
  for await (const { kind, height } of newestFirst(duplicate)) {
    closedHeight = height;
    if (kind === 'person.close') break;
  }
  const teams: Uint8Array[] = [];
  for await (const { kind, height, subject } of newestFirst(current)) {
    if (height < closedHeight) break;
    if (kind === 'care.end' && subject) teams.push(subject);
  }
  return teams;
}

/** Adds the duplicate's numbers to the survivor's Patient resource, so that a hospital's messages find her. */
export async function carryNumbers(
  client: TeamworkClient,
  { duplicate, current }: Merge,
  options: CallOptions,
): Promise<void> {
  const [from, to, person] = await Promise.all([
    openOwner(client, duplicate, options),
    openOwner(client, current, options),
    client.people.find(duplicate, options),
  ]);
  const [theirs, own] = [from, to].map((record) => record && tryParseResource(record));
  const known = objectsOf(own?.['identifier']);
  const added = objectsOf(theirs?.['identifier'])
    .filter(({ system }) => system !== PERSON_SYSTEM)
    // A bare desk number would count as issued by the doctor's institution.
    .map((one): JsonObject =>
      one['system'] === DESK_SYSTEM ? { ...one, system: deskSystemOf(person?.home) } : one,
    )
    .filter(({ system, value }) => !known.some((one) => one['system'] === system && one['value'] === value));
  if (added.length === 0) return;
  const record = resourceRecord({
    ...(own ?? { ...theirs, id: toHex(current) }),
    identifier: [...known, ...added],
  });
  await client.records.upload(
    { patient: current, records: [{ ...record, ...(to && { amends: to.hit }) }] },
    options,
  );
}

/** The newest version of the Patient resource that was made from the account. */
async function openOwner(
  client: TeamworkClient,
  patient: Uint8Array,
  options: CallOptions,
): Promise<OpenedRecord | undefined> {
  const query = { patient, categories: ['demographics'], keywords: 'type:Patient', isByPeople: true };
  const { hits } = await client.records.search(query, options);
  for (const chain of correctionChains(hits.toReversed())) {
    const versions = await client.records.openAll(chain, skippingUnreadable(options));
    const newest = versions.find(({ hit }) => hit.amendedBy === null);
    if (newest && versions.map(tryParseResource).some((one) => one && isOwner(one, patient))) return newest;
  }
  return undefined;
}
