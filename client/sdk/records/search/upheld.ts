/**
 * Marks the clinicians' records that a patient or guardian has corrected. The ledger links such a correction
 * like any other new version, but the clinician's record stays current, and the correction is shown alongside
 * it. Every search goes through this module, so the rule is the same for every reader, whichever program
 * wrote the records. Refiled versions are skipped here for the same reason.
 */
import { equalBytes, toHex } from '#crypto';
import { readPerson, readRecord, stateKeys, type Person, type RecordEntry } from '#consensus/ledger';
import { isClinicianKind } from '#client/clinical';
import { uniqueIds } from '../../network/collections.ts';
import type { Connection } from '../../network/connection.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { isClinicalCompartment } from '../sharing/treating-scope.ts';
import type { Hit } from './search.ts';
import { isRefiled } from '../store/refiled.ts';

/** The ledger's data for one version. */
export type VersionLink = Pick<
  RecordEntry,
  'id' | 'header' | 'writer' | 'previous' | 'amendedBy' | 'sequence' | 'height' | 'timeMs'
>;

export interface VersionLookup {
  /** The records that the device knows already. The others are read from the ledger. */
  readonly known?: ((id: Uint8Array) => VersionLink | undefined) | undefined;
  /** The patient's devices, which can only replace their own records. */
  readonly devices?: readonly Uint8Array[] | undefined;
  /** Searches the compartments of the hits for one keyword. */
  readonly search: (keyword: string) => Promise<readonly Hit[]>;
}

/**
 * The ledger accepts no successor to an erased record. After the patient has erased her correction, the clinician's next
 * version therefore names the record that it replaces by this keyword. So does every version of her next correction.
 */
export const replacesKeyword = (recordId: Uint8Array): string => `replaces:${toHex(recordId)}`;

/** The hex id that a `replacesKeyword` names, or undefined for any other keyword. */
export const replacedIdIn = (keyword: string): string | undefined =>
  /^replaces:([0-9a-f]{64})$/.exec(keyword)?.[1];

/** The hex ids of the versions that an opened record replaces without a link on the ledger. */
export const replacedIdsOf = (record: {
  readonly keywords: readonly { readonly keyword: string }[];
}): string[] => record.keywords.flatMap(({ keyword }) => replacedIdIn(keyword) ?? []);

/** Appointments are exempt: the patient can change or cancel one, whoever booked it. */
export const APPOINTMENT_KEYWORD = 'type:appointment';

/** Returns the roles of these people by hex id. A role never changes, so each is read once. */
export async function readRoles(
  { state, roles }: Connection,
  people: readonly Uint8Array[],
  options: CallOptions,
): Promise<ReadonlyMap<string, Person['role']>> {
  const unknown = uniqueIds([...new Set(people)]).filter((id) => !roles.has(toHex(id)));
  if (unknown.length === 0) return roles;
  const { get } = await state.read(unknown.map(stateKeys.person), options);
  for (const person of unknown.flatMap((id) => readPerson(get, id) ?? []))
    roles.set(toHex(person.id), person.role);
  return roles;
}

/** Returns the hits in their order, with `upheld`, `corrects` and `refiled` where they apply. */
export async function markUpheld(
  connection: Connection,
  hits: readonly Hit[],
  lookup: VersionLookup,
  options: CallOptions,
): Promise<readonly Hit[]> {
  const devices = new Set(lookup.devices?.map((id) => toHex(id)));
  // A device's record needs no check, unless somebody else has written a version of it, which may be a refiled one.
  const isDeviceOnly = ({ writer, amendedBy }: Hit): boolean =>
    devices.has(toHex(writer)) &&
    (amendedBy === null || equalBytes(lookup.known?.(amendedBy)?.writer ?? writer, writer));
  let versioned = hits.filter(
    (hit) =>
      (hit.previous ?? hit.amendedBy) !== null &&
      !isDeviceOnly(hit) &&
      isClinicalCompartment(hit.compartment),
  );
  if (versioned.some(({ compartment }) => compartment.category === 'encounter')) {
    const appointments = new Set((await lookup.search(APPOINTMENT_KEYWORD)).map(idOf));
    versioned = versioned.filter((hit) => !appointments.has(idOf(hit)));
  }
  const [first] = versioned;
  if (first === undefined) return hits;
  const walker = new VersionWalker(connection, versioned, { ...lookup, patient: first.patient }, options);
  const marked = new Map(
    await Promise.all(versioned.map(async (hit) => [hit, await walker.mark(hit)] as const)),
  );
  return hits.map((hit) => marked.get(hit) ?? hit);
}

const idOf = ({ recordId }: Hit): string => toHex(recordId);
const linkOf = (hit: Hit): VersionLink => ({ ...hit, id: hit.recordId });

class VersionWalker {
  readonly #connection: Connection;
  readonly #hits: ReadonlyMap<string, Hit>;
  readonly #lookup: VersionLookup & Pick<Hit, 'patient'>;
  readonly #options: CallOptions;
  readonly #roles = new Map<string, Promise<Person['role'] | undefined>>();
  /** The records requested in this turn of the event loop, which share one ledger request. */
  #batch: { readonly ids: Uint8Array[]; readonly read: ReturnType<Connection['state']['read']> } | undefined;

