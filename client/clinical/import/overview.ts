/** Summarises what a file contains, for review before it is imported. */
import { vitalSignOfPart } from '../measurement/flags.ts';
import { RecordsError, type RecordsErrorCode } from '../records-error.ts';
import {
  TABLE_DOUBTS,
  type ImportFormat,
  type ImportItem,
  type RejectCode,
  type RejectDetails,
} from './import-item.ts';
import { previewDocument, type DocumentPreview, type KnownPatients } from './documents/import-document.ts';
import { exceededLimit, type ImportLimit } from './limits.ts';
import type { OpenedFile } from './open-records.ts';
import { FilePeople, type FilePerson } from './file-people.ts';
import type { JsonObject } from '../resource.ts';
import type { ImportQuestion, ImportTable } from './questions.ts';
import { compareStated, statedPerson } from './stated-person.ts';
import { Readability } from './readability.ts';
import { previewResource, quantityUnit } from './record-preview.ts';

/** Maximum number of kinds listed by name; the rest are counted together. */
const KINDS_MAX = 200;
const LEFT_OUT_MAX = 200;
const DOCUMENTS_MAX = 200;
/** Remarks about records that are stored. */
const ABOUT_STORED: RejectCode[] = ['document-alone', 'hl7-problem', 'alert-limits', ...TABLE_DOUBTS];

/** All records of one kind in a file. */
export interface ImportKindSummary {
  readonly what: string;
  readonly unit?: string;
  readonly count: number;
  /** The first and last times, as written; omitted if no record has a time. */
  readonly first?: string;
  readonly last?: string;
}

export interface SkippedImportItem {
  readonly line: number;
  readonly code: RejectCode;
  readonly about?: RejectDetails;
  readonly part?: string;
}

/** A summary of a file's contents, made before anything is stored. */
export interface ImportOverview {
  readonly format: ImportFormat;
  /** The number of records, including documents. */
  readonly records: number;
  /** Previews of the first few files that are imported as documents. */
  readonly documents: readonly DocumentPreview[];
  readonly documentCount: number;
  readonly duplicates: number;
  readonly kinds: readonly ImportKindSummary[];
  /** The subjects that the records name. Empty for data from a device or an app, which is about its owner. */
  readonly people: readonly FilePerson[];
  /** The file's tables, with what each column is read as. */
  readonly tables: readonly ImportTable[];
  /** Everything that the user has yet to answer about them. */
  readonly questions: readonly ImportQuestion[];
  readonly leftOut: readonly SkippedImportItem[];
  /** The number of values and records left out; `leftOut` lists the reasons. */
  readonly leftOutCount: number;
  /**
   * The number of `records` that are converted from another FHIR version, and the number that cannot be read
   * safely.
   */
  readonly readability?: Pick<Readability, 'converted' | 'unsafe'>;
  /** The error that stopped reading early. The counts cover only the part before it. */
  readonly failure?: {
    readonly code: RecordsErrorCode;
    readonly line?: number;
    readonly limit?: ImportLimit;
  };
}

/** Builds an import overview, one item at a time. */
export class ImportOverviewBuilder {
  readonly people = new FilePeople();
  readonly #kinds = new Map<string, { -readonly [K in keyof ImportKindSummary]: ImportKindSummary[K] }>();
  readonly #leftOut: SkippedImportItem[] = [];
  readonly #subject: string;
  readonly #readability = new Readability();
  #records = 0;
  #duplicates = 0;
  #leftOutCount = 0;

  /** @param subject the importer, who is the subject of the records that the import generates */
  constructor(subject: string) {
    this.#subject = subject.replace(/^.*\//, '');
  }

