/**
 * The index of the patients in a clinician's care, from which her lists, counts and worklist are made. It follows the ledger's
 * change lists, so a block that concerns none of them costs one small request. Before version 5 of the rules, every refresh
 * reads every patient.
 */
import { SerialQueue } from '#base';
import { fromHex, toHex } from '#crypto';
import { readCount, readItem, recoveredKeys, stateKeys, type Get, type ListName } from '#consensus/ledger';
import {
  followState,
  type ChangeCursor,
  type KnownValue,
  type PatientDetails,
  type PhrClient,
} from '#client/sdk';
import { mapPerClient } from '../cache/per-client.ts';
import { stateMark } from '../cache/reuse.ts';
import { loadCachedView, saveCachedView } from '../cache/view-cache.ts';
import type { PatientIdentityView } from '../record/patient-identity.ts';
import type { WorkerContext } from '../rpc/context.ts';
import type { ChartCheck } from '../alerts/scan-chart.ts';
import type { News } from '../doctor/recent-activity.ts';
import type { ReferralCheck } from '../team/referrals.ts';
import { readCareFacts, type CareFacts, type Clinician, type TeamPeriod } from './care-facts.ts';
import { readOwnTeams, type OwnTeams } from './own-teams.ts';

/** Cache key. Increase its number when the stored shape changes. */
const CACHE_KEY = 'care 1';
/** Increase it when `CareFacts` gains a field: the facts are then read again, and what was worked out from records stays. */
const FACTS_VERSION = 2;
/** Patients whose facts are read together, which bounds the proofs in memory. */
const BATCH_PATIENTS = 256;
const PROVEN_MS = 10_000;
const PROVEN_KEYS_MAX = 20_000;
/** The node's copy is replaced at once when this part of the list has changed. */
const UPLOAD_SHARE = 0.1;

/** One patient: the ledger's facts, and what each user of the index last worked out from her record. */
export interface CarePatient {
  readonly id: string;
  facts: CareFacts;
  /** Her name as her record has it, and the version of the record that said so. */
  named?: { version: string; person: PatientIdentityView };
  /** Her entries in the rosters of the clinician's teams, by team. */
  rosters?: Record<string, { link: string; details: PatientDetails }>;
  check?: ChartCheck;
  /** By receiving team. */
  referrals?: Record<string, ReferralCheck>;
  news?: News & { version: string };
  /** The number of records (see `written`) among which no message was found. */
  withoutMessages?: number;
  keysCheckedMs?: number;
  /** Something was committed after which her keys may need a repair. */
  needsKeyCheck?: true;
}

interface StoredIndex {
  cursor?: ChangeCursor;
  factsVersion?: number;
  /** The teams whose patients are listed. */
  teamIds: string[];
  /** The state, by name, on which some patients' facts depend although their change lists do not show it. */
  marks: Record<string, string>;
  /** Block time of the first refresh. */
  createdMs?: number;
  /** Block time at which the newest of her teams was first listed. */
  teamsSinceMs?: number;
  /** The worklist has checked every team patient's records from before this block time. */
  checkedMs?: number;
  /** The records that her colleagues had closed before the index listed their team. */
  closedEarlier?: { teams: string; ids: string[] };
  patients: CarePatient[];
}

export class CareIndex {
  /** Counts the refreshes after which something that concerns the clinician may have changed. */
  version = 0;
  /** Block time of the last refresh. */
  timeMs = 0;
  readonly #client: PhrClient;
  readonly #stored: StoredIndex;
  readonly #byId: Map<string, CarePatient>;
  #teams: OwnTeams | undefined;
  readonly #refreshes = new SerialQueue();
  /** A refresh that has not sent its first request, so that later callers can share it. */
  #waiting: Promise<void> | undefined;
  #changesSinceUpload = 0;
  #proven = { known: new Map<string, KnownValue>(), atMs: 0 };

  constructor(client: PhrClient, stored: StoredIndex = { teamIds: [], marks: {}, patients: [] }) {
    this.#client = client;
    this.#stored = stored;
    this.#byId = new Map(stored.patients.map((patient) => [patient.id, patient]));
  }

  /** Includes a doctor's proposed and former patients. */
  get patients(): readonly CarePatient[] {
    return this.#stored.patients;
  }

  get teams(): OwnTeams['teams'] {
    return this.#teams?.teams ?? [];
  }

  get hasFormerTeams(): boolean {
    return this.#teams?.hasFormerTeams ?? false;
  }

  get createdMs(): number {
    return this.#stored.createdMs ?? 0;
  }

  get teamsSinceMs(): number {
    return this.#stored.teamsSinceMs ?? this.createdMs;
  }

