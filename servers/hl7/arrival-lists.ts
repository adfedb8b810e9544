/**
 * Posts each live ward's arrivals to its front desk, and records the patient numbers that the desk confirms.
 */
import { setTimeout } from 'node:timers/promises';
import { fromHex, toHex } from '#crypto';
import { objectsOf, textOf } from '#client/clinical';
import type { Arrival, ArrivalConfirmation } from '#client/sdk';
import { codeOf, teamOfWard, type Hl7FeedInit } from './feed-init.ts';
import type { Hl7Feed } from './feed.ts';
import { FEED_ACCESS } from './filing.ts';
import { OUTAGES } from './round.ts';
import type { WardVisit } from './visits.ts';

const SYNC_MS = 2_000;
/**
 * Interval for reposting an unchanged list. The node drops a list after five minutes, and when it restarts.
 */
const REPOST_MS = 60_000;
const SEXES = ['female', 'male', 'other'] as const;

interface LiveTeam {
  readonly id: string;
  readonly patients: ReadonlySet<string>;
  readonly visits: readonly WardVisit[];
}

export class ArrivalLists {
  readonly #feed: Hl7Feed;
  readonly #init: Hl7FeedInit;
  /** The last list posted for each team. */
  readonly #posted = new Map<string, { readonly json: string; readonly atMs: number }>();
  /** Confirmations that are still on the node but need no further attempt. */
  #settled = new Set<string>();
  /** For each visit, the patient whom the desk confirmed but whose details did not match. */
  readonly #mismatches = new Map<string, string>();
  #problems: readonly string[] = [];
  #waiting = 0;

  constructor(feed: Hl7Feed, init: Hl7FeedInit) {
    this.#feed = feed;
    this.#init = init;
  }

  /** The reasons why a desk may have no list. */
  get problems(): readonly string[] {
    return this.#problems;
  }

