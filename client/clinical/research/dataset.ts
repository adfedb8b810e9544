/** Builds a research export, one participant at a time. Every entry gets rows or is counted as an omission. */
import { concatBytes, sha256, toHex, utf8 } from '#crypto';
import { CATEGORIES } from '../category.ts';
import { elementsOf } from '../fhir/structure.ts';
import { exportedDate, GROUPED_AGE, type DateRule, type ResearchDates } from './dates.ts';
import { ResearchFiles, type ResearchWriters } from './files.ts';
import {
  convertEntry,
  surveyParticipant,
  type ConvertedResource,
  type ParticipantSource,
  type SourceEntry,
} from './participant.ts';
import { CohortStatistics, kAnonymity, type CohortRow, type CohortTrend } from './statistics.ts';
import type { OmissionReason, Row } from './tables.ts';

export { personFacts } from './participant.ts';

const CODE_BYTES = 12;
const DAYS_EARLIER_MAX = 365;
const DOCUMENT_TYPES = new Set(['DocumentReference', 'Composition', 'Binary']);

export interface ResearchParticipant extends ParticipantSource {
  /** 32 random bytes that give her code, her date shift and her entries' ids (45 CFR 164.514(c)). */
  readonly secret: Uint8Array;
  readonly cells?: Pick<Row<'participants'>, 'stable' | 'consent_by' | 'consent_basis' | 'gaps'>;
  readonly enrolledMs?: number;
  /** Whether her record was closed because of her death. */
  readonly hasDied?: boolean;
  /** Set for resources that name nobody, such as organisations. */
  readonly hasNoSubject?: boolean;
  readonly categories?: readonly string[];
  /** One reason for each shared entry that is not among `entries`. */
  readonly unopened?: readonly OmissionReason[];
}

interface Omission {
  readonly type: string;
  readonly reason: OmissionReason;
  /** The number of entries without a row. */
  entries: number;
  /** The number of values that are missing from exported entries. */
  values: number;
}

export interface DatasetSummary extends ReturnType<typeof kAnonymity> {
  /** The number of entries with rows, and how many of those lack a code and a name. */
  readonly exported: number;
  readonly uncoded: number;
  /** The number of NDJSON lines. */
  readonly written: number;
  readonly omissions: readonly Readonly<Omission>[];
  /** The shared categories that gave no row for some participants. */
  readonly emptyCategories: readonly { readonly category: string; readonly patients: number }[];
  /** The number of participants without any row, and how many of those shared documents, which are never converted. */
  readonly withoutRows: number;
  readonly onlyDocuments: number;
  readonly rows: readonly CohortRow[];
  readonly trends: readonly CohortTrend[];
}

type Person = Pick<CohortRow, 'person' | 'sex' | 'born'>;

export const participantCode = (secret: Uint8Array): string => toHex(secret.subarray(0, CODE_BYTES));

export class ResearchDataset {
  readonly #files: ResearchFiles;
  readonly #precision: ResearchDates;
  readonly #nowMs: number;
  readonly #statistics = new CohortStatistics();
  readonly #counts = { exported: 0, uncoded: 0, written: 0, withoutRows: 0, onlyDocuments: 0 };
  readonly #omissions = new Map<string, Omission>();
  readonly #empty = new Map<string, number>();
  /** The sex and year of birth of each person for whom they were shared. */
  readonly #groups: string[] = [];

  constructor(writers: ResearchWriters, dates: ResearchDates, nowMs: number) {
    this.#files = new ResearchFiles(writers, dates);
    this.#precision = dates;
    this.#nowMs = nowMs;
  }

