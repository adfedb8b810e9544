/**
 * Index of the patients in the care of a server's teams: their demographics, and the ids and identifiers in
 * their records.
 */
import { BoundedMap } from '#base';
import type { Scope } from '#crypto';
import type { ChartVersion, PhrClient } from '#client/sdk';
import {
  indexResources,
  type BuiltChart,
  type ChartView,
  type ErasureMemory,
} from '../account/chart-cache.ts';
import { buildResourceView, type ResourceView } from '../account/resource-view.ts';
import type { Additions } from './additions.ts';
import { catalogueOf, type Catalogue } from './catalogue.ts';
import { IndexFile } from './index-file.ts';
import { outlineOf, type Outline } from './outline.ts';
import { catalogueWith, erasuresWith, extendRecent, type RecentAdditions } from './recent-additions.ts';
import { chartTerms } from './terms.ts';

/** Maximum number of decrypted catalogues. One of ten years takes about a megabyte. */
const CATALOGUES_MAX = 64;

export interface TeamPeriod {
  readonly team: string;
  readonly scope: Scope;
  readonly sinceMs: number;
  readonly untilMs: number | null;
}

export interface IndexedPatient {
  readonly periods: readonly TeamPeriod[];
  /** Whether the patient's record has changed since it was indexed. */
  readonly isStale: boolean;
  /** An upper bound for the ledger time of the last change to the patient's record or care. */
  readonly changedMs: number;
  /**
   * How much of the record could be read. Absent until the record is first opened; the patient is not served
   * until then.
   */
  readonly coverage?: 'all' | 'person' | 'part';
  /** The block up to which the record is indexed. */
  readonly height?: number;
  /** Whether something older than `height` may have changed, as after an erasure. */
  readonly mustReread?: boolean;
  /** The chart's version when the ledger last listed the patient as changed. */
  readonly version?: ChartVersion | undefined;
}

/** The last block that the index has processed, and the account's teams at that block. */
export interface IndexCursor {
  readonly term: number;
  readonly height: number;
  readonly timeMs: number;
  /** `profile` links to the block that holds the name. */
  readonly teams: readonly { readonly id: string; readonly name: string; readonly profile?: string }[];
}

interface Rows {
  cursor: IndexCursor;
  patient: IndexedPatient;
  people: Pick<ResourceView, 'key' | 'kept'>[];
  erasures: ErasureMemory;
  outline: Outline;
  catalogue: Catalogue;
  /** Completes `catalogue` and `erasures`. */
  recent: RecentAdditions | null;
}

export const hasFullScope = (periods: readonly TeamPeriod[]): boolean =>
  periods.some(({ scope }) => scope === 'full');

export class PatientIndex {
  readonly #file: IndexFile<Rows>;
  readonly #account: Uint8Array;
  readonly #patients = new Map<string, IndexedPatient>();
  readonly #people = new Map<string, ReturnType<typeof indexResources>>();
  readonly #catalogues = new BoundedMap<string, Catalogue>(CATALOGUES_MAX);
  /** Patients whose demographics (`person`) or whole records (`all`) may not be fully indexed. */
  readonly gaps = { person: new Set<string>(), all: new Set<string>() };
  #cursor: IndexCursor | undefined;