  add(item: ImportItem): void {
    if (item.kind === 'duplicate') this.#duplicates += 1;
    else if (item.kind === 'reject') {
      if (!ABOUT_STORED.includes(item.code)) this.#leftOutCount += item.about?.count ?? 1;
      this.people.addSkipped(item);
      const { line, code, about, part } = item;
      // Questions come at the end of a table, so each reason is listed at least once.
      if (this.#leftOut.length < LEFT_OUT_MAX || !this.#leftOut.some((one) => one.code === code))
        this.#leftOut.push({ line, code, ...(about && { about }), ...(part !== undefined && { part }) });
    } else {
      this.#records += 1;
      this.people.add(item);
      this.#readability.add(item.resource);
      const { what, time, type, ...preview } = previewResource(item.resource);
      // A bound such as "< 2.22 mmol/L" is previewed as text, and is counted with the numbers of its kind.
      const unit = preview.unit ?? quantityUnit(item.resource['valueQuantity']);
      const name = unit === undefined && vitalSignOfPart(item.resource) === undefined ? type : what;
      const key = `${name}|${unit ?? ''}`;
      const kind = this.#kinds.get(key) ?? { what: name, ...(unit === undefined ? {} : { unit }), count: 0 };
      kind.count += 1;
      if (time !== undefined && (kind.first === undefined || time < kind.first)) kind.first = time;
      if (time !== undefined && (kind.last === undefined || time > kind.last)) kind.last = time;
      if (this.#kinds.size < KINDS_MAX || this.#kinds.has(key)) this.#kinds.set(key, kind);
    }
  }

  /** @param known as `FilePeople.list` */
  view(format: ImportFormat, known: readonly JsonObject[] = []): ImportOverview {
    const { converted, unsafe } = this.#readability;
    return {
      format,
      records: this.#records,
      documents: [],
      documentCount: 0,
      duplicates: this.#duplicates,
      kinds: [...this.#kinds.values()].toSorted((a, b) => b.count - a.count),
      people: this.people.list(known, this.#subject),
      tables: [],
      questions: [],
      leftOut: this.#leftOut,
      leftOutCount: this.#leftOutCount,
      ...(converted + unsafe > 0 && { readability: { converted, unsafe } }),
    };
  }
}

/** Describes the error that stopped reading, and its position. */
export function importFailure(error: RecordsError): NonNullable<ImportOverview['failure']> {
  const { line } = error.facts;
  return { code: error.code, ...(typeof line === 'number' ? { line } : {}), ...exceededLimit(error) };
}

/**
 * Reads a whole file and summarises it without storing anything.
 *
 * @param subject FHIR reference of the importer
 * @param knownOf called if the file names people; returns the Patients that identify the owner of the target
 * record
 */
export async function buildImportOverview(
  { format, items, documents, form }: OpenedFile,
  subject: string,
  {
    onBytes,
    knownOf,
  }: { readonly onBytes?: (bytesRead: number) => void; readonly knownOf?: KnownPatients } = {},
): Promise<ImportOverview> {
  let loading: ReturnType<KnownPatients> | undefined;
  const known: KnownPatients = async () => (await (loading ??= knownOf?.())) ?? [];
  const count = new ImportOverviewBuilder(subject);
  let failure: ImportOverview['failure'];
  try {
    for await (const item of items) {
      count.add(item);
      onBytes?.(item.bytesRead);
    }
  } catch (error) {
    if (!(error instanceof RecordsError)) throw error;
    failure = importFailure(error);
  }
  for (const person of form.stated) count.people.addUnread(person);
  const namesAnybody = count.people.namesAnybody(subject.replace(/^.*\//, ''));
  const view = count.view(format, namesAnybody ? await known() : []);
  const previews: DocumentPreview[] = [];
  // One at a time, because a PDF is held in memory while it is read.
  for (const one of documents.slice(0, DOCUMENTS_MAX))
    previews.push(previewDocument(one, await one.describe(known)));
  return {
    ...view,
    tables: form.tables,
    questions: await Promise.all(form.questions.map((one) => withMatches(one, known))),
    records: view.records + documents.length,
    documents: previews,
    documentCount: documents.length,
    ...(failure && { failure }),
  };
}

async function withMatches(question: ImportQuestion, knownOf: KnownPatients): Promise<ImportQuestion> {
  if (question.answer !== 'people') return question;
  const known = await knownOf();
  const matches = Object.groupBy(question.choices, (name) => {
    const person = statedPerson({ name });
    return person ? compareStated(person, known) : 'unknown';
  });
  const { same: own = [], different = [], unsure = [] } = matches;
  // Beside her own name, one that only resembles it is a relative's.
  return { ...question, own, others: own.length > 0 ? [...different, ...unsure] : different };
}
