import { setImmediate } from 'node:timers/promises';
import { type PhrClient } from '#client/sdk';
import {
  ClientAccount,
  type OnChartFailure,
  type PatientDirectory,
  type TeamPatients,
} from '../account/account.ts';
import {
  EMPTY_CHART,
  indexResources,
  isInSummary,
  type ChartCache,
  type ChartScope,
  type ChartView,
  type ChartViews,
} from '../account/chart-cache.ts';
import { ChartPool } from '../account/chart-pool.ts';
import { fhirError } from '../fhir-error.ts';
import type { FhirCaller } from '../request-response.ts';
import { openPart } from './chart-part.ts';
import { indexBehind, Indexer, type IndexerInit } from './indexer.ts';
import type { Outline } from './outline.ts';
import { hasFullScope, PatientIndex, type TeamPeriod } from './patient-index.ts';

/**
 * Maximum number of patients whose records and keys stay in memory, and therefore that one request may open.
 */
const OPEN_PATIENTS_MAX = 1_000;
const OPEN_RECORDS_MAX = 20_000;

export interface TeamAccountInit extends Pick<IndexerInit, 'onFailure' | 'onProgress'> {
  /** Path of the index. */
  readonly file: string;
}

/** An institution's account: it serves the patients of the care teams that it is a member of. */
export class TeamAccount extends ClientAccount implements PatientDirectory {
  readonly directory: PatientDirectory = this;
  readonly #index: PatientIndex;
  readonly #indexer: Indexer;

  constructor(client: PhrClient, { file, ...listeners }: TeamAccountInit) {
    const index = new PatientIndex(file, client);
    const charts = new ChartPool(client, {
      patientsMax: OPEN_PATIENTS_MAX,
      recordsMax: OPEN_RECORDS_MAX,
      erasuresOf: (patient) => index.erasures(patient),
    });
    super(client, charts, listeners.onFailure);
    this.#index = index;
    this.#indexer = new Indexer({ client, index, charts, ...listeners });
  }

  async follow(): Promise<void> {
    await this.#indexer.follow();
  }