  constructor(file: string, client: Pick<PhrClient, 'keys' | 'chainId'>) {
    this.#account = client.keys.id;
    this.#file = new IndexFile(file, client);
    this.#cursor = this.#file.get('cursor', '');
    for (const [patient, entry] of this.#file.list('patient')) this.#note(patient, entry);
  }

  get cursor(): IndexCursor | undefined {
    return this.#cursor;
  }

  get patients(): ReadonlyMap<string, IndexedPatient> {
    return this.#patients;
  }

  /** The patients whose records have any of these terms. */
  holders(terms: readonly string[]): string[] {
    return [...new Set(terms.flatMap((term) => this.#file.namesWith(term)))];
  }

  has(patient: string, term: string): boolean {
    return this.#file.hasTerm(patient, term);
  }

  /** Whether the whole record was indexed, and nothing in it has changed since, apart from additions. */
  isWhole(patient: string): boolean {
    const entry = this.#patients.get(patient);
    return entry?.coverage === 'all' && !entry.mustReread;
  }

  /** Undefined if the record must be read again. An index of 0.10.0 has no catalogues. */
  catalogue(patient: string): Catalogue | undefined {
    if (!this.isWhole(patient)) return undefined;
    const catalogue = this.#catalogues.get(patient) ?? this.#readCatalogue(patient);
    if (catalogue === undefined || catalogue.height !== this.#patients.get(patient)?.height) return undefined;
    this.#catalogues.delete(patient);
    this.#catalogues.set(patient, catalogue);
    return catalogue;
  }

  /** The Patient resources in a record. */
  people(patient: string): ChartView {
    const indexed =
      this.#people.get(patient) ??
      indexResources(
        (this.#file.get('people', patient) ?? []).map((one) => buildResourceView({ ...one, patient })),
      );
    this.#people.set(patient, indexed);
    return { ...indexed, height: this.#cursor?.height ?? 0, isComplete: !this.gaps.person.has(patient) };
  }

  outline(patient: string): Outline {
    return this.#file.get('outline', patient) ?? [];
  }

  erasures(patient: string): ErasureMemory | undefined {
    const [earlier, recent] = [this.#file.get('erasures', patient), this.#file.get('recent', patient)];
    return earlier && recent ? erasuresWith(earlier, recent) : earlier;
  }

  /** Moves the cursor, after deleting everything about the `dropped` patients and then storing the `changed` ones. */
  advance(
    cursor: IndexCursor,
    dropped: readonly string[],
    changed: ReadonlyMap<string, IndexedPatient>,
  ): void {
    this.#file.transaction(() => {
      for (const patient of dropped) this.#file.delete(patient);
      for (const [patient, entry] of changed) this.#file.put('patient', patient, entry);
      this.#file.put('cursor', '', cursor);
    });
    if (dropped.length > 0) this.#file.scrub();
    for (const patient of dropped)
      for (const held of [this.#patients, this.#people, this.#catalogues, this.gaps.person, this.gaps.all])
        held.delete(patient);
    for (const [patient, entry] of changed) this.#note(patient, entry);
    this.#cursor = cursor;
  }

  putRecord(patient: string, entry: IndexedPatient, chart: BuiltChart, erasures: ErasureMemory): void {
    const catalogue = catalogueOf(chart);
    this.#file.transaction(() => {
      this.#file.put('patient', patient, entry);
      this.#file.put('people', patient, peopleRows(chart.byKey.values()));
      this.#file.put('erasures', patient, erasures);
      this.#file.put('outline', patient, outlineOf(chart));
      this.#file.put('catalogue', patient, catalogue);
      this.#file.put('recent', patient, null);
      this.#file.setTerms(patient, chartTerms(chart, this.#account));
    });
    if (erasures.erased.length > 0) this.#file.scrub();
    this.#people.delete(patient);
    this.#catalogues.set(patient, catalogue);
    this.#note(patient, entry);
  }

  /** Adds new resources and versions to a record that is indexed already. */
  extendRecord(patient: string, entry: IndexedPatient, additions: Additions, erasures: ErasureMemory): void {
    const { added, catalogue } = additions;
    const [chart, people] = [indexResources(added), peopleRows(added)];
    this.#file.transaction(() => {
      this.#file.put('patient', patient, entry);
      if (people.length > 0) {
        const others = this.#file.get('people', patient)?.filter(({ key }) => !chart.byKey.has(key));
        this.#file.put('people', patient, [...people, ...(others ?? [])]);
      }
      const recent = extendRecent(this.#file.get('recent', patient) ?? undefined, additions, erasures);
      this.#file.put('recent', patient, recent ?? null);
      if (recent === undefined) {
        this.#file.put('erasures', patient, erasures);
        this.#file.put('catalogue', patient, catalogue);
      }
      this.#file.put('outline', patient, outlineOf(chart, this.outline(patient)));
      this.#file.addTerms(patient, chartTerms(chart, this.#account));
    });
    if (people.length > 0) this.#people.delete(patient);
    this.#catalogues.set(patient, catalogue);
    this.#note(patient, entry);
  }

  /** @param onLoss is called once every record is marked to be read again, because a repair has lost rows */
  repairWhenDamaged(onLoss: () => void): void {
    this.#file.repairWhenDamaged(() => {
      const all = [...this.#patients].map(
        ([patient, entry]) => [patient, { ...entry, isStale: true, mustReread: true }] as const,
      );
      if (this.#cursor) this.advance(this.#cursor, [], new Map(all));
      onLoss();
    });
  }

  close(): void {
    this.#file.close();
  }

  #readCatalogue(patient: string): Catalogue | undefined {
    const [earlier, recent] = [this.#file.get('catalogue', patient), this.#file.get('recent', patient)];
    return earlier && recent ? catalogueWith(earlier, recent) : earlier;
  }

  #note(patient: string, entry: IndexedPatient): void {
    const { coverage = 'part', periods } = entry;
    this.#patients.set(patient, entry);
    const isWhole = coverage === 'all' && periods.every(({ scope }) => scope === 'full');
    this.gaps.all[isWhole ? 'delete' : 'add'](patient);
    this.gaps.person[coverage === 'part' ? 'add' : 'delete'](patient);
  }
}

const peopleRows = (views: Iterable<ResourceView>): Rows['people'] =>
  [...views]
    .filter(({ resource }) => resource.resourceType === 'Patient')
    .map(({ key, kept, link }) => {
      const versions = kept.versions.map(({ resource, timeMs, recordId }) => ({
        resource: link(resource),
        timeMs,
        ...(recordId !== undefined && { recordId }),
      }));
      return { key, kept: { ...kept, versions } };
    });
