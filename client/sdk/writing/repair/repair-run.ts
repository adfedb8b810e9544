/** One run of the repair step: what it reads, which shares it serves, and the two things that it can write. */
import { fromHex, recordIdOf, toHex } from '#crypto';
import { monthAt, parseResource, purposeOf } from '#client/clinical';
import { isLedgerRefusal } from '#node/api';
import type { ChartContext } from '../../reading/entries/context.ts';
import { CopyFinder } from '../../reading/entries/copy-finder.ts';
import type { RecordQuery } from '../../reading/entries/source.ts';
import { findKeyRecords } from '../../reading/checkpoint/key-records.ts';
import { idOf } from '../../reading/checkpoint/key-sources.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { distinct, placed, type Placement } from '../../records/store/placement.ts';
import { entryIdOf, originalOf, readRefiled } from '../../records/store/refiled.ts';
import { resourceRecord } from '../../records/store/resource-record.ts';
import { isLabel, type QueuedRecord } from '../../records/store/seal-and-upload.ts';
import { isReplaced } from '../../records/store/versions.ts';
import type { Hit } from '../../records/search/search.ts';
import { withFreshState, type CallOptions } from '../../network/transport/call-options.ts';
import { isWithheld, setMarks, type Marks } from '../../records/marks/marks.ts';
import { isClinicalCompartment } from '../../records/sharing/treating-scope.ts';
import { hasLiveGrants } from '../../records/sharing/given-shares.ts';

export type RepairContext = Pick<ChartContext, 'client' | 'records' | 'now'>;

/** A share that is in force, or about to be given. */
export interface RepairedShare {
  /** Without `months`, all months of the categories. */
  readonly scope: readonly { readonly categories: readonly string[]; readonly months?: readonly string[] }[];
  /** Empty until the share is given. */
  readonly grants: readonly Uint8Array[];
  /** When it was given. */
  readonly timeMs: number;
  readonly height: number;
  /** The delegate of a treating share. */
  readonly treatedBy?: Uint8Array | undefined;
  /** A running study, which gains nothing from a repair. */
  readonly isFrozen: boolean;
  /** A study that is about to be given, whose current entries include no ended ones. */
  readonly isStudy?: boolean;
  /** Whether its issuer left months out, and whether she added current entries. A given share says only if it left none out. */
  readonly isLimited?: boolean;
  readonly includeCurrent?: boolean;
  /** Whether it leaves out undated records, although its scope names no months. */
  readonly lacksUndated?: boolean;
  /** The hex ids of the records that are withheld from this share alone. */
  readonly withheld: Set<string>;
}

/** A stored record, and the compartments of the version that it needs. */
export interface Refiling {
  readonly record: OpenedRecord;
  readonly placement: Omit<Placement, 'labels'>;
  readonly keywords: readonly string[];
  /** The hex ids of the entries that it ends, if the version is only for the shares that open one of them. */
  readonly ended?: readonly string[];
}

/** Whether a share has one of these compartments. */
export const reaches = ({ scope }: RepairedShare, { categories, months }: Refiling['placement']): boolean =>
  scope.some(
    (one) =>
      one.categories.some((name) => categories.includes(name)) &&
      (one.months?.some((month) => months.includes(month)) ?? true),
  );

export const categoriesOf = ({ scope }: RepairedShare): string[] => [
  ...new Set(scope.flatMap(({ categories }) => categories)),
];

export class RepairRun {
  readonly context: RepairContext;
  readonly patient: Uint8Array;
  readonly options: CallOptions;
  readonly live: RepairedShare[] = [];
  /** How many versions this run has written. */
  refiled = 0;
  readonly #finder: CopyFinder;
  readonly #searches = new Map<string, readonly Hit[]>();
  #marks: Marks = { isInForce: false, all: new Map(), ofShare: new Map(), delegated: [] };
  #canMark: boolean | undefined;
  #keyRecords: readonly OpenedRecord[] | undefined;

  private constructor(context: RepairContext, patient: Uint8Array, options: CallOptions) {
    this.context = context;
    this.patient = patient;
    this.options = options;
    this.#finder = new CopyFinder(context.records, this.options);
  }

  static async begin(context: RepairContext, options: CallOptions): Promise<RepairRun> {
    const run = new RepairRun(context, await context.records.source.patient(options), options);
    await run.#readShares();
    return run;
  }