  /** The total number of arrivals on all lists. */
  get waiting(): number {
    return this.#waiting;
  }

  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await this.sync(signal).catch((error: unknown) => {
        if (!signal.aborted) this.#report([`The arrivals could not be updated (${codeOf(error)}).`]);
      });
      await setTimeout(SYNC_MS, undefined, { signal }).catch(() => undefined);
    }
  }

  async sync(signal: AbortSignal): Promise<void> {
    // Before the first census, every patient in care would look like an arrival.
    if (!this.#feed.census.isRead) return;
    const client = this.#init.repository.account.clientFor('');
    const { teams, problems } = await this.#liveTeams(signal);
    let waiting = 0;
    const busy: LiveTeam[] = [];
    for (const team of teams) {
      const arrivals = team.visits.flatMap((visit) => this.#arrivalOf(visit, team) ?? []);
      const [json, last, atMs] = [JSON.stringify(arrivals), this.#posted.get(team.id), Date.now()];
      waiting += arrivals.length;
      if (arrivals.length > 0) busy.push(team);
      if (last?.json === json && atMs - last.atMs < REPOST_MS) continue;
      try {
        await client.arrivals.post(fromHex(team.id), arrivals, { signal });
        this.#posted.set(team.id, { json, atMs });
      } catch (error) {
        signal.throwIfAborted();
        problems.push(
          `The arrivals of team ${team.id} could not be sent (${codeOf(error)}). Its key may be due for renewal.`,
        );
      }
    }
    this.#waiting = waiting;
    const ids = busy.map(({ id }) => fromHex(id));
    await this.#settle(ids.length === 0 ? [] : await client.arrivals.confirmations(ids, { signal }), busy);
    this.#report(problems);
  }

  async #liveTeams(signal: AbortSignal): Promise<{ teams: LiveTeam[]; problems: string[] }> {
    const { inbox, repository, wards } = this.#init;
    const own = (await repository.account.directory?.teams({ access: FEED_ACCESS, signal })) ?? [];
    const running = inbox.visits.running();
    const [teamIds, problems] = [new Map<string | undefined, string>(), [] as string[]];
    for (const wanted of new Set(wards?.values())) {
      const [team, ...others] = own.filter(({ id, name }) => id === wanted || name === wanted);
      if (team !== undefined && others.length === 0) teamIds.set(wanted, team.id);
      else
        problems.push(
          `--hl7-ward names "${wanted}", but the server's account is in ${team ? 'several teams' : 'no team'} of that name.`,
        );
    }
    for (const id of this.#mismatches.keys())
      if (!running.some((visit) => visit.id === id)) this.#mismatches.delete(id);
    const byTeam = Map.groupBy(running, ({ place }) => teamIds.get(teamOfWard(wards, place.ward)));
    const teams = own
      .filter(({ id }) => [...teamIds.values()].includes(id))
      .map(({ id, patients }) => ({
        id,
        patients: new Set(patients.map(({ patient }) => patient)),
        visits: byTeam.get(id) ?? [],
      }));
    return { teams, problems };
  }

  /**
   * The arrival entry for a visit. Undefined once the patient is in the team's care and the messages match
   * the patient's record.
   */
  #arrivalOf({ id, patient, place, sinceMs }: WardVisit, team: LiveTeam): Arrival | undefined {
    const { census } = this.#feed;
    const [holder, ...others] = census.holders(patient);
    const isMatch =
      holder !== undefined && others.length === 0 && census.doubtAbout(patient, holder) === undefined;
    if (isMatch && team.patients.has(holder)) return undefined;
    // Discharging the patient who was admitted by mistake clears the warning.
    const mismatched = [this.#mismatches.get(id) ?? ''].find((one) => team.patients.has(one)) ?? '';
    const isMismatch = mismatched !== '' || (holder !== undefined && !isMatch);
    const names = objectsOf(patient['name']);
    const name = names.find(({ use }) => use === 'official') ?? names[0] ?? {};
    return {
      id,
      family: textOf(name['family']) ?? '',
      given: [name['given']]
        .flat()
        .flatMap((one) => textOf(one) ?? [])
        .join(' '),
      birthDate: textOf(patient['birthDate']) ?? '',
      sex: SEXES.find((sex) => sex === patient['gender']) ?? 'unknown',
      number: textOf(objectsOf(patient['identifier'])[0]?.['value']) ?? '',
      place: place.text,
      sinceMs,
      status: isMismatch ? 'mismatch' : isMatch ? 'has-record' : 'new',
      mismatched,
    };
  }

  async #settle(confirmations: readonly ArrivalConfirmation[], teams: readonly LiveTeam[]): Promise<void> {
    const settled = new Set<string>();
    for (const { arrival, atMs, ...ids } of confirmations) {
      const [patient, by] = [toHex(ids.patient), toHex(ids.by)];
      const name = JSON.stringify([arrival, patient, by, atMs]);
      const team = teams.find(({ id }) => id === toHex(ids.team));
      const visit = team?.visits.find(({ id }) => id === arrival);
      if (this.#settled.has(name)) settled.add(name);
      // The server may not have seen the admission yet.
      if (settled.has(name) || visit === undefined || !team?.patients.has(patient)) continue;
      const refusal = await this.#feed.addNumbers(patient, visit.patient);
      if (refusal !== undefined && OUTAGES.includes(refusal)) continue;
      settled.add(name);
      // Force a repost, because the desk waits for a newer list even if its content is unchanged.
      this.#posted.delete(team.id);
      this.#mismatches.delete(arrival);
      if (refusal === 'details-differ' || refusal === 'several-patients')
        this.#mismatches.set(arrival, patient);
      this.#init.onEvent({ event: refusal ? 'hl7-number-refused' : 'hl7-number-added', by, reason: refusal });
    }
    this.#settled = settled;
  }

  #report(problems: readonly string[]): void {
    for (const text of problems)
      if (!this.#problems.includes(text)) this.#init.onEvent({ event: 'hl7-arrivals-failed', text });
    this.#problems = problems;
  }
}
