/** Finds the files of a folder that another file restricts. */
import { concatBytes, fromHex, sha256, toHex } from '#crypto';
import { attachmentsIn } from '../../datatypes/attachments.ts';
import { withOrigin } from '../../identity/origin.ts';
import { RecordsError } from '../../records-error.ts';
import { objectsOf, textOf } from '../../resource.ts';
import { readFixedBlocks } from '../../streams/text-decoding.ts';
import { withholdingOf } from '../../withholding.ts';
import { readCdaRestriction } from '../cda/restriction.ts';
import { detectFormat } from '../detect-format.ts';
import type { FolderFile } from '../documents/import-document.ts';
import type { XdmEntry } from '../documents/xdm.ts';
import { parseFile } from '../parse-file.ts';
import { gunzip } from './gzip.ts';
import { UnpackBudget } from './unpack-budget.ts';
import { peekFile } from '../../streams/peek.ts';

const JSON_FILE = /\.(?:json|ndjson|jsonl)(?:\.gz)?$/i;
const XML_FILE = /\.(?:xml|cda|ccda?)(?:\.gz)?$/i;

/** File systems change the case of names, and macOS decomposes their accents. */
export const pathKey = (path: string): string => path.normalize().toLowerCase();

/** Unlike `decodeURIComponent`, accepts a stray percent sign. */
const percentDecode = (uri: string): string =>
  uri.replaceAll(/(?:%[\da-f]{2})+/gi, (run) =>
    new TextDecoder().decode(fromHex(run.replaceAll('%', '').toLowerCase())),
  );

const baseName = (path: string): string => path.slice(path.lastIndexOf('/') + 1);

/** The `pathKey` of each file that an address in the file `holder` may mean, with its whole path first. */
export function keysOf(address: string, holder: string): string[] {
  const uri = address.replaceAll('\\', '/');
  const paths = [uri, percentDecode(uri), percentDecode(uri.replace(/[?#].*/s, ''))];
  return [...paths, ...paths.map(baseName)].map((path) => {
    const steps = holder.split('/').slice(0, -1);
    for (const step of path.split('/'))
      if (step === '..') steps.pop();
      else if (step !== '.') steps.push(step);
    return pathKey(steps.join('/'));
  });
}

/** The addresses of the attachments of a file's restricted entries. */
async function* restrictedAddresses(
  file: FolderFile,
  isListed: boolean,
  budget: UnpackBudget,
): AsyncGenerator<string> {
  const isRestricted = isListed || file.isRestricted === true;
  const name = file.name.replace(/\.gz$/i, '');
  async function* open(): AsyncGenerator<Uint8Array> {
    if (name === file.name) return yield* file.open();
    for await (const chunk of gunzip(file.open())) {
      budget.spend(chunk.length);
      yield chunk;
    }
  }
  try {
    const peeked = await peekFile(open);
    const format = detectFormat(peeked.head, peeked.isWhole, name);
    if (format === 'cda') return yield* (await readCdaRestriction(open(), isRestricted))?.addresses ?? [];
    // JSON with sorted keys may name its type too late to be detected as FHIR.
    const kind = format === 'json' && !peeked.isWhole ? 'bundle' : format;
    if (kind !== 'bundle' && kind !== 'ndjson' && kind !== 'fhir-xml') return;
    const options = { name, subject: 'Patient/any', member: { isRestricted } };
    for await (const item of parseFile(kind, peeked, options)) {
      if (item.kind !== 'record') continue;
      const { resource, origin } = item;
      const urls = [resource, ...objectsOf(resource['contained'])]
        .flatMap((one) => attachmentsIn(one))
        .flatMap(({ url }) => textOf(url) ?? []);
      if (urls.length > 0 && withholdingOf(withOrigin(resource, origin)) === 'restricted') yield* urls;
    }
  } catch (error) {
    // The import itself reports what is wrong with the file.
    if (!(error instanceof RecordsError)) throw error;
  }
}

/** The files that XDM metadata restricts, the attachments of restricted entries, and the copies of both. */
export async function restrictedFiles(
  files: readonly FolderFile[],
  described: ReadonlyMap<string, XdmEntry> = new Map(),
): Promise<Set<FolderFile>> {
  const keys = new Set([...described.keys()].filter((key) => described.get(key)?.isRestricted));
  const present = new Set(files.map(({ name }) => pathKey(name)));
  // An address that leads to no file, such as a server's URL, restricts the files with its name.
  const names = new Set<string>();
  const budget = new UnpackBudget(0);
  if (files.length > 1 && !files.every(({ name }) => JSON_FILE.test(name)))
    for (const file of files.filter(({ name }) => JSON_FILE.test(name) || XML_FILE.test(name)))
      for await (const address of restrictedAddresses(file, keys.has(pathKey(file.name)), budget)) {
        const candidates = keysOf(address, file.name);
        const found = candidates.find((key) => present.has(key));
        if (found !== undefined) keys.add(found);
        else for (const key of candidates) names.add(baseName(key));
      }
  for (const key of present) if (names.has(baseName(key))) keys.add(key);
  const restricted = new Set(files.filter(({ name }) => keys.has(pathKey(name))));
  for (const alike of Map.groupBy(files, ({ size }) => size).values()) {
    if (new Set(alike.map((file) => restricted.has(file))).size === 1) continue;
    const digests: string[] = [];
    for (const file of alike) digests.push(await digestOf(file));
    for (const copies of Map.groupBy(alike, (_, i) => digests[i]).values())
      if (copies.some((file) => restricted.has(file))) for (const file of copies) restricted.add(file);
  }
  return restricted;
}

async function digestOf({ open }: FolderFile): Promise<string> {
  let digest: Uint8Array = new Uint8Array(0);
  for await (const block of readFixedBlocks(open())) digest = sha256(concatBytes(digest, block));
  return toHex(digest);
}
