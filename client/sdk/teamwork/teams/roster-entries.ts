/** Reads and writes the encrypted entries of the teams' rosters. */
import { BoundedMap, SerialQueue } from '#base';
import { openRosterEntry, sealRosterEntry, toHex } from '#crypto';
import {
  findReceptionist,
  readCare,
  RULES,
  rulesAt,
  runningPeriods,
  STATE,
  worksFor,
  type Get,
} from '#consensus/ledger';
import { ClientError, errorFor } from '#node/api';
import type { Connection } from '../../network/connection.ts';
import { followState } from '../../network/ledger/follow-state.ts';
import { withView } from '../../network/ledger/proven-view.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { tryParseResource } from '../../records/store/resource-record.ts';
import type { UploadInit } from '../../records/store/seal-and-upload.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { mapConcurrently } from '../../network/transport/concurrency.ts';
import { throwUnreachable } from '../../network/transport/on-demand.ts';
import { retryOnRefusal } from '../../network/transport/retry.ts';
import {
  currentPatients,
  decodeDetails,
  encodeDetails,
  isSameDetails,
  ownerDetails,
  readDetails,
  type DetailsSource,
  type PatientDetails,
} from './patient-details.ts';
import { RosterKeyring } from '../../keys/team-keys/roster-keys.ts';
import type { TeamKeys } from '../../keys/team-keys/team-keys.ts';
import { readTeamRoster } from '../../keys/team-keys/team-roster.ts';
import { tolerateFailure } from '../../network/transport/tolerate-failure.ts';

const ATTEMPTS_MAX = 3;
/** How long a read waits for the roster entries that it corrects. After the timeout they are still sent. */
const UPDATE_WAIT_MS = 3000;
/**
 * The size limit of two caches: decrypted entries, and patients whose entries were compared with their
 * records.
 */
const REMEMBERED_MAX = 20_000;

/**
 * The reason why a patient has no details: nobody has written a valid entry, the reader lacks its key until a
 * lead renews the team's key, or no reachable node has its block.
 */
export type RosterGap = 'no-entry' | 'no-key' | 'unavailable';

export interface KnownPatient {
  readonly patient: Uint8Array;
  readonly details: PatientDetails;
  /** Set if the details come from a desk's request, and are ahead of the chart. */
  readonly isRequested?: true;
}

export const hasRoster = (get: Get, height: number): boolean => rulesAt(get, height + 1) >= RULES.teamJobs;

export class RosterEntries {
  readonly #connection: Connection;
  readonly #keys: RosterKeyring;
  /** Decrypted entries, by team, patient and block link. */
  readonly #opened = new BoundedMap<string, PatientDetails>(REMEMBERED_MAX);
  /** The details that were last compared with the rosters after a read, by hex patient id. */
  readonly #compared = new BoundedMap<string, PatientDetails>(REMEMBERED_MAX);
  /** One update at a time, so that two of them do not write the same entry. */
  readonly #updates = new SerialQueue();

  constructor(connection: Connection, teamKeys: TeamKeys) {
    this.#connection = connection;
    this.#keys = new RosterKeyring(connection, teamKeys);
  }

