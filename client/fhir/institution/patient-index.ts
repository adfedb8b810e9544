/**
 * Index of the patients in the care of a server's teams: their demographics, and the ids and identifiers in
 * their records.
 */
import type { Scope } from '#crypto';
import type { PhrClient } from '#client/sdk';
import { indexResources, type ChartView, type ErasureMemory } from '../account/chart-cache.ts';
import { buildResourceView, type ResourceView } from '../account/resource-view.ts';
import { IndexFile } from './index-file.ts';
import { outlineOf, type Outline } from './outline.ts';
import { chartTerms } from './terms.ts';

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
}

/** The last block that the index has processed, and the account's teams at that block. */
export interface IndexCursor {
  readonly term: number;
  readonly height: number;
  readonly timeMs: number;
  readonly teams: readonly { readonly id: string; readonly name: string }[];
}

interface Rows {
  cursor: IndexCursor;
  patient: IndexedPatient;
  people: Pick<ResourceView, 'key' | 'kept'>[];
  erasures: ErasureMemory;
  outline: Outline;
}

export const hasFullScope = (periods: readonly TeamPeriod[]): boolean =>
  periods.some(({ scope }) => scope === 'full');

export class PatientIndex {
  readonly #file: IndexFile<Rows>;
  readonly #account: Uint8Array;
  readonly #patients = new Map<string, IndexedPatient>();
  readonly #people = new Map<string, ReturnType<typeof indexResources>>();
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
    return this.#file.get('erasures', patient);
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
      for (const held of [this.#patients, this.#people, this.gaps.person, this.gaps.all])
        held.delete(patient);
    for (const [patient, entry] of changed) this.#note(patient, entry);
    this.#cursor = cursor;
  }

  putRecord(patient: string, entry: IndexedPatient, chart: ChartView, erasures: ErasureMemory): void {
    const people = [...chart.byKey.values()]
      .filter(({ resource }) => resource.resourceType === 'Patient')
      .map(({ key, kept, link }) => {
        const versions = kept.versions.map(({ resource, timeMs, recordId }) => ({
          resource: link(resource),
          timeMs,
          ...(recordId !== undefined && { recordId }),
        }));
        return { key, kept: { ...kept, versions } };
      });
    this.#file.transaction(() => {
      this.#file.put('patient', patient, entry);
      this.#file.put('people', patient, people);
      this.#file.put('erasures', patient, erasures);
      this.#file.put('outline', patient, outlineOf(chart));
      this.#file.setTerms(patient, chartTerms(chart, this.#account));
    });
    if (erasures.erased.length > 0) this.#file.scrub();
    this.#people.delete(patient);
    this.#note(patient, entry);
  }

  close(): void {
    this.#file.close();
  }

  #note(patient: string, entry: IndexedPatient): void {
    const { coverage = 'part', periods } = entry;
    this.#patients.set(patient, entry);
    const isWhole = coverage === 'all' && periods.every(({ scope }) => scope === 'full');
    this.gaps.all[isWhole ? 'delete' : 'add'](patient);
    this.gaps.person[coverage === 'part' ? 'add' : 'delete'](patient);
  }
}
