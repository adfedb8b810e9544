/** Collects the unmapped codes and the senders in some results, with the facts that a person needs to confirm them. */
import { readFileSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { decodeTextFileLeniently } from '#base';
import {
  at,
  categoryOf,
  codeKey,
  createRecordContext,
  findUnmappedCodes,
  holdersOf,
  isHl7Original,
  objectsOf,
  textOf,
  withLocalCodes,
  type LocalCodes,
  type RecordContext,
  type Resource,
  type UnmappedCode,
} from '#client/clinical';
import { decodeSegments, Hl7Error, observedTimeOf, originalBytes, senderOf } from '#client/clinical/hl7';
import type { CommandArgs } from '../../command.ts';
import { formatUnmappedCode, parseUnmappedCode } from '../../local-codes.ts';
import { parseImportOptions } from '../import/options.ts';
import { readRecords } from '../import/read-records.ts';
import { warnAboutHiddenContent } from '../read.ts';

const LIST_BYTES_MAX = 8 * 1024 * 1024;

export interface SeenCode {
  readonly code: UnmappedCode;
  count: number;
  /** The units, specimens and reports that it came with. */
  readonly facts: Set<string>;
}

export interface SeenSender {
  readonly facility: string;
  readonly application: string;
  /** The assumptions under which its messages were read. */
  readonly facts: readonly string[];
}

export interface Survey {
  /** The most frequent comes first. */
  readonly codes: readonly SeenCode[];
  /** One entry for each message. */
  readonly senders: readonly SeenSender[];
  /** Whether every file could be read. */
  readonly isWhole: boolean;
}

export async function surveyResults(
  { options, positionals, io }: CommandArgs,
  local: LocalCodes | undefined,
): Promise<Survey> {
  const reading = { ...parseImportOptions(options), loadLocalCodes: async () => local };
  const codes = new Map<string, SeenCode>();
  const senders: SeenSender[] = [];
  let isWhole = true;
  const note = (code: UnmappedCode, facts: readonly string[] = []): void => {
    const seen = codes.get(formatUnmappedCode(code)) ?? { code, count: 0, facts: new Set() };
    seen.count += 1;
    for (const fact of facts) seen.facts.add(fact);
    codes.set(formatUnmappedCode(code), seen);
  };
  for (const name of positionals) {
    const listed = readServerList(resolve(io.cwd, name));
    for (const code of listed ?? []) if (!isMapped(code, local)) note(code);
    if (listed !== undefined) continue;
    const read = await readRecords(name, reading, io);
    const { resources, faults, leftOut, refusals } = read;
    if (leftOut.has('zone-missing')) faults.push('some times have no zone: give --zone');
    // A message with a lesser problem, such as an unknown flag, is still surveyed.
    isWhole = warnAboutHiddenContent(name, { ...read, problems: refusals }, io) && isWhole;
    const mapped = resources.map((resource) => withLocalCodes(resource, local));
    const context = createRecordContext(mapped, { nowMs: Date.now() });
    for (const resource of context.resources) {
      for (const code of findUnmappedCodes(resource, context)) note(code, factsOf(resource, context));
      if (isHl7Original(resource)) senders.push(...sendersOf(resource, context));
    }
  }
  return { codes: [...codes.values()].toSorted((a, b) => b.count - a.count), senders, isWhole };
}

/** Reads the file of `--unmapped-codes`; undefined for any other file. */
function readServerList(file: string): UnmappedCode[] | undefined {
  const stat = statSync(file, { throwIfNoEntry: false });
  if (!stat?.isFile() || stat.size > LIST_BYTES_MAX) return undefined;
  const lines = decodeTextFileLeniently(readFileSync(file))
    .split(/[\r\n]+/)
    .map((line) => line.trim())
    .filter(Boolean);
  const codes = lines.flatMap((line) => parseUnmappedCode(line) ?? []);
  return codes.length === lines.length ? codes : undefined;
}

const isMapped = (one: UnmappedCode, local: LocalCodes | undefined): boolean =>
  local !== undefined &&
  (one.kind === 'flag'
    ? local.flags.some(({ flag }) => flag === one.code)
    : local.codes.has(codeKey(one, one.code)));

const factsOf = (result: Resource, context: RecordContext): string[] =>
  Object.entries({
    in: at(result, 'valueQuantity', 'unit'),
    'specimen:': at(result, 'specimen', 'display'),
    'report:': at(holdersOf(result, context)[0], 'code', 'text'),
  }).flatMap(([label, value]) => (textOf(value) ? `${label} ${textOf(value)}` : []));

/** The sender of an original message, if it has results. */
function sendersOf(original: Resource, context: RecordContext): SeenSender[] {
  const reports = holdersOf(original, context).filter(
    ({ resourceType }) => resourceType === 'DiagnosticReport',
  );
  const facts = reports.flatMap((report) => [
    `reports were filed as ${categoryOf(report)}`,
    ...(objectsOf(report['result']).some((one) => observedTimeOf(context.resolve(one, report) ?? {}))
      ? ['OBX-14 was later than the collection: set "obx14" to "reported" or "collected"']
      : []),
  ]);
  try {
    return facts.length === 0 ? [] : [{ ...senderOf(decodeSegments(originalBytes(original))[0]), facts }];
  } catch (error) {
    // An original in a FHIR export was not parsed here, and may be damaged.
    if (error instanceof Hl7Error) return [];
    throw error;
  }
}
