/**
 * Finds the owners of held messages: the teams of the patients whom a message may be about and the team of its ward,
 * or else all of the server's teams. A server without an index has one owner, the doctor whose account it uses.
 */
import { fromHex, toHex } from '#crypto';
import { objectsOf } from '#client/clinical';
import type { TeamPatients } from '#servers/fhir';
import { teamOfWard, type Hl7FeedInit } from './feed-init.ts';
import type { Hl7Feed } from './feed.ts';
import { FEED_ACCESS } from './filing.ts';
import type { InboxEntry } from './inbox.ts';
import { withinRound } from './round.ts';
import { placeOf } from './skim.ts';

/** How long the list of teams and a message's owners are reused. */
const REUSE_MS = 30_000;
/** Maximum messages that are read for one report. All teams own the others until their turn comes. */
const READS_MAX = 100;

interface Owners {
  /** Sorted hex ids. */
  readonly everybody: readonly string[];
  readonly ownersOf: (entry: InboxEntry) => readonly string[];
}

interface Found {
  readonly ids: readonly string[];
  readonly atMs: number;
}

const isFresh = (found: { readonly atMs: number } | undefined): boolean =>
  found !== undefined && Math.abs(Date.now() - found.atMs) < REUSE_MS;

export class HeldOwners {
  readonly #feed: Hl7Feed;
  readonly #init: Hl7FeedInit;
  #teams: (Found & { readonly staffed: readonly string[] }) | undefined;
  readonly #byMessage = new Map<number, Found>();

  constructor(feed: Hl7Feed, init: Hl7FeedInit) {
    this.#feed = feed;
    this.#init = init;
  }

  /** @param held with the urgent ones first */
  async find(held: readonly InboxEntry[], signal: AbortSignal): Promise<Owners> {
    const { account } = this.#init.repository;
    const client = account.clientFor('');
    if (account.directory === undefined) {
      const isDoctor = (await account.holder({ signal }))?.resourceType === 'Practitioner';
      const everybody = isDoctor ? [toHex(client.keys.id)] : [];
      return { everybody, ownersOf: () => everybody };
    }
    if (this.#teams === undefined || !isFresh(this.#teams)) {
      const ids = (await client.teams.mine({ signal })).map(({ id }) => toHex(id)).toSorted();
      const staffed = await client.teams.withClinicians(
        ids.map((id) => fromHex(id)),
        { signal },
      );
      this.#teams = { ids, staffed: staffed.map((id) => toHex(id)), atMs: Date.now() };
    }
    const { ids: everybody, staffed } = this.#teams;
    const known = this.#byMessage;
    const readMs = ({ id }: InboxEntry): number => known.get(id)?.atMs ?? 0;
    const due = held.filter(({ id }) => !isFresh(known.get(id))).toSorted((a, b) => readMs(a) - readMs(b));
    // While the index is behind, a message goes to all teams instead of waiting for it.
    const teams =
      due.length > 0 && this.#feed.census.isRead
        ? await account.directory.teams({ access: FEED_ACCESS, signal }).catch(() => undefined)
        : undefined;
    if (teams !== undefined) {
      const choose = this.#chooser(teams.filter(({ id }) => staffed.includes(id)));
      for (const entry of withinRound(due.slice(0, READS_MAX)))
        known.set(entry.id, { ids: choose(entry).toSorted(), atMs: Date.now() });
    }
    const ids = new Set(held.map(({ id }) => id));
    for (const id of known.keys()) if (!ids.has(id)) known.delete(id);
    return {
      everybody,
      ownersOf: ({ id }) => {
        const ids = known.get(id)?.ids.filter((team) => staffed.includes(team)) ?? [];
        return ids.length > 0 ? ids : everybody;
      },
    };
  }

  #chooser(teams: readonly TeamPatients[]): (entry: InboxEntry) => string[] {
    const { inbox, settings, wards } = this.#init;
    const { census } = this.#feed;
    const caring = teams.map(({ id, patients }) => ({
      id,
      has: new Set(patients.map(({ patient }) => patient)),
    }));
    return (entry) => {
      const { bytes, people, prior } = this.#feed.read(entry);
      const candidates = [...people, prior].flatMap((one) => [
        ...census.holders(one),
        ...census.lookalikes(one),
      ]);
      const own = caring.filter(({ has }) => candidates.some((patient) => has.has(patient)));
      const places = [
        ...people.map((one) => inbox.visits.find(objectsOf(one['identifier']))?.place),
        bytes && placeOf(bytes, settings),
      ];
      // The candidate may be the wrong patient, so the ward that expects the result is told too.
      const named = new Set(places.map((place) => place && teamOfWard(wards, place.ward)));
      const expecting = teams.filter(({ id, name }) => named.has(id) || named.has(name));
      return [...new Set([...own, ...expecting].map(({ id }) => id))];
    };
  }
}
