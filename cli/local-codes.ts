/** Options that give a command the institution's local codes, and list the codes that have no mapping. */
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import {
  LOCAL_CODES_BYTES_MAX,
  LocalCodesError,
  parseLocalCodes,
  type LocalCodes,
  type UnmappedCode,
} from '#client/clinical';
import { UsageError, type CommandContext } from './command.ts';
import { readSmallFile } from './files/small-file.ts';

/** Limits the list, so that a sender that uses a new code for every test cannot fill the disk. */
const UNMAPPED_LINES_MAX = 10_000;

export const LOCAL_CODES_OPTION = {
  '--local-codes <file>': {
    description: 'your institution\'s test codes, flags and critical limits; see "phr codes"',
    env: 'PHR_LOCAL_CODES',
  },
};
export const UNMAPPED_OPTION = {
  '--unmapped-codes <file>':
    'add a line to this file for each new test code or flag that has no known meaning',
};

const invalidFile = (problems: readonly string[]): UsageError =>
  new UsageError(`the file of local codes is not valid:\n  ${problems.join('\n  ')}`);

/**
 * @param warn lets a program start despite the mistakes that an earlier release accepted
 * @throws UsageError with every problem in the file
 */
export function readLocalCodesFile(
  file: string,
  warn?: (text: string) => void,
): { bytes: Uint8Array; local: LocalCodes } {
  const bytes = readSmallFile(file, LOCAL_CODES_BYTES_MAX, 'the file of local codes');
  let local: LocalCodes;
  try {
    local = parseLocalCodes(bytes);
  } catch (error) {
    throw error instanceof LocalCodesError ? invalidFile(error.problems) : error;
  }
  const { warnings = [] } = local;
  if (warn === undefined && warnings.length > 0) throw invalidFile(warnings);
  for (const text of [...warnings, ...unconfirmedLines(local)]) warn?.(`in the file of local codes, ${text}`);
  return { bytes, local };
}

export const unconfirmedLines = ({ unconfirmed = [] }: LocalCodes): string[] =>
  unconfirmed.map((place) => `${place}: has no effect until it is confirmed`);

/** Several parts of a command ask for the file, which must warn only once. */
const loaded = new WeakMap<CommandContext['options'], LocalCodes>();

export function localCodesOption({ options, io }: CommandContext): LocalCodes | undefined {
  const file = options.path('local-codes');
  if (file !== undefined && !loaded.has(options))
    loaded.set(options, readLocalCodesFile(file, (text) => io.err(`Warning: ${text}\n`)).local);
  return loaded.get(options);
}

/** Formats e.g. `code "K" (Potassium) of facility NORTH, taken for LOINC 2823-3 by its name`. */
export function formatUnmappedCode({ kind, code, name, facility, system, guess }: UnmappedCode): string {
  const source = facility === undefined ? system && `system ${system}` : `facility ${facility}`;
  return [
    `${kind === 'code' && source === undefined ? 'name' : kind} "${code}"`,
    name === undefined || name === code ? '' : ` (${name})`,
    source === undefined ? '' : ` of ${source}`,
    guess === undefined ? '' : `, matched to LOINC ${guess} by its name`,
  ]
    .join('')
    .replaceAll(/\p{Cc}/gu, ' ');
}

const UNMAPPED_LINE =
  /^(code|name|flag) "(.+?)"(?: \((.+?)\))?(?: of (facility|system) ?(.*?))?(?:, matched to LOINC (\S+) by its name.*)?$/;

/** Reads a line that `formatUnmappedCode` wrote. */
export function parseUnmappedCode(line: string): UnmappedCode | undefined {
  const [, kind, code, name, source, value, guess] = UNMAPPED_LINE.exec(line) ?? [];
  if (code === undefined) return undefined;
  const known = { ...(source && { [source]: value }), ...(name && { name }), ...(guess && { guess }) };
  return { kind: kind === 'flag' ? kind : 'code', code, ...known };
}

/**
 * Returns a callback that appends to the `--unmapped-codes` file, without values, times or patients.
 * @throws UsageError
 */
export function unmappedCodesOption({
  options,
  io,
}: CommandContext): ((code: UnmappedCode) => void) | undefined {
  const file = options.path('unmapped-codes');
  if (file === undefined) return undefined;
  const append = (text: string): boolean => {
    try {
      appendFileSync(file, text, { mode: 0o600 });
      return true;
    } catch {
      return false;
    }
  };
  const exists = existsSync(file);
  if (!append('')) throw new UsageError('--unmapped-codes cannot be written');
  const lines = exists ? readFileSync(file, 'utf8').split(/\r?\n/) : [];
  if (lines.at(-1)) append('\n');
  const listed = new Set(lines);
  return (code) => {
    const line = formatUnmappedCode(code);
    if (listed.has(line) || listed.size > UNMAPPED_LINES_MAX) return;
    listed.add(line);
    // A full disk must not prevent a result from being stored.
    if (!append(`${line}\n`)) io.err('Warning: --unmapped-codes cannot be written.\n');
  };
}
