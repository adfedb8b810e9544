/** Notes which references lead out of an import, so that they never resolve to another source's resource of the same id. */
import { drugKeyOf } from '../identity/drug-key.ts';
import { exportOf, isNamedAfter, parseOrigin } from '../identity/origin.ts';
import {
  mayCollide,
  parseReference,
  referencesIn,
  referenceTextOf,
  resourceKeyOf,
} from '../identity/reference.ts';
import { isPart, partReferencesOf } from '../parts.ts';
import type { ParsedItem, ParsedRecord } from './import-item.ts';

/** How far the import reads ahead for a target. An entry whose target may come even later gets no note. */
const HELD_BYTES_MAX = 2 * 1024 * 1024;
const HELD_MAX = 2_000;
const NAMES_MAX = 50_000;

/** Sets `Origin.lacks` and `Origin.drug`, and keeps the order of the items. */
export async function* noteLackingTargets(items: AsyncIterable<ParsedItem>): AsyncGenerator<ParsedItem> {
  const names = new TargetNames();
  const held: { readonly item: ParsedItem; readonly keys: readonly string[] }[] = [];
  let heldBytes = 0;

  function* release(input: 'open' | 'ended' | 'failed'): Generator<ParsedItem> {
    for (let next = held[0]; next !== undefined; next = held[0]) {
      const { item, keys } = next;
      let noted = item;
      if (item.kind === 'record' && keys.length > 0) {
        const isLacking = (key: string): boolean => !names.has(item, key);
        const knowsAll = names.size < NAMES_MAX;
        if (!keys.some(isLacking) || (input === 'ended' && knowsAll)) {
          const lacks = keys.filter(isLacking).join(' ') || 'none';
          noted = {
            ...item,
            origin: { ...item.origin, ...parseOrigin({ lacks, drug: names.drugOf(item) }) },
          };
        } else if (input === 'open' && knowsAll && held.length < HELD_MAX && heldBytes < HELD_BYTES_MAX)
          return;
      }
      held.shift();
      heldBytes -= item.kind === 'record' ? item.bytes.length : 0;
      yield noted;
    }
  }

  try {
    for await (const item of items) {
      const hasOrigin = item.kind === 'record' && item.origin !== undefined;
      const keys = hasOrigin ? targetKeysOf(item) : [];
      if (hasOrigin && names.size < NAMES_MAX) names.add(item, keys);
      held.push({ item, keys });
      heldBytes += item.kind === 'record' ? item.bytes.length : 0;
      yield* release('open');
    }
  } catch (error) {
    // Entries read before the error are still imported.
    yield* release('failed');
    throw error;
  }
  names.endFile();
  yield* release('ended');
}

/**
 * The names that references can reach. A folder may be one export or a collection from several sources, so a Binary or
 * Medication that an entry of its own file uses belongs to that file alone.
 */
class TargetNames {
  readonly #names = new Map<string, string | undefined>();
  /** The file that is being read, the source of each of its parts, and the targets of its entries. */
  #file = '';
  readonly #parts = new Map<string, readonly [source: string, drug: string | undefined]>();
  readonly #used = new Set<string>();

  get size(): number {
    return this.#names.size;
  }

  has(from: ParsedRecord, key: string): boolean {
    return [sourceOf(from), fileOf(from)].some((scope) => this.#names.has(`${scope} ${key}`));
  }

  drugOf(from: ParsedRecord): string | undefined {
    const { key } = parseReference(referenceTextOf(from.resource['medicationReference']) ?? '');
    return from.origin?.server
      ? undefined
      : (this.#names.get(`${fileOf(from)} ${key}`) ?? this.#names.get(`${sourceOf(from)} ${key}`));
  }

  add(item: ParsedRecord, targets: readonly string[]): void {
    const { resource, origin } = item;
    const [file, source] = [fileOf(item), sourceOf(item)];
    if (file !== this.#file) this.endFile();
    this.#file = file;
    if (!isPart(resource) && this.#used.size < NAMES_MAX) for (const key of targets) this.#used.add(key);
    const mayBeOwn =
      isPart(resource) && origin?.server === undefined && !isNamedAfter(file, resource.resourceType);
    const drug = resource.resourceType === 'Medication' ? drugKeyOf(resource) : undefined;
    for (const key of localKeys([resourceKeyOf(resource), origin?.fullUrl])) {
      this.#names.set(`${mayBeOwn ? file : source} ${key}`, drug);
      if (mayBeOwn) this.#parts.set(key, [source, drug]);
    }
  }

  endFile(): void {
    for (const [key, [source, drug]] of this.#parts)
      if (!this.#used.has(key)) this.#names.set(`${source} ${key}`, drug);
    this.#parts.clear();
    this.#used.clear();
  }
}

/** Numbered pages count as one file. */
const fileOf = ({ part = '' }: ParsedRecord): string =>
  part.replace(/(?<=page|part|chunk)[ _-]?\d+(?=[^/]*$)/i, '');

/** The file or export within the input. A Bundle that names its server is a source by itself. */
function sourceOf({ part = '', origin, resource }: ParsedRecord): string {
  return part && (origin?.server ?? exportOf({ file: part }, resource.resourceType) ?? part);
}

/** An entry of one of our exports keeps what its first import noted. */
const targetKeysOf = ({ resource, origin }: ParsedRecord): string[] =>
  (origin?.file ?? origin?.fileId) === undefined
    ? localKeys([...referencesIn(resource), ...partReferencesOf(resource)])
    : [];

const localKeys = (references: readonly (string | undefined)[]): string[] =>
  [...new Set(references.flatMap((text) => (text ? parseReference(text).key : [])))].filter(
    (key) => mayCollide(key) && /^(?!Patient\/)(?:[A-Z][A-Za-z]+\/|urn:)\S+$/.test(key),
  );