  async patients(caller: FhirCaller): Promise<readonly string[]> {
    const { patient } = caller.access;
    if (patient !== undefined) return (await this.serves(patient, caller)) ? [patient] : [];
    await this.#indexer.settle();
    return [...this.#index.patients.keys()].filter((one) => this.scopeOf(one, caller) !== undefined);
  }

  async serves(patient: string, caller: FhirCaller): Promise<boolean> {
    await this.#indexer.settle([patient]);
    return this.scopeOf(patient, caller) !== undefined;
  }

  scopeOf(patient: string, caller: FhirCaller): TeamPeriod['scope'] | undefined {
    const periods = this.#periods(patient, caller);
    return periods.length === 0 ? undefined : hasFullScope(periods) ? 'full' : 'summary';
  }

  async settle(): Promise<void> {
    await this.#indexer.settle();
  }

  async holders(terms: readonly string[]): Promise<string[]> {
    const previews = [...(await this.#indexer.previews())];
    const likely = previews.filter(([, preview]) => terms.some((term) => preview.terms.has(term)));
    if (previews.length > 0)
      await this.#indexer.settle([...this.#index.holders(terms), ...likely.map(([patient]) => patient)]);
    return this.#index.holders(terms);
  }

  async people(): Promise<ChartViews> {
    const previews = await this.#indexer.previews();
    return new Map(
      [...this.#index.patients].flatMap(([patient, { coverage }]) => {
        const people = previews.get(patient)?.chart ?? (coverage && this.#people(patient));
        return people ? [[patient, people] as const] : [];
      }),
    );
  }

  async narrow(patients: readonly string[], test: (outline: Outline) => boolean): Promise<string[]> {
    const passed: string[] = [];
    for (const patient of patients) {
      if (test(this.#index.outline(patient))) passed.push(patient);
      // Yield to the event loop, so that decrypting thousands of outlines does not block other requests.
      await setImmediate();
    }
    return passed;
  }

  coverage(scope: ChartScope): ChartView {
    // A search that did not wait for a record has ruled it out by its patient's details.
    const isComplete =
      this.#indexer.failed.size === 0 &&
      [...this.#index.gaps[scope]].every((patient) => this.#indexer.hasPreview(patient));
    return { ...EMPTY_CHART, height: this.#index.cursor?.height ?? 0, isComplete };
  }

  changedMs(patient: string): number {
    const entry = this.#index.patients.get(patient);
    return entry === undefined || entry.isStale ? Number.POSITIVE_INFINITY : entry.changedMs;
  }

  async teams(caller: FhirCaller): Promise<TeamPatients[]> {
    const stays = (await this.patients(caller)).flatMap((patient) =>
      this.#periods(patient, caller).map(({ team, sinceMs }) => ({ team, patient, sinceMs })),
    );
    const byTeam = Map.groupBy(stays, ({ team }) => team);
    return (this.#index.cursor?.teams ?? [])
      .filter(({ id }) => caller.access.principal.teams?.includes(id) ?? true)
      .map(({ id, name }) => ({ id, name, patients: byTeam.get(id) ?? [] }));
  }

  requireFew(count: number): void {
    if (count <= OPEN_PATIENTS_MAX) return;
    const advice = 'name a patient or an identifier, or use $export';
    throw fhirError(
      400,
      'too-costly',
      `this request concerns more than ${OPEN_PATIENTS_MAX} patients: ${advice}`,
    );
  }

  async views(
    patients: readonly string[],
    scope: ChartScope,
    caller: FhirCaller,
    onFailure?: OnChartFailure,
  ): Promise<ChartViews> {
    await this.#indexer.settle(patients);
    if (scope === 'person') return new Map(patients.map((patient) => [patient, this.#people(patient)]));
    this.requireFew(patients.length);
    return await this.loadEach(
      patients,
      (patient) => this.#chart(patient, caller, onFailure !== undefined),
      onFailure,
    );
  }

  override async close(): Promise<void> {
    await Promise.all([this.#indexer.stop(), super.close()]);
    this.#index.close();
  }

  #people(patient: string): ChartView {
    if (!this.#index.patients.has(patient)) return EMPTY_CHART;
    const people = this.#index.people(patient);
    return this.#indexer.failed.has(patient) ? { ...people, isComplete: false } : people;
  }

  async #chart(patient: string, caller: FhirCaller, isTolerant: boolean): Promise<ChartView> {
    // A patient can be discharged during a long request, such as an export.
    if (!this.#index.patients.has(patient)) return EMPTY_CHART;
    // A number or condition may have been looked up in this patient's outdated terms, so the request must not
    // proceed to a write.
    if (this.#indexer.failed.has(patient)) {
      this.#indexer.enqueue([patient]);
      if (!isTolerant) throw indexBehind("the latest changes to a patient's record could not be read yet");
    }
    const [cache, options] = [
      this.charts.get(patient),
      { ...caller, reports: 'on-disclosure', isTolerant } as const,
    ];
    const [index, { need }] = [this.#index, caller];
    const catalogue = need && index.catalogue(patient);
    if (need && !catalogue && index.isWhole(patient)) this.#indexer.enqueue([patient]);
    const reading = await cache.read(options);
    const chart = catalogue
      ? await openPart({ patient, index, catalogue, reading }, need, options)
      : await reading.whole(options);
    // The account may hold the whole record through a team that the caller is not in.
    return this.scopeOf(patient, caller) === 'summary' ? summaryOf(chart, cache) : chart;
  }

  /** The care periods that give the caller access to a patient. */
  #periods(patient: string, { access }: FhirCaller): readonly TeamPeriod[] {
    const entry = this.#index.patients.get(patient);
    if (entry?.coverage === undefined || (access.patient ?? patient) !== patient) return [];
    return entry.periods.filter(({ team }) => access.principal.teams?.includes(team) ?? true);
  }
}

function summaryOf(chart: ChartView, cache: ChartCache): ChartView {
  const { height, unavailable, unreadable, widen } = chart;
  const summaryKeys = new Set(cache.erasures.summaryKeys);
  return {
    ...indexResources([...chart.byKey.values()].filter(isInSummary)),
    erased: (chart.erased ?? []).filter(({ key }) => summaryKeys.has(key)),
    height,
    isComplete: false,
    lacksKeys: true,
    ...(unavailable && { unavailable }),
    ...(unreadable && { unreadable }),
    ...(widen && { widen: async (need, options) => summaryOf(await widen(need, options), cache) }),
  };
}