  constructor(
    connection: Connection,
    hits: readonly Hit[],
    lookup: VersionLookup & Pick<Hit, 'patient'>,
    options: CallOptions,
  ) {
    this.#connection = connection;
    this.#hits = new Map(hits.map((hit) => [idOf(hit), hit]));
    this.#lookup = lookup;
    this.#options = options;
  }

  async mark(hit: Hit): Promise<Hit> {
    const {
      id: recordId,
      writer,
      sequence,
      height,
      timeMs,
      previous,
      amendedBy,
    } = await this.#withoutRefiled(linkOf(hit));
    const original = { ...hit, recordId, writer, previous, amendedBy };
    const marked =
      amendedBy === null ? await this.#markCorrection(original) : await this.#markUpheld(original);
    if (equalBytes(recordId, hit.recordId)) return marked;
    const refiled = { recordId, writer, sequence, height, timeMs, writerRole: await this.#roleOf(writer) };
    return { ...marked, recordId: hit.recordId, writer: hit.writer, refiled };
  }

  /** A version as it would be if nothing had been refiled. */
  async #withoutRefiled(link: VersionLink): Promise<VersionLink> {
    const original = await this.#originalOf(link);
    const before = original.previous && (await this.#read(original.previous));
    let { amendedBy } = link;
    while (amendedBy !== null) {
      const next = await this.#read(amendedBy);
      if (next === undefined || !this.#isRefiled(next)) break;
      ({ amendedBy } = next);
    }
    return {
      ...original,
      amendedBy,
      previous: before ? (await this.#originalOf(before)).id : original.previous,
    };
  }

  async #originalOf(link: VersionLink): Promise<VersionLink> {
    const before = link.previous && this.#isRefiled(link) && (await this.#read(link.previous));
    // Ask again, because reading the predecessor may show that it is erased.
    return before && this.#isRefiled(link) ? await this.#originalOf(before) : link;
  }

  /** A version that outlives its original is an ordinary one. Otherwise delegates would read what the patient cannot. */
  #isRefiled(link: VersionLink): boolean {
    return (
      isRefiled({ ...link, patient: this.#lookup.patient }) &&
      ![link.id, link.previous].some((id) => id && this.#connection.erased.has(toHex(id)))
    );
  }

  async #markUpheld(hit: Hit): Promise<Hit> {
    const { patient, writer, recordId } = hit;
    if (equalBytes(writer, patient)) return hit;
    let last = linkOf(hit);
    while (last.amendedBy !== null) {
      const next = await this.#find(last.amendedBy);
      if (!next || equalBytes(next.writer, writer) || (await this.#byClinician(next, patient))) return hit;
      last = next;
    }
    if (!(await this.#byClinician(hit, patient))) return hit;
    const isErased = this.#connection.erased.has(toHex(last.id));
    let again: VersionLink | undefined;
    for (const found of isErased ? await this.#lookup.search(replacesKeyword(recordId)) : []) {
      const later = await this.#withoutRefiled(linkOf(found));
      if (await this.#byClinician(later, patient)) return hit;
      if (later.amendedBy === null && !this.#connection.erased.has(toHex(later.id))) again ??= later;
    }
    if (again)
      return {
        ...hit,
        upheld: { recordId: again.id, header: again.header, isErased: false, isUnlinked: true },
      };
    return { ...hit, upheld: { recordId: last.id, header: last.header, isErased } };
  }

  async #markCorrection(hit: Hit): Promise<Hit> {
    let first = linkOf(hit);
    while (first.previous !== null) {
      const earlier = await this.#find(first.previous);
      if (earlier === undefined) break;
      if (!equalBytes(earlier.writer, hit.writer)) {
        if (await this.#byClinician(hit, hit.patient)) break;
        if (await this.#byClinician(earlier, hit.patient))
          return this.#connection.erased.has(toHex(earlier.id)) ? hit : { ...hit, corrects: earlier.id };
      }
      first = earlier;
    }
    return hit;
  }

  async #byClinician({ writer }: Pick<Hit, 'writer'>, patient: Uint8Array): Promise<boolean> {
    return !equalBytes(writer, patient) && isClinicianKind(await this.#roleOf(writer));
  }

  async #roleOf(writer: Uint8Array): Promise<Person['role'] | undefined> {
    const name = toHex(writer);
    const answer =
      this.#roles.get(name) ??
      readRoles(this.#connection, [writer], this.#options).then((roles) => roles.get(name));
    this.#roles.set(name, answer);
    return await answer;
  }

  async #find(id: Uint8Array): Promise<VersionLink | undefined> {
    const link = await this.#read(id);
    return link && (await this.#withoutRefiled(link));
  }

  async #read(id: Uint8Array): Promise<VersionLink | undefined> {
    const hit = this.#hits.get(toHex(id));
    const known = hit ? linkOf(hit) : this.#lookup.known?.(id);
    if (known) return known;
    const { state, erased } = this.#connection;
    if (this.#batch === undefined) {
      const ids: Uint8Array[] = [];
      const read = Promise.resolve().then(() => {
        this.#batch = undefined;
        return state.read(ids.map(stateKeys.record), this.#options);
      });
      this.#batch = { ids, read };
    }
    this.#batch.ids.push(id);
    const record = readRecord((await this.#batch.read).get, id);
    if (record?.erasedHeight) erased.add(toHex(id));
    return record;
  }
}
