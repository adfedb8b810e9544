/** Reads files as an import does, and keeps their records in memory instead of storing them. */
import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import {
  documentReference,
  isObject,
  parseJsonKeepingDecimals,
  RecordsError,
  rejectText,
  retractedAmong,
  retractionIn,
  withOrigin,
  type ImportDocument,
  type ImportItem,
  type RejectCode,
  type Resource,
} from '#client/clinical';
import { UsageError, type CliIo } from '../../command.ts';
import { listImportInputs, type ImportInputFile } from './input-files.ts';
import {
  fileErrorAsSkipped,
  isAboutFiles,
  openImportFile,
  surveySteps,
  type ImportFileOptions,
} from './preview.ts';

/** Placeholder subject for readings from tables and devices, which name no patient. */
const NO_ACCOUNT = `Patient/${'0'.repeat(64)}`;
const RECORDS_MAX = 500_000;

export interface LeftOutLine extends Pick<Extract<ImportItem, { kind: 'reject' }>, 'about'> {
  /** "2", or "2 of a.csv" in a folder or an archive. */
  readonly line: string;
}

/** The parsed contents of one file or folder. */
export interface ReadRecords {
  readonly resources: Resource[];
  /** Resources that the source has deleted, each with the number of `resources` that precede the deletion. */
  readonly deleted: { readonly withdrawn: Resource; readonly position: number }[];
  /** The lines that an import would leave out, by reason. */
  readonly leftOut: Map<RejectCode, LeftOutLine[]>;
  /** Why a file, or the rest of it, could not be read. */
  readonly faults: string[];
  /** Problems in HL7 messages, with their line numbers. */
  readonly problems: string[];
  /** The problems for which a whole message was left out. */
  readonly refusals: string[];
}

export async function readRecords(
  name: string,
  answers: Omit<ImportFileOptions, 'subject' | 'signal'>,
  io: CliIo,
): Promise<ReadRecords> {
  const read: ReadRecords = {
    resources: [],
    deleted: [],
    leftOut: new Map(),
    faults: [],
    problems: [],
    refusals: [],
  };
  const stat = statSync(resolve(io.cwd, name), { throwIfNoEntry: false });
  if (stat === undefined) return { ...read, faults: ['there is no such file'] };
  if (stat.isFile() && stat.size === 0) return { ...read, faults: ['it is empty'] };
  try {
    const files = await listImportInputs(io.cwd, [name]);
    const stepDays = await surveySteps(files, answers, io.signal);
    const options = { ...answers, subject: NO_ACCOUNT, signal: io.signal, stepDays };
    for (const file of files) {
      const fault = await readFile(file, options, read, stat.isDirectory());
      if (fault !== undefined) read.faults.push(stat.isFile() ? fault : `${file.name}: ${fault}`);
    }
  } catch (error) {
    if (error instanceof UsageError) read.faults.push(error.message);
    else if (error instanceof Error && 'syscall' in error) read.faults.push('it cannot be read');
    else throw error;
  }
  return read;
}

/** @returns the problems found in the file */
async function readFile(
  file: ImportInputFile,
  options: ImportFileOptions,
  read: ReadRecords,
  isInFolder: boolean,
): Promise<string | undefined> {
  const before = read.resources.length;
  try {
    const { items, documents } = await openImportFile(file, options);
    for await (const item of items) take(item, read, isInFolder && !file.rest ? file.name : undefined);
    for (const document of documents) read.resources.push(await listingOf(document));
    return undefined;
  } catch (error) {
    if (!(error instanceof RecordsError)) throw error;
    if (error.code === 'not-a-bundle') return 'it contains no FHIR resource';
    if (error.code !== 'breaks-off' || error.facts['line'] === undefined)
      return fileErrorAsSkipped(error).text;
    const rest = read.resources.length > before ? '; only what comes before is shown' : '';
    return `the file is cut off at line ${error.facts['line']}${rest}`;
  }
}

/** Builds the record that an import would store for a PDF or a picture. */
async function listingOf(document: ImportDocument): Promise<Resource> {
  const { day, title, contentType } = await document.describe();
  const [date, period] = [`${day}T12:00:00Z`, { start: day, end: day }];
  const place = { id: crypto.randomUUID(), url: document.name, size: document.size };
  return documentReference({ ...place, subject: NO_ACCOUNT, title, contentType, date, period });
}

function lineOf(item: Extract<ImportItem, { kind: 'reject' }>, file: string | undefined): string {
  const path = [file, isAboutFiles(item) ? item.about?.column : item.part].filter(Boolean).join('/');
  return path === '' ? String(item.line) : `${item.line} of ${path}`;
}

function take(
  item: ImportItem,
  { resources, deleted, leftOut, problems, refusals }: ReadRecords,
  file?: string,
): void {
  if (resources.length >= RECORDS_MAX)
    throw new UsageError(`it has more than ${RECORDS_MAX} records, and only these are shown`);
  if (item.kind === 'record') {
    const json = parseJsonKeepingDecimals(new TextDecoder().decode(item.bytes));
    if (isObject(json)) resources.push(withOrigin(json as Resource, item.origin));
    if (item.unread) resources.push(item.unread);
  } else if (item.kind === 'reject' && ['hl7-refused', 'hl7-problem'].includes(item.code)) {
    const text = `line ${lineOf(item, file)}: ${rejectText(item.code, item.about)}`;
    problems.push(text);
    if (item.code === 'hl7-refused') refusals.push(text);
  } else if (item.kind === 'reject') {
    const code = item.code === 'not-json' ? 'not-a-resource' : item.code;
    const lines = leftOut.get(code) ?? [];
    lines.push({ line: lineOf(item, file), ...(item.about && { about: item.about }) });
    leftOut.set(code, lines);
    const withdrawn = retractionIn(item);
    if (withdrawn !== undefined) deleted.push({ withdrawn, position: resources.length });
  }
}

/** Merges the resources of these files, as if they were imported in this order. */
export const joinRecords = (files: readonly ReadRecords[]): Resource[] =>
  files.reduce<Resource[]>((before, { resources, deleted }) => {
    const all = [...before, ...resources];
    if (deleted.length === 0) return all;
    const byId = Map.groupBy(all.entries(), ([, one]) => one['id']);
    const gone = new Set(
      deleted.flatMap(({ withdrawn, position }) => {
        const namesakes = byId.get(withdrawn['id']) ?? [];
        const earlier = namesakes.filter(([i]) => i < before.length + position).map(([, one]) => one);
        return retractedAmong(earlier, withdrawn);
      }),
    );
    return all.filter((one) => !gone.has(one));
  }, []);
