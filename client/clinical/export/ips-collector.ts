import { toR4 } from '../fhir-versions/to-r4.ts';
import { xmlOriginalsOf } from '../cda/attached-cda.ts';
import { isDocument } from '../display/summary/document-sections.ts';
import { countFindings, type FindingCounts } from '../display/summary/patient-summary.ts';
import { isUnclassifiedFinding, keyInformationSectionFor } from '../meaning/sections.ts';
import { createRecordContext, ENGLISH_DISPLAY_MESSAGES, patientSummarySections } from '../display/index.ts';
import { containedKeyResults } from '../meaning/contained-results.ts';
import { resourceSubject } from '../meaning/record-context.ts';
import { originOf } from '../identity/origin.ts';
import { at, isObject, objectsOf, textOf, type Resource } from '../resource.ts';
import { linkSummaryEntries } from './ips-entries.ts';
import type { SummaryEntry } from './ips-composition.ts';
import { isLimitsResource } from '../laboratory/urgent-limits.ts';

/** The number of findings read at a time. */
const BATCH_SIZE = 512;
const UUID = /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;
/** Types that identify the record's patient. */
const WHOSE: ReadonlySet<string> = new Set(['Patient', 'Composition']);
/** Types for which a summary includes only the newest resource of each name. */
const FINDINGS: ReadonlySet<string> = new Set(['Observation', 'DiagnosticReport']);

type RecordInit = Omit<Parameters<typeof linkSummaryEntries>[1], 'nowMs'>;

/**
 * Computes the part of `linkSummaryEntries` that a summary needs without holding the whole record in memory,
 * since a lifetime of wearable data would not fit. It keeps only the key information, the newest finding
 * under each name, and all ids. The rest is re-read in batches, each resource with its other versions and its
 * references, so that it is interpreted as in the whole record.
 */
export class SummaryCollector<Name> {
  readonly #read: (name: Name) => readonly Resource[];
  readonly #nowMs: number;
  readonly #names: Name[] = [];
  /** Indexes into `#names`. */
  readonly #byId = new Map<string, number[]>();
  /** The reports and panels that list each id. They may hold a result's specimen, site or organism. */
  readonly #parents = new Map<string, number[]>();
  readonly #always: number[] = [];
  readonly #findings: number[] = [];
  /** A stub for each resource that holds only its subject. Identical stubs are shared. */
  readonly #subjects: Resource[] = [];
  readonly #stubs = new Map<string, Resource>();

  /** @param read returns the resources that were added under a name */
  constructor(read: (name: Name) => readonly Resource[], nowMs: number) {
    this.#read = (name) => read(name).map(toR4);
    this.#nowMs = nowMs;
  }

  add(name: Name, resources: readonly Resource[]): void {
    const place = this.#names.push(name) - 1;
    for (const resource of resources.map(toR4)) {
      const { resourceType } = resource;
      for (const id of ownIds(resource)) this.#byId.set(id, [...(this.#byId.get(id) ?? []), place]);
      for (const id of idsNamedIn([resource['result'], resource['hasMember']]))
        this.#parents.set(id, [...(this.#parents.get(id) ?? []), place]);
      this.#subjects.push(WHOSE.has(resourceType) ? resource : this.#stubOf(resource));
      if (
        WHOSE.has(resourceType) ||
        isDocument(resource) ||
        isLimitsResource(resource) ||
        isUnclassifiedFinding(resource) ||
        containedKeyResults(resource).length > 0 ||
        keyInformationSectionFor(resource)
      )
        this.#always.push(place);
      else if (FINDINGS.has(resourceType)) this.#findings.push(place);
    }
  }