  async #readShares(): Promise<void> {
    const { patient, options } = this;
    const { sharing, records } = this.context.client;
    this.#marks = await records.marks({ patient }, options);
    if (!hasLiveGrants(await sharing.currentGrantsOf(patient, options), this.context.now())) return;
    const shares = (await sharing.currentShares(patient, options)).filter(({ state }) => state === 'running');
    const roles = await records.writerRoles(
      shares.map(({ delegate }) => ({ writer: delegate })),
      options,
    );
    for (const { parts, delegate, terms, timeMs, mayTreat, isWholeHistory } of shares) {
      const grants = parts.map(({ id }) => id);
      this.live.push({
        // Terms that 0.3.0 recorded do not say whether undated records are shared.
        scope:
          terms?.scope.map((one) => (terms.isExact ? one : { ...one, months: [...one.months, 'all'] })) ?? [],
        grants,
        timeMs,
        height: parts[0]?.height ?? 0,
        ...(isWholeHistory && { isLimited: false }),
        treatedBy: mayTreat ? delegate : undefined,
        isFrozen:
          roles.get(toHex(delegate)) === 'researcher' || purposeOf(terms?.purpose ?? '')?.code === 'HRESCH',
        withheld: new Set(await this.readWithheld(grants)),
      });
    }
  }

  /** The hex ids of the records that the ledger withholds from a share alone. */
  async readWithheld(grants: readonly Uint8Array[]): Promise<string[]> {
    // The last part is marked last, so an interrupted repair is repeated.
    const grant = grants.at(-1);
    const marks =
      grant && (await this.context.client.records.marks({ patient: this.patient, grant }, this.options));
    return [...(marks?.ofShare ?? [])].flatMap(([id, mark]) => (mark === 'lifted' ? [] : id));
  }

  /** False if a later run may find more, because a record could not be fetched. */
  get isSettled(): boolean {
    return this.#finder.gaps.every(({ reason }) => reason !== 'unavailable');
  }

  get hasMarks(): boolean {
    return this.#marks.isInForce;
  }

  /** Whether this person can withhold records from a share. */
  async canMark(): Promise<boolean> {
    this.#canMark ??=
      this.hasMarks &&
      (await this.context.client.care.standing(this.patient, this.options)).acts.has('share');
    return this.#canMark;
  }

  /** Searches people's records, with their refiled versions. */
  async find(query: RecordQuery): Promise<readonly Hit[]> {
    const name = JSON.stringify(query);
    const hits =
      this.#searches.get(name) ??
      (await this.#finder.find({ ...query, isByPeople: true, withRefiled: true }));
    this.#searches.set(name, hits);
    return hits;
  }

  /** The hex ids of the records that have any of these keywords, among those in the categories of these hits. */
  async matching(hits: readonly Hit[], anyOf: readonly string[]): Promise<ReadonlySet<string>> {
    const categories = distinct(hits.map(({ compartment }) => compartment.category)).toSorted();
    return new Set(hits.length === 0 ? [] : (await this.find({ categories, anyOf })).map(idOf));
  }

  /** See `CopyFinder.open`. */
  async open(...args: Parameters<CopyFinder['open']>): Promise<readonly OpenedRecord[]> {
    return args[0].length === 0 ? [] : await this.#finder.open(...args);
  }

  /** Opens the sources of the key information that have no correction. The extracts need them all too. */
  async keyRecords(): Promise<readonly OpenedRecord[]> {
    if (this.#keyRecords === undefined) {
      const { hits } = await findKeyRecords(this.context.records, { part: 'key' }, this.options);
      this.#keyRecords = await this.open(hits.filter((hit) => !isReplaced(hit)));
    }
    return this.#keyRecords;
  }

  /** The records in a share's compartments by hex id, whatever their marks. Each hit names a shared compartment. */
  async inside({ scope }: Pick<RepairedShare, 'scope'>): Promise<Map<string, Hit>> {
    const found = new Map<string, Hit>();
    for (const { categories, months } of scope.toReversed())
      for (const hit of await this.find({ categories, ...(months && { months }) })) found.set(idOf(hit), hit);
    return found;
  }

  /** What the delegate can open, by `entryIdOf`. */
  async visible(share: RepairedShare): Promise<Map<string, Hit>> {
    const hits = [...(await this.inside(share)).values()].filter(
      (hit) => !share.withheld.has(idOf(hit)) && !this.isKeptOut(hit),
    );
    return new Map(hits.map((hit) => [entryIdOf(hit), hit]));
  }

  /** Whether a record is withheld from all shares. */
  isKeptOut({ recordId }: Pick<Hit, 'recordId'>): boolean {
    return isWithheld(this.#marks, recordId);
  }

  /** Whether a record is withheld from all shares without making any list incomplete. */
  isKeptOutSilently(hit: Hit): boolean {
    return this.#marks.all.get(idOf(hit)) === 'evidence';
  }

  /** Stops withholding records from all shares, if this person may. */
  async lift(hits: readonly Hit[]): Promise<void> {
    if (hits.length === 0 || !(await this.canMark())) return;
    const records = hits.map(({ recordId }) => recordId);
    await setMarks(this.context.client, { patient: this.patient, records, mark: 'lifted' }, this.options);
    const lifted = hits.map((hit) => [idOf(hit), 'lifted'] as const);
    this.#marks = { ...this.#marks, all: new Map([...this.#marks.all, ...lifted]) };
  }

  /** Whether a share leaves months out. An earlier release's share of all months has every earlier record, and no empty month but the last two. */
  async isLimited(share: RepairedShare): Promise<boolean> {
    if (share.isLimited !== undefined) return share.isLimited;
    const [categories, inside] = [categoriesOf(share), await this.inside(share)];
    if (categories.length === 0) return false;
    const all = await this.find({ categories });
    if (all.some((hit) => hit.height <= share.height && !inside.has(idOf(hit)))) return true;
    const given = new Date(share.timeMs);
    const months = [monthAt(Date.UTC(given.getUTCFullYear(), given.getUTCMonth() - 2))];
    for (const category of categories) {
      const place = { categories: [category], months };
      if (!reaches(share, place)) return false;
      if ((await this.#finder.find({ ...place, withRefiled: true })).length === 0) return true;
    }
    return false;
  }

  /** Withholds records from one share, or stops doing so. For a share that is not given yet, it only takes note. */
  async mark(share: RepairedShare, ids: readonly string[], isOut: boolean): Promise<void> {
    const changed = ids.filter((id) => share.withheld.has(id) !== isOut);
    if (changed.length === 0 || !(share.grants.length === 0 ? this.hasMarks : await this.canMark())) return;
    const marks = { patient: this.patient, records: changed.map(fromHex), grants: share.grants };
    await setMarks(this.context.client, { ...marks, mark: isOut ? 'evidence' : 'lifted' }, this.options);
    for (const id of changed) share.withheld[isOut ? 'add' : 'delete'](id);
  }

  /**
   * Writes a refiled version of each record, withheld beforehand from every running study but `owedTo`. The version of
   * an end is withheld instead from every share that lacks its entries.
   * @returns those that got none
   */
  async refile(wanted: readonly Refiling[], owedTo?: RepairedShare): Promise<Refiling[]> {
    if (wanted.length === 0) return [];
    const {
      patient,
      context: { client },
    } = this;
    const chains = await readRefiled(
      client,
      wanted.map(({ record }) => originalOf(record.hit).recordId),
      this.options,
    );
    // Versions form one chain, so nothing can be inserted before the patient's correction. Devices replace their own records.
    let versions = wanted
      .map((refiling, i) => {
        const { hit } = refiling.record;
        const last = chains[i]?.at(-1);
        return { refiling, hit, amends: last ? { recordId: last.id, header: last.header } : hit };
      })
      .filter(
        ({ hit, refiling: { record, placement } }) =>
          hit.amendedBy === null &&
          record.writerRole !== 'device' &&
          ![hit.compartment.category, ...placement.categories].some(
            (category) => isLabel(category) || !isClinicalCompartment({ ...hit.compartment, category }),
          ),
      );
    const hasEnds = wanted.some(({ ended }) => ended !== undefined);
    for (const share of this.live.filter((one) => hasEnds || (one.isFrozen && one !== owedTo))) {
      const visible = await this.visible(share);
      const mayReachAny = share.scope.length === 0 || categoriesOf(share).some(isLabel);
      const isOwed = ({ ended }: Refiling): boolean =>
        ended?.some((id) => visible.has(id)) ?? (!share.isFrozen || share === owedTo);
      const gained = new Set(
        versions.filter(
          ({ hit, refiling }) =>
            !visible.has(entryIdOf(hit)) &&
            !isOwed(refiling) &&
            (mayReachAny || reaches(share, refiling.placement)),
        ),
      );
      if (gained.size > 0 && !(await this.canMark())) versions = versions.filter((one) => !gained.has(one));
      await this.mark(
        share,
        [...gained].map(({ amends }) => toHex(recordIdOf(patient, client.keys.id, amends.recordId))),
        true,
      );
    }
    const left = new Set(wanted);
    const unsent = versions.map(({ refiling }) => refiling).values();
    const onUploaded = (): void => {
      const { value } = unsent.next();
      if (value) left.delete(value);
    };
    const records = versions.map(({ refiling, amends }) => refiledRecord(refiling, amends));
    try {
      if (records.length > 0)
        await withFreshState(this.options, (fresh) =>
          client.records.upload({ patient, records, onUploaded }, fresh),
        );
    } catch (error) {
      if (!isLedgerRefusal(error, 'not-a-reader', 'not-permitted', 'too-many-writers')) throw error;
    }
    this.refiled += wanted.length - left.size;
    this.#searches.clear();
    return [...left];
  }
}

function refiledRecord(
  { record, placement, keywords: added }: Refiling,
  amends: Pick<Hit, 'recordId' | 'header'>,
): QueuedRecord {
  const { resource: bytes, mediaType, origin, hit } = record;
  const { category, period: month } = hit.compartment;
  const stored = record.keywords.map(({ keyword }) => keyword);
  // Derive the keywords again, because the ranges of a value get coarser when there are more slots.
  const { keywords } = resourceRecord(parseResource(bytes), { bytes, category, month, keywords: stored });
  const version = {
    resource: bytes,
    mediaType,
    category,
    month,
    keywords: [...added, ...keywords],
    ...(origin && { origin }),
  };
  // Without labels of its own it keeps its predecessor's. It has no new values, so it raises no alert.
  const { labels: _, ...filed } = placed<QueuedRecord>(version, { ...placement, labels: [] });
  return { ...filed, amends, nonce: amends.recordId, urgent: [] };
}
