import type { Origin } from '../identity/origin.ts';
import type { Resource } from '../resource.ts';
import type { ImportLimit } from './limits.ts';
import type { SeekableFile } from './streams/seekable-file.ts';
import type { SpreadsheetEpoch } from './table/serial-date.ts';
import type { DateOrder } from './table/parse-time.ts';

/** Why one item of a file was not taken; the rest of the file goes on. */
export const REJECT_CODES = [
  'not-json',
  'not-a-resource',
  'ambiguous',
  'too-large',
  'bad-time',
  /** 46094: a day as a spreadsheet counts them, from one of two beginnings. */
  'date-number',
  'bad-value',
  'unit-unknown',
  'measure-unknown',
  'implausible',
  'bad-row',
  /** More cells than headings, so the values may have shifted. */
  'too-many-cells',
  'no-rows',
  /** A row of data above the first heading row. */
  'no-heading',
  /** A row with a time or a remark, but nothing measured. */
  'no-value',
  'formula-without-result',
  'sheet-hidden',
  /** What a device writes in place of a reading. */
  'device-error',
  /** One answer of the person mends these for a whole table. */
  'unit-missing',
  'zone-missing',
  'date-order-missing',
  /** A table about several people. */
  'person-missing',
  'column-unknown',
  /** The name of a vital sign with a qualifier that may make it something else: skin, room, target. */
  'column-qualified',
  /** An average or an extreme, which is no reading. */
  'column-summary',
  'not-a-reading',
  /** A systolic value without its diastolic one, or the reverse. */
  'half-pressure',
  /** "Lo" or "Hi" for a vital sign, which cannot be stored without a number. */
  'not-a-number',
  /** What a FHIR server says beside its records. */
  'server-remark',
  /** Of a history: there is a newer version in the file, or it was deleted. */
  'older-version',
  'deleted',
  /** The file is a page of several. */
  'more-pages',
  /** Of a clinical document: its entries stay in its text. */
  'document-alone',
  'hl7-refused',
  'hl7-unconverted',
  'hl7-problem',
  /** About a patient whose records were not asked for. */
  'other-person',
  /** In an export: a grant or an access, which belongs to the account that it was exported from. */
  'ledger-entry',
  /** A record names an attached file that neither the export nor the patient has. */
  'file-missing',
  /** In an archive. */
  'file-unknown',
  'file-damaged',
  'file-empty',
  /** Not lost, and only reported: what an operating system leaves in a folder, and a package's own table of contents. */
  'system-file',
  'package-file',
] as const;
export type RejectCode = (typeof REJECT_CODES)[number];

/**
 * Where an import stands, plain JSON for the caller to keep: everything up to and including the item that brought it
 * was handed over. An import that is given it reads the file again, says nothing of what was handed over, and goes on.
 */
export interface Checkpoint {
  readonly format: ImportFormat;
  /** Items handed over, of every kind. */
  readonly items: number;
  /** Of the items handed over, so that another file is not taken for this one. Hex. */
  readonly fingerprint: string;
}
export const IMPORT_FORMATS = [
  'bundle',
  'ndjson',
  'fhir-xml',
  'cda',
  'hl7',
  'apple-health',
  'ecg',
  'csv',
  'xlsx',
  'json',
  'zip',
] as const;
/** `folder`: several files that are imported together. */
export type ImportFormat = (typeof IMPORT_FORMATS)[number] | 'folder';

/** Where an item stands in its file. */
interface ItemPlace {
  /** Counts from 1. */
  readonly line: number;
  /** The file of an archive in which it stands. */
  readonly part?: string;
}

interface RecordItem extends ItemPlace {
  readonly kind: 'record';
  /** What is to be sealed: the original bytes of a FHIR resource, or those of an Observation made here. */
  readonly bytes: Uint8Array;
  readonly resource: Resource;
  /** The bytes that earlier releases may have made of the same row, so that a repeated import finds them. */
  readonly earlierForms?: readonly Uint8Array[];
  /** The address that a Bundle gives a Patient: others may name her by it. */
  readonly url?: string;
  /** Where a FHIR resource came from; to be stored beside it. */
  readonly origin?: Origin;
  /** Hex id of the record that one of our exports made this item from. */
  readonly copyOf?: string;
  /** The attached file that the resource names, if the export holds it; see `restoreFile`. */
  readonly contents?: SeekableFile;
  /** Whom the row of a table names: an own name, or what somebody is called on a device. */
  readonly person?: string;
}

interface RejectItem extends ItemPlace {
  readonly kind: 'reject';
  readonly code: RejectCode;
  readonly about?: RejectDetails;
  /** Of `deleted`: what an earlier import may have stored. */
  readonly withdraws?: Resource;
}

/** What a parser has found, before duplicates are sorted out by `key`, or by their bytes where there is none. */
export type ParsedItem = (RecordItem & { readonly key?: string }) | RejectItem;

/** What an importer yields, in the order of the file. */
export type ImportItem = (RecordItem | RejectItem | (ItemPlace & { readonly kind: 'duplicate' })) & {
  readonly checkpoint: Checkpoint;
  readonly bytesRead: number;
};

/** What a reason is about, for the person whose file it is; never for a log. */
export interface RejectDetails {
  /** Heading of the column, or type of the measure, as the file has it. */
  readonly column?: string;
  /** As the file has it. */
  readonly unit?: string;
  /** The word that makes a column something other than the vital sign that it names, or the fault in an HL7 message. */
  readonly qualifier?: string;
  /** Of values in this column, when it is more than one. */
  readonly count?: number;
  /** Units, people or dates of which the person may say one. */
  readonly choices?: readonly string[];
  /** Of `too-large`. */
  readonly limit?: ImportLimit;
}

/** What a file leaves open, said once by the person whose file it is. */
export interface ImportAnswers {
  /** Where times without a zone were written: an IANA name or an offset. */
  readonly zone?: string;
  /** For columns that name no unit; of one measure or column, or of every one that has it. */
  readonly units?: readonly { readonly measure?: string; readonly unit: string }[];
  readonly dateOrder?: DateOrder;
  /** Of dates that a spreadsheet left as numbers. */
  readonly daysSince?: SpreadsheetEpoch;
  /** What a column holds, by its heading. */
  readonly columns?: Readonly<Record<string, string>>;
  /** Patients of the file whose records are wanted, by their ids there; all when left out. */
  readonly people?: readonly string[];
}

export interface ImportOptions {
  readonly checkpoint?: Checkpoint;
  readonly signal?: AbortSignal;
}

/** Bytes of a file, in any pieces: a browser's `File.stream()`, a Node stream, a list. */
export type ByteSource = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

/** A file can have another name in every row; further ones are counted together. */
const WARNINGS_MAX = 2_000;

/** Collects warnings, so that each is reported once with its count. */
export class WarningCounter {
  readonly #warnings = new Map<
    string,
    { line: number; code: RejectCode; about: RejectDetails; count: number }
  >();

  add(code: RejectCode, line: number, details: RejectDetails): void {
    const named = `${code}|${details.column ?? ''}|${details.unit ?? ''}`;
    const hasRoom = this.#warnings.size < WARNINGS_MAX || this.#warnings.has(named);
    const [key, about] = hasRoom ? [named, details] : [code, {}];
    const known = this.#warnings.get(key);
    if (known) known.count += 1;
    else this.#warnings.set(key, { line, code, about, count: 1 });
  }

  *take(): Generator<ParsedItem> {
    for (const { line, code, about, count } of this.#warnings.values())
      yield { kind: 'reject', line, code, about: { ...about, ...(count > 1 ? { count } : {}) } };
    this.#warnings.clear();
  }
}