  /** @param onStep receives the number of findings read so far, and the total */
  async record(
    { sharedAs, ...init }: RecordInit & { sharedAs?: Resource | undefined },
    onStep: (done: number, total: number) => Promise<void> | void = () => undefined,
  ): Promise<ReturnType<typeof linkSummaryEntries> & { findings: FindingCounts }> {
    const nowMs = this.#nowMs;
    // The record's patient is the subject of most resources, so the whole record is consulted.
    const known = init.known ?? createRecordContext(this.#subjects, { nowMs, sharedAs }).patient ?? undefined;
    const people = this.#always.filter((place) => this.#at(place).some(isPatient));
    const findings = { results: 0, vitals: 0 };
    const uncounted = new Set([...this.#always, ...this.#findings]);
    const recordOf = (places: readonly number[]) => {
      const found = this.#entriesOf([...people, ...places], init.freshUrl);
      const entries = [...found].map(([fullUrl, { resource }]) => ({ fullUrl, resource }));
      const record = linkSummaryEntries(entries, { ...init, known, nowMs });
      // Findings are counted here, the only place where all their versions are loaded. Only the newest
      // version counts.
      const fresh = new Set(places.filter((place) => uncounted.delete(place)));
      const { results, vitals } = countFindings(
        record.entries.flatMap(({ fullUrl, resource }) =>
          fresh.has(found.get(fullUrl)?.place ?? -1) ? [resource] : [],
        ),
      );
      findings.results += results;
      findings.vitals += vitals;
      return { found, record };
    };
    let newest: number[] = [];
    for (let from = 0; from < this.#findings.length; from += BATCH_SIZE) {
      const some = this.#findings.slice(from, from + BATCH_SIZE);
      const { found, record } = recordOf([...newest, ...some]);
      newest = namedIn(record, nowMs).flatMap((url) => found.get(url)?.place ?? []);
      await onStep(from + some.length, this.#findings.length);
    }
    return { ...recordOf([...this.#always, ...newest]).record, findings };
  }

  #at(place: number): readonly Resource[] {
    return this.#read(this.#names[place] as Name);
  }

  /**
   * The given resources, their other versions, their reports and everything they refer to, by full URL and in record order.
   */
  #entriesOf(places: readonly number[], freshUrl: () => string) {
    const read = new Map<number, readonly Resource[]>();
    const wanted = new Set(places);
    for (const place of wanted) {
      const resources = this.#at(place);
      read.set(place, resources);
      for (const id of resources.flatMap((one) => [
        textOf(one['id']) ?? '',
        ...idsNamedIn([one, xmlOriginalsOf(one).map((reference) => ({ reference }))]),
      ]))
        for (const other of this.#byId.get(id) ?? []) wanted.add(other);
      for (const id of resources.flatMap(ownIds))
        for (const parent of this.#parents.get(id) ?? []) wanted.add(parent);
    }
    const found = new Map<string, { resource: Resource; place: number }>();
    for (const [place, resources] of [...read].toSorted(([a], [b]) => a - b)) {
      for (const resource of resources) {
        const id = textOf(resource['id']) ?? '';
        const url = UUID.test(id) ? `urn:uuid:${id}` : freshUrl();
        // Two current entries can share an id, such as a stop and a later import of its prescription.
        const namesake = found.get(url);
        if (namesake) found.set(freshUrl(), namesake);
        found.set(url, { resource, place });
      }
    }
    return found;
  }

  #stubOf(resource: Resource): Resource {
    const subject = resourceSubject(resource);
    const isInside = textOf(at(subject, 'reference'))?.startsWith('#') === true;
    const isOther = originOf(resource).about === 'other';
    const contained = isInside && !isOther ? objectsOf(resource['contained']).filter(isPatient) : [];
    const stub = { resourceType: 'Basic', subject, contained };
    const key = JSON.stringify(stub);
    if (!this.#stubs.has(key)) this.#stubs.set(key, stub);
    return this.#stubs.get(key) ?? stub;
  }
}

const isPatient = (resource: Readonly<Record<string, unknown>>): boolean =>
  resource['resourceType'] === 'Patient';

const ownIds = (resource: Resource): string[] => [
  ...new Set([textOf(resource['id']) ?? [], idsNamedIn({ reference: originOf(resource).fullUrl })].flat()),
];

/** Full URLs of the resources that this record's summary includes. */
function namedIn(record: { patient: SummaryEntry; entries: SummaryEntry[] }, nowMs: number): string[] {
  const all = [record.patient, ...record.entries];
  const urls = new Map(all.map(({ fullUrl, resource }) => [fullUrl, resource]));
  const context = createRecordContext([...urls.values()], {
    nowMs,
    calendar: 'everywhere',
    urls,
    known: record.patient.resource,
  });
  const named = new Set(
    patientSummarySections(context, ENGLISH_DISPLAY_MESSAGES).flatMap(({ resources }) => resources),
  );
  return all.filter(({ resource }) => named.has(resource)).map(({ fullUrl }) => fullUrl);
}

/**
 * The ids targeted by references anywhere in a value: `Type/id`, with or without a base or version, or
 * `urn:uuid:id`.
 */
function idsNamedIn(value: unknown): string[] {
  if (Array.isArray(value)) return value.flatMap(idsNamedIn);
  if (!isObject(value)) return [];
  const reference = textOf(value['reference'])?.replace(/\/_history\/[^/]+$/, '');
  const own = reference?.replace(/^urn:uuid:|^.*\//, '') ?? [];
  return [own, ...Object.values(value).flatMap(idsNamedIn)].flat();
}