  /** The entries of these patients, in their order. */
  async read(
    team: Uint8Array,
    patients: readonly Uint8Array[],
    options: CallOptions,
  ): Promise<(PatientDetails | RosterGap)[]> {
    const { blocks, chainId, keys: own, state } = this.#connection;
    const { receptionist, entries } = await followState(
      state,
      (get) => ({
        receptionist: findReceptionist(get, team, own.id),
        entries: patients.map((patient) => ({ patient, entry: STATE.rosterEntry.read(get, team, patient) })),
      }),
      options,
    );
    const rows = entries.map(({ patient, entry }) => {
      const name = `${toHex(team)}/${toHex(patient)}/${String(entry?.entry)}`;
      return { patient, entry, name, known: this.#opened.get(name) };
    });
    const unopened = rows.flatMap(({ entry, known }) => (entry && !known ? entry : []));
    const numbers = unopened.map(({ keyNumber }) => keyNumber);
    const keys = numbers.length > 0 ? await this.#keys.open(team, numbers, receptionist, options) : undefined;
    const reader = blocks.readAhead(unopened.flatMap((one) => (keys?.has(one.keyNumber) ? one.entry : [])));
    return await mapConcurrently(rows, async ({ patient, entry, name, known }) => {
      if (entry === undefined || known !== undefined) return known ?? 'no-entry';
      const key = keys?.get(entry.keyNumber);
      if (key === undefined) return 'no-key';
      const block = await reader.get(entry.entry, options).catch(tolerateFailure(options));
      if (block === undefined) return 'unavailable';
      const content = openRosterEntry({ chainId, team, number: entry.keyNumber }, key, patient, block);
      const details = content && decodeDetails(content);
      if (details !== undefined) this.#opened.set(name, details);
      return details ?? 'no-entry';
    });
  }

  /**
   * Writes an entry under the newest roster key. That key is an entry's only protection, so nothing is
   * written while somebody who has left may still hold it.
   * @throws ClientError `no-access` (`roster-key`) until a lead has renewed the key and given it to this
   * person
   */
  async write(team: Uint8Array, { patient, details }: KnownPatient, options: CallOptions): Promise<void> {
    const { backend, blocks, chainId, submission } = this.#connection;
    await retryOnRefusal(['team-key-outdated'], ATTEMPTS_MAX, async () => {
      const { number, key } = await this.writingKey(team, options);
      const block = sealRosterEntry(backend, { chainId, team, number }, key, patient, encodeDetails(details));
      const entry = await blocks.putRaw(block, options);
      await submission.submit('roster.set', { team, patient, keyNumber: number, entry }, options);
    });
  }

  /** Undefined if this person cannot get that key. */
  async readingKey(team: Uint8Array, number: number, options: CallOptions): Promise<Uint8Array | undefined> {
    const { keys, state } = this.#connection;
    const receptionist = await followState(state, (get) => findReceptionist(get, team, keys.id), options);
    return (await this.#keys.open(team, [number], receptionist, options)).get(number);
  }

  /** @throws ClientError as `write` does */
  async writingKey(team: Uint8Array, options: CallOptions): Promise<{ number: number; key: Uint8Array }> {
    const { keys, state } = this.#connection;
    const { found, receptionist } = await followState(
      state,
      (get) => ({ found: readTeamRoster(get, team, []), receptionist: findReceptionist(get, team, keys.id) }),
      options,
    );
    if (found === undefined || found.needsNewKey) throw errorFor('roster-key');
    const number = found.team.keyNumber;
    const key = (await this.#keys.open(team, [number], receptionist, options)).get(number);
    if (key === undefined) throw errorFor('roster-key');
    return { number, key };
  }

  /**
   * Updates these patients' entries in each of this person's teams that cares for them. It never fails the
   * calling operation: an entry that could not be written shows as missing. Returns whether all entries are
   * up to date.
   */
  async update(known: readonly KnownPatient[], options: CallOptions): Promise<boolean> {
    const { keys, state } = this.#connection;
    const teamsOf = (get: Get, patient: Uint8Array, timeMs: number): Uint8Array[] =>
      runningPeriods(readCare(get, patient), timeMs)
        .map(({ team }) => team)
        .filter((team) => worksFor(get, team, keys.id));
    let isDone = true;
    const tolerate = (error: unknown): undefined => {
      if (!(error instanceof ClientError)) throw error;
      isDone = false;
    };
    const listed = await followState(
      state,
      (get, { timeMs, height }) => {
        // Release 0.10.0 takes an entry with a former surname for a missing one.
        const hasFormer = rulesAt(get, height + 1) >= RULES.deskDetails;
        const all = known.flatMap((one) => {
          const details = {
            ...one.details,
            finishedStay: undefined,
            ...(!hasFormer && { former: undefined }),
          };
          return teamsOf(get, one.patient, timeMs).map((team) => ({ ...one, details, team }));
        });
        return hasRoster(get, height) ? all : [];
      },
      options,
    ).catch(tolerate);
    for (const [first, ...others] of Map.groupBy(listed ?? [], ({ team }) => toHex(team)).values())
      if (first)
        await this.#updates
          .run(() => this.#updateTeam(first.team, [first, ...others], options))
          .catch(tolerate);
    return isDone;
  }

  /** See `Roster.noteFinishedStay`. */
  async noteFinishedStay(
    team: Uint8Array,
    patient: Uint8Array,
    mark: string,
    options: CallOptions,
  ): Promise<void> {
    const fresh = options.signal ? { signal: options.signal } : {};
    const noting = this.#updates.run(async () => {
      const rules = await followState(
        this.#connection.state,
        (get, { height }) => rulesAt(get, height + 1),
        fresh,
      );
      const [entry] = rules >= RULES.deskDetails ? await this.read(team, [patient], fresh) : [];
      if (typeof entry === 'object' && entry.finishedStay !== mark)
        await this.write(team, { patient, details: { ...entry, finishedStay: mark } }, fresh);
    });
    await waitBriefly(noting.catch(() => undefined));
  }

  async #updateTeam(team: Uint8Array, known: readonly KnownPatient[], options: CallOptions): Promise<void> {
    const patients = known.map(({ patient }) => patient);
    const entries = await this.read(team, patients, options);
    for (const [i, one] of known.entries()) {
      const entry = entries[i];
      const details =
        typeof entry === 'object' ? await this.#replacing(team, entry, one, options) : one.details;
      if (typeof entry !== 'object' || !isSameDetails(entry, details))
        await this.write(team, { ...one, details }, options);
    }
  }

  /** Keeps an entry's surname while a desk's change of it waits for the chart. */
  async #replacing(
    team: Uint8Array,
    entry: PatientDetails,
    { patient, details, isRequested }: KnownPatient,
    options: CallOptions,
  ): Promise<PatientDetails> {
    if (isRequested || (entry.family === details.family && entry.former === details.former)) return details;
    const { readNotes } = await import('../details/notes.ts').catch(throwUnreachable);
    const { named, waiting } = await readNotes(this.#connection, patient, options);
    const isAhead = named && waiting.includes(named) && named.teams.some(({ id }) => id === toHex(team));
    return isAhead ? { ...details, family: entry.family, former: entry.former } : details;
  }

  /**
   * Writes a patient's roster entry if it is missing and the roster is writable. Only then are her personal
   * details opened. Like `update`, it never throws.
   */
  async enterIfMissing(
    team: Uint8Array,
    patient: Uint8Array,
    source: Omit<DetailsSource, 'state'>,
    options: CallOptions,
  ): Promise<void> {
    try {
      const { state } = this.#connection;
      const reading = withView(options);
      if (!(await followState(state, (get, { height }) => hasRoster(get, height), reading))) return;
      const [entry] = await this.read(team, [patient], reading);
      if (typeof entry === 'object') return;
      await this.writingKey(team, reading);
      const details = await readDetails({ ...source, state }, patient, reading);
      if (details) await this.update([{ patient, details }], options);
    } catch (error) {
      if (!(error instanceof ClientError)) throw error;
    }
  }

  /** Updates the entries of a patient whose personal details are among the records that a member has just written. */
  async afterUpload({ patient, records }: UploadInit, options: CallOptions): Promise<void> {
    const resources = records.flatMap(({ category, resource }) =>
      category === 'demographics' && resource instanceof Uint8Array
        ? (tryParseResource({ resource }) ?? [])
        : [],
    );
    const details = ownerDetails(patient, resources);
    if (details) await this.update([{ patient, details }], options.signal ? { signal: options.signal } : {});
  }

  /** Updates the entries of the patients whose personal details are among these records, which a member has just opened. */
  async afterOpening(records: readonly OpenedRecord[], options: CallOptions): Promise<void> {
    const { signal, detach } = options;
    const known = [...Map.groupBy(records, ({ hit }) => toHex(hit.patient))].flatMap(([name, group]) => {
      const patient = group[0]?.hit.patient;
      const details = patient && ownerDetails(patient, currentPatients(group));
      const compared = this.#compared.get(name);
      if (!patient || !details || (compared && isSameDetails(compared, details))) return [];
      this.#compared.set(name, details);
      return { patient, details };
    });
    if (known.length === 0) return;
    const updating = this.update(known, signal ? { signal } : {}).then((isDone) => {
      if (!isDone) for (const { patient } of known) this.#compared.delete(toHex(patient));
    });
    if (detach) return detach(updating);
    await waitBriefly(updating);
  }
}

async function waitBriefly(update: Promise<void>): Promise<void> {
  const waited = Promise.withResolvers<void>();
  const timer = setTimeout(waited.resolve, UPDATE_WAIT_MS);
  await Promise.race([update, waited.promise]).finally(() => clearTimeout(timer));
}