  get checkedMs(): number {
    return this.#stored.checkedMs ?? this.createdMs;
  }

  set checkedMs(timeMs: number) {
    this.#stored.checkedMs = timeMs;
    this.save(0);
  }

  /** The closed records of her teams. `search` finds those from before the index, once for each set of teams. */
  async closedRecords(search: () => Promise<string[]>): Promise<string[]> {
    const teams = this.#stored.teamIds.join();
    if (this.#stored.closedEarlier?.teams !== teams) {
      this.#stored.closedEarlier = { teams, ids: await search() };
      this.save(0);
    }
    const listed = this.patients.flatMap(({ id, facts }) => (facts.isClosed ? id : []));
    return [...this.#stored.closedEarlier.ids, ...listed];
  }

  /**
   * State that was proven since the last change, for `CallOptions.known`. The home page, the counts and the worklist read the same
   * changed charts at the same moment. Take it anew for each batch, so that it is never older than a patient's facts.
   */
  get known(): Map<string, KnownValue> {
    const { known, atMs } = this.#proven;
    if (Date.now() - atMs > PROVEN_MS || known.size > PROVEN_KEYS_MAX)
      this.#proven = { known: new Map(), atMs: Date.now() };
    return this.#proven.known;
  }

  find(id: string): CarePatient | undefined {
    return this.#byId.get(id);
  }

  /** The periods in which the clinician can open the patient's whole record through a team. */
  fullPeriods({ facts }: CarePatient): TeamPeriod[] {
    return facts.periods.filter(
      ({ team, scope }) =>
        scope === 'full' && this.teams.some(({ id, job }) => id === team && job !== 'receptionist'),
    );
  }

  /** Call it after changing what is noted about some patients. */
  save(changedPatients: number): void {
    this.#changesSinceUpload += changedPatients;
    const mayLag = this.#changesSinceUpload < UPLOAD_SHARE * this.patients.length;
    if (!mayLag) this.#changesSinceUpload = 0;
    saveCachedView(this.#client, CACHE_KEY, this.#stored, { isOnDevice: true, mayLag });
  }

  /** Resolves once the index has every block that was committed before the call. No single caller can abort it. */
  refresh(isDoctor: boolean): Promise<void> {
    if (this.#waiting) return this.#waiting;
    const refreshing = this.#refreshes.run(() => {
      // The SDK sends a state read from a timer, which fires after this one.
      setTimeout(() => (this.#waiting = undefined));
      return this.#refresh(isDoctor);
    });
    return (this.#waiting = refreshing);
  }

  async #refresh(isDoctor: boolean): Promise<void> {
    const [client, stored] = [this.#client, this.#stored];
    const changesOf = (teams: readonly string[]) =>
      client.changes.patients({
        watchers: [...(isDoctor ? [client.keys.id] : []), ...teams.map((id) => fromHex(id))],
        since: stored.cursor,
      });
    const [own, changes, { header }, marks] = await Promise.all([
      readOwnTeams(client, this.#teams),
      changesOf(stored.teamIds),
      client.read([stateKeys.rules()]),
      this.#readMarks(),
    ]);
    const teams = own.teams.map(({ id }) => id);
    const hasNewTeam = teams.some((id) => !stored.teamIds.includes(id));
    const { patients: listed, cursor } = hasNewTeam ? await changesOf(teams) : changes;
    const clinician = { client, isDoctor, teams };
    const timeMs = header?.time ?? 0;
    const isOutdated = ({ facts }: CarePatient): boolean =>
      listed === undefined ||
      stored.factsVersion !== FACTS_VERSION ||
      Math.max(timeMs, Date.now()) >= (facts.expiresMs ?? Number.POSITIVE_INFINITY) ||
      facts.periods.some(({ team }) => !teams.includes(team)) ||
      dependenciesOf(facts).some((name) => marks[name] !== stored.marks[name]);
    const ids = [
      ...new Set([
        ...(listed ?? (await listEverybody(clinician))).map((id) => toHex(id)),
        ...this.patients.filter(isOutdated).map(({ id }) => id),
      ]),
    ];
    const found: (CareFacts | undefined)[] = [];
    const known = new Map<string, KnownValue>();
    while (found.length < ids.length)
      found.push(
        ...(await readCareFacts(
          clinician,
          ids.slice(found.length, found.length + BATCH_PATIENTS),
          ids.length > BATCH_PATIENTS ? new Map() : known,
        )),
      );

    // Nothing changes before this point, so a failed refresh leaves the index as it was.
    const isFirst = this.#teams === undefined;
    const isRestarted = stored.cursor !== undefined && stored.cursor.term !== cursor.term;
    const changed = ids.filter((id, i) => this.#update(id, found[i], isRestarted)).length;
    if (ids.length > 0 || listed === undefined || own !== this.#teams) this.version += 1;
    if (ids.length > 0 || own !== this.#teams) this.#proven = { known, atMs: Date.now() };
    [this.#teams, this.timeMs] = [own, timeMs];
    Object.assign(stored, { cursor, teamIds: teams, marks, createdMs: stored.createdMs ?? timeMs });
    stored.factsVersion = FACTS_VERSION;
    if (hasNewTeam) stored.teamsSinceMs = timeMs;
    if (changed > 0) stored.patients = [...this.#byId.values()];
    if (changed > 0 || isFirst) this.save(changed);
  }

  async #readMarks(): Promise<Record<string, string>> {
    const client = this.#client;
    const names = [...new Set(this.patients.flatMap(({ facts }) => dependenciesOf(facts)))];
    const keysOf = (name: string): Uint8Array[] =>
      name === OWN_KEYS ? recoveredKeys(client.keys.id) : [stateKeys.person(fromHex(name))];
    return Object.fromEntries(
      await Promise.all(names.map(async (name) => [name, await stateMark(client, keysOf(name))] as const)),
    );
  }

  /** Returns whether anything changed. */
  #update(id: string, facts: CareFacts | undefined, isRestarted: boolean): boolean {
    const known = this.#byId.get(id);
    if (facts === undefined) return this.#byId.delete(id);
    // A restart can undo acknowledgements, so everything is worked out again.
    if (known === undefined || isRestarted) return this.#byId.set(id, { id, facts }).has(id);
    if (JSON.stringify(facts) === JSON.stringify(known.facts)) return false;
    // A former patient's name could not be read again, so only the erasure of her account removes it.
    const isReadable = isInCharge({ facts }) || facts.periods.length > 0;
    const mayBeErased = facts.isErased ?? (facts.erasures !== known.facts.erasures && isReadable);
    if (mayBeErased) delete known.named;
    for (const [team, { link }] of Object.entries(known.rosters ?? {}))
      if (!facts.periods.some(({ roster }) => roster === link)) delete known.rosters?.[team];
    for (const team of Object.keys(known.referrals ?? {}))
      if (facts.isErased || !facts.periods.some((one) => one.team === team)) delete known.referrals?.[team];
    // Whoever writes a record repairs the keys first, unless she is herself waiting for them after a recovery.
    const isOtherAct = facts.writtenMs === known.facts.writtenMs || known.facts.hasSecurityNotice === true;
    if (isOtherAct && isInCharge({ facts })) known.needsKeyCheck = true;
    known.facts = facts;
    return true;
  }
}

/** Whether the doctor is in charge of the patient, or covers for her, and has her keys. */
export const isInCharge = ({ facts: { own } }: Pick<CarePatient, 'facts'>): boolean =>
  own?.status === 'active' && own.hasKeys;

const OWN_KEYS = 'own keys';

/** Cover depends on the account of whoever named it, and missing keys may return with the doctor's former keys. */
const dependenciesOf = ({ coverBy = [], own }: CareFacts): string[] =>
  own?.status === 'active' && !own.hasKeys ? [...coverBy, OWN_KEYS] : coverBy;

function listEverybody({ client, isDoctor, teams }: Clinician): Promise<Uint8Array[]> {
  const itemsOf = (get: Get, list: Exclude<ListName, 'audit'>, owner: Uint8Array): Uint8Array[] =>
    Array.from({ length: readCount(get, list, owner) }, (_, i) => readItem(get, list, owner, i) ?? []).flat();
  const { id } = client.keys;
  return followState(client, (get) => [
    ...(isDoctor ? [...itemsOf(get, 'patients-of', id), ...itemsOf(get, 'covered-by', id)] : []),
    ...teams.flatMap((team) => itemsOf(get, 'team-patients', fromHex(team))),
  ]);
}

const indexes = mapPerClient<Promise<CareIndex>, 'index'>();

/** The index as it was last saved, here or on another device. It proves nothing about the present. */
export function savedCareIndex(client: PhrClient): Promise<CareIndex> {
  const index =
    indexes(client).get('index') ??
    loadCachedView<StoredIndex>(client, CACHE_KEY).then((stored) => new CareIndex(client, stored));
  indexes(client).set('index', index);
  return index;
}

/** The index of the signed-in doctor or member of staff, up to date. */
export async function careIndex({ signedIn, signal }: WorkerContext): Promise<CareIndex> {
  const { client, person } = signedIn();
  const index = await savedCareIndex(client);
  await index.refresh(person.role === 'doctor');
  signal.throwIfAborted();
  return index;
}