  async add(participant: ResearchParticipant): Promise<void> {
    const { secret, enrolledMs } = participant;
    const dates = this.#dateRule(secret);
    const survey = await surveyParticipant(participant, this.#nowMs);
    const { facts, hasDetails } = survey;
    const who = {
      person: participantCode(secret),
      sex: facts.sex ?? '',
      born: exportedDate(facts.born, dates) ?? '',
    };
    const [deceased, died] = [
      facts.died !== undefined || participant.hasDied || undefined,
      exportedDate(facts.died, dates),
    ];
    const detailsFrom = hasDetails ? 'record' : participant.facts && 'enrolment';
    const death = died === undefined ? { deceasedBoolean: deceased } : { deceasedDateTime: died };
    const patient = {
      resourceType: 'Patient',
      id: who.person,
      gender: who.sex,
      birthDate: who.born,
      ...death,
    };
    this.#files.addResource(patient, { isZipOnly: detailsFrom === undefined });
    if (detailsFrom !== undefined) this.#groups.push(`${who.sex}/${who.born}`);

    const omissions = new Map<string, Omission>();
    const omit = (written: string, reason: OmissionReason, what: 'entries' | 'values'): void => {
      const type = elementsOf(written) === undefined ? 'Other' : written;
      for (const counts of [omissions, this.#omissions]) {
        const omission = counts.get(type + reason) ?? { type, reason, entries: 0, values: 0 };
        omission[what] += 1;
        counts.set(type + reason, omission);
      }
    };
    const empty = new Set<string>(
      CATEGORIES.filter(
        (name) => participant.categories?.includes(name) && (name !== 'demographics' || !hasDetails),
      ),
    );
    let exported = 0;
    for (const reason of participant.unopened ?? []) omit('Other', reason, 'entries');
    for await (const entry of participant.entries()) {
      const outcomes = convertEntry(entry, survey, dates);
      const kept = outcomes.filter((one) => typeof one !== 'string');
      const reasons = outcomes
        .flatMap((one) => (typeof one === 'string' ? one : (one.lost ?? [])))
        .filter((reason) => reason !== 'no-value');
      if (kept.length === 0) {
        omit(entry.resource.resourceType, reasons[0] ?? 'no-value', 'entries');
        continue;
      }
      for (const reason of reasons) omit(entry.resource.resourceType, reason, 'values');
      this.#addEntry(entry, kept, who, secret);
      empty.delete(entry.category ?? '');
      exported += 1;
    }

    for (const { values, ...omission } of omissions.values())
      this.#files.addRow({ table: 'omissions', person: who.person, ...omission, lost_values: values });
    for (const category of empty) this.#empty.set(category, (this.#empty.get(category) ?? 0) + 1);
    const omitted = [...omissions.values()].reduce((sum, { entries }) => sum + entries, 0);
    const hasDocuments = [...omissions.values()].some(({ type }) => DOCUMENT_TYPES.has(type));
    const noRows =
      exported > 0 || participant.hasNoSubject ? undefined : hasDocuments ? 'documents' : 'unknown';
    if (noRows) this.#counts.withoutRows += 1;
    if (noRows === 'documents') this.#counts.onlyDocuments += 1;
    this.#files.addRow({
      table: 'participants',
      ...who,
      ...participant.cells,
      status: 'taking-part',
      deceased,
      died,
      details_from: detailsFrom,
      enrolled: exportedDate(enrolledMs && new Date(enrolledMs).toISOString().slice(0, 10), dates),
      entries: exported + omitted,
      exported,
      omitted,
      empty_categories: [...empty].join(' '),
      no_rows: noRows,
    });
    this.#statistics.finishPerson(who);
  }

  /** Lists a participant without any of her data. Her code is left empty if it is unknown. */
  addAbsent(secret: Uint8Array | undefined, status: 'withdrawn' | 'ended' | 'unreadable'): void {
    this.#files.addRow({
      table: 'participants',
      person: secret && participantCode(secret),
      status,
      stable: secret && true,
    });
  }

  async finish(): Promise<DatasetSummary> {
    await this.#files.finish();
    return {
      ...this.#counts,
      written: this.#counts.written + this.#groups.length,
      ...kAnonymity(this.#groups),
      omissions: [...this.#omissions.values()],
      emptyCategories: [...this.#empty].map(([category, patients]) => ({ category, patients })),
      rows: this.#statistics.rows,
      trends: this.#statistics.trends(),
    };
  }

  #dateRule(secret: Uint8Array): DateRule {
    const drawn = new DataView(secret.buffer, secret.byteOffset).getUint32(CODE_BYTES);
    return {
      precision: this.#precision,
      daysEarlier: 1 + (drawn % DAYS_EARLIER_MAX),
      firstYear: new Date(this.#nowMs).getUTCFullYear() - GROUPED_AGE,
    };
  }

  #addEntry(
    source: SourceEntry,
    resources: readonly ConvertedResource[],
    who: Person,
    secret: Uint8Array,
  ): void {
    // Record ids are on the ledger, so an id that anybody could recompute would lead to the account.
    const entry = toHex(sha256(concatBytes(secret, utf8(source.id))).subarray(0, CODE_BYTES));
    for (const [i, { type, members, rows, doubts = [] }] of resources.entries()) {
      const tags = doubts.filter((doubt) => doubt !== false);
      const subject = type === 'AllergyIntolerance' || type === 'Immunization' ? 'patient' : 'subject';
      this.#files.addResource({
        resourceType: type,
        id: i === 0 ? entry : `${entry}-${i}`,
        meta: { tag: tags.map((code) => ({ system: 'urn:phr-mesh:doubt', code })) },
        [subject]: { reference: `Patient/${who.person}` },
        ...members,
      });
      const common = { person: who.person, entry, author: source.author, doubts: tags.join(' ') };
      for (const row of rows) {
        this.#files.addRow({ ...row, ...common });
        if (row.table !== 'measurements' || row.value === undefined || row.date === undefined) continue;
        this.#files.addValue({ ...row, ...who });
        this.#statistics.add(row, row.timeMs);
      }
    }
    this.#counts.exported += 1;
    this.#counts.written += resources.length;
    if (resources.some(({ rows }) => rows.some((row) => 'coding' in row && row.coding === 'uncoded')))
      this.#counts.uncoded += 1;
  }
}
