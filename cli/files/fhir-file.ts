import { readFileSync, statSync } from 'node:fs';
import { basename } from 'node:path';
import { gunzipSync } from 'node:zlib';
import {
  bundleEntryRejections,
  convertFhirXml,
  importBundle,
  isObject,
  parseJsonKeepingDecimals,
  RecordsError,
  type Resource,
} from '#client/clinical';

const FILE_BYTES_MAX = 256 * 1024 * 1024;
const BUNDLE_DEPTH_MAX = 4;

/** What is wrong with a file, for whoever has it before her. */
export class FhirFileError extends Error {
  override readonly name = 'FhirFileError';
}

export interface FhirFile {
  readonly resources: Resource[];
  /** By the full URLs that a Bundle gives them. */
  readonly urls: Map<string, Resource>;
  /** Lines of an NDJSON file that are no resource, from 1. */
  readonly badLines: number[];
  /** Where a JSON file breaks off; what came before is whole. */
  brokenLine?: number;
  /** Records of a history that were deleted: nobody reads them. */
  deleted: number;
}

/** The resources of a file as people save it: Bundle, resource, list, NDJSON or XML; with a mark, in UTF-16, packed. @throws FhirFileError */
export async function readFhirFile(path: string): Promise<FhirFile> {
  const bytes = decompress(path);
  const text = decodeText(isMarkup(bytes) ? await parseJsonResources(bytes) : bytes).trim();
  if (text === '') throw new FhirFileError('it is empty');
  const file: FhirFile = { resources: [], urls: new Map(), badLines: [], deleted: 0 };
  const whole = tryParseJson(text);
  if (whole !== undefined) collect(whole, file, 0);
  else {
    for (const [i, line] of text.split(/\r?\n/).entries())
      if (line.trim() !== '' && !collect(tryParseJson(line), file, 0)) file.badLines.push(i + 1);
    if (file.resources.length === 0) await collectFromTruncated(text, file);
  }
  if (file.resources.length + file.deleted === 0) throw new FhirFileError('no FHIR resource is in it');
  return file;
}

/** @throws FhirFileError when it does not break off but is no JSON, or holds nothing before the break */
async function collectFromTruncated(text: string, file: FhirFile): Promise<void> {
  try {
    for await (const item of importBundle([new TextEncoder().encode(text)]))
      if (item.kind === 'record')
        collect(
          {
            resourceType: 'Bundle',
            entry: [{ fullUrl: item.url, resource: tryParseJson(new TextDecoder().decode(item.bytes)) }],
          },
          file,
          0,
        );
  } catch (error) {
    if (!(error instanceof RecordsError)) throw error;
    if (error.code !== 'breaks-off')
      throw new FhirFileError('it is neither JSON nor one JSON resource a line');
    const line = Number(error.facts['line']);
    if (file.resources.length === 0)
      throw new FhirFileError(`it breaks off in line ${line}, before the end of its first resource`);
    file.badLines.length = 0;
    file.brokenLine = line;
  }
}

function decompress(path: string): Uint8Array {
  const stat = statSync(path, { throwIfNoEntry: false });
  if (stat === undefined) throw new FhirFileError('there is no such file');
  if (stat.isDirectory()) throw new FhirFileError('it is a folder; name the files in it');
  if (stat.size > FILE_BYTES_MAX) throw new FhirFileError('it is larger than 256 MiB');
  const bytes = readBytes(path);
  if (bytes[0] === 0x50 && bytes[1] === 0x4b) throw new FhirFileError('it is a ZIP archive; unpack it first');
  if (bytes[0] !== 0x1f || bytes[1] !== 0x8b) return bytes;
  try {
    return gunzipSync(bytes, { maxOutputLength: FILE_BYTES_MAX });
  } catch {
    throw new FhirFileError('it is packed with gzip, and damaged or larger than 256 MiB');
  }
}

function readBytes(path: string): Uint8Array {
  try {
    return readFileSync(path);
  } catch {
    throw new FhirFileError('it cannot be read');
  }
}

/** By its mark, else by where its zero bytes stand, else UTF-8. */
function decodeText(bytes: Uint8Array): string {
  const [a, b] = bytes;
  const isBig = (a === 0xfe && b === 0xff) || (a === 0 && b !== 0);
  const isLittle = (a === 0xff && b === 0xfe) || (a !== 0 && b === 0);
  try {
    return new TextDecoder(isBig ? 'utf-16be' : isLittle ? 'utf-16le' : 'utf-8', { fatal: true }).decode(
      bytes,
    );
  } catch {
    throw new FhirFileError('it is no text in UTF-8 or UTF-16');
  }
}

/** Its beginning as plain letters, whatever encoding it is in. */
const headOf = (bytes: Uint8Array): string =>
  Buffer.from(bytes.subarray(0, 4096)).toString('latin1').replaceAll('\0', '');
const isMarkup = (bytes: Uint8Array): boolean => /^(?:ï»¿|ÿþ|þÿ)?\s*</.test(headOf(bytes));

async function parseJsonResources(bytes: Uint8Array): Promise<Uint8Array> {
  if (!headOf(bytes).includes('http://hl7.org/fhir')) throw new FhirFileError('it is XML or HTML, not FHIR');
  try {
    return await convertFhirXml([bytes]);
  } catch (error) {
    if (!(error instanceof RecordsError)) throw error;
    throw new FhirFileError(
      error.code === 'breaks-off'
        ? `it breaks off in line ${error.facts['line']}, or is damaged there`
        : 'it is XML of more than 64 MiB',
    );
  }
}

/** Undefined for what is no JSON: the engine's own message quotes a patient's data. */
function tryParseJson(text: string): unknown {
  try {
    return parseJsonKeepingDecimals(text);
  } catch {
    return undefined;
  }
}

/** Takes a resource, or all that lie in a Bundle, a Parameters or a list. */
function collect(value: unknown, file: FhirFile, depth: number): boolean {
  if (depth > BUNDLE_DEPTH_MAX) return false;
  if (Array.isArray(value)) return value.map((one) => collect(one, file, depth + 1)).includes(true);
  if (!isObject(value) || typeof value['resourceType'] !== 'string') return false;
  const holders = { Bundle: 'entry', Parameters: 'parameter' } as const;
  const type = value['resourceType'];
  const inner = type === 'Bundle' || type === 'Parameters' ? value[holders[type]] : undefined;
  if (
    type !== 'Bundle' &&
    !(Array.isArray(inner) && inner.some((one) => isObject(one) && isObject(one['resource'])))
  ) {
    file.resources.push(value as Resource);
    return true;
  }
  const standings = type === 'Bundle' ? bundleEntryRejections(value) : [];
  for (const [i, entry] of (Array.isArray(inner) ? inner : []).entries()) {
    if (standings[i] === 'deleted') file.deleted += 1;
    if (standings[i] !== undefined) continue;
    if (!isObject(entry) || !collect(entry['resource'], file, depth + 1)) continue;
    if (typeof entry['fullUrl'] === 'string') file.urls.set(entry['fullUrl'], entry['resource'] as Resource);
  }
  return true;
}

/** `name: what is wrong`. */
export const formatFhirFileError = (path: string, fault: FhirFileError): string =>
  `${basename(path)}: ${fault.message}`;
