/** Notes which references lead out of an import, so that they never resolve to another source's resource of the same id. */
import { exportOf, parseOrigin } from '../identity/origin.ts';
import { mayCollide, parseReference, referencesIn, resourceKeyOf } from '../identity/reference.ts';
import { partReferencesOf } from '../parts.ts';
import type { ParsedItem } from './import-item.ts';

type RecordItem = Extract<ParsedItem, { kind: 'record' }>;

/** How far the import reads ahead for a target. An entry whose target may come even later gets no note. */
const HELD_BYTES_MAX = 2 * 1024 * 1024;
const HELD_MAX = 2_000;
const NAMES_MAX = 50_000;

/** Sets `Origin.lacks`, and keeps the order of the items. */
export async function* noteLackingTargets(items: AsyncIterable<ParsedItem>): AsyncGenerator<ParsedItem> {
  const names = new Set<string>();
  const held: { readonly item: ParsedItem; readonly keys: readonly string[] }[] = [];
  let heldBytes = 0;

  function* release(input: 'open' | 'ended' | 'failed'): Generator<ParsedItem> {
    for (let next = held[0]; next !== undefined; next = held[0]) {
      const { item, keys } = next;
      let noted = item;
      if (item.kind === 'record' && keys.length > 0) {
        const source = sourceOf(item);
        const isLacking = (key: string): boolean => !names.has(`${source} ${key}`);
        const knowsAll = names.size < NAMES_MAX;
        if (!keys.some(isLacking) || (input === 'ended' && knowsAll)) {
          const lacks = keys.filter(isLacking).join(' ') || 'none';
          noted = { ...item, origin: { ...item.origin, ...parseOrigin({ lacks }) } };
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
      if (hasOrigin && names.size < NAMES_MAX)
        for (const key of localKeys([resourceKeyOf(item.resource), item.origin?.fullUrl]))
          names.add(`${sourceOf(item)} ${key}`);
      held.push({ item, keys: hasOrigin ? targetKeysOf(item) : [] });
      heldBytes += item.kind === 'record' ? item.bytes.length : 0;
      yield* release('open');
    }
  } catch (error) {
    // Entries read before the error are still imported.
    yield* release('failed');
    throw error;
  }
  yield* release('ended');
}

/** The file or export within the input. A Bundle that names its server is a source by itself. */
function sourceOf({ part = '', origin, resource }: RecordItem): string {
  return part && (origin?.server ?? exportOf({ file: part }, resource.resourceType) ?? part);
}

/** An entry of one of our exports keeps what its first import noted. */
const targetKeysOf = ({ resource, origin }: RecordItem): string[] =>
  (origin?.file ?? origin?.fileId) === undefined
    ? localKeys([...referencesIn(resource), ...partReferencesOf(resource)])
    : [];

const localKeys = (references: readonly (string | undefined)[]): string[] =>
  [...new Set(references.flatMap((text) => (text ? parseReference(text).key : [])))].filter(
    (key) => mayCollide(key) && /^(?!Patient\/)(?:[A-Z][A-Za-z]+\/|urn:)\S+$/.test(key),
  );
