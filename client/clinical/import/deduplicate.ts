import { isListEntry } from '../filing.ts';
import { soleNameOf } from '../identity/origin.ts';
import { resourceKeyOf } from '../identity/reference.ts';
import { RecordsError } from '../records-error.ts';
import type { ImportFormat, ImportItem, ImportOptions, ParsedItem, ParsedRecord } from './import-item.ts';
import { digest64, digestHex, DigestSet } from '../identity/digest-set.ts';
import type { ByteCounter } from '../streams/byte-reader.ts';
import type { Digest } from './link-list.ts';

/**
 * Turns parsed items into import items, marking repeats as duplicates and skipping those that the checkpoint
 * covers.
 *
 * @throws RecordsError `checkpoint-mismatch` if the checkpoint belongs to a different file.
 */
export async function* deduplicate(
  format: ImportFormat,
  parsed: AsyncIterable<ParsedItem>,
  counter: ByteCounter,
  { checkpoint, signal }: ImportOptions,
): AsyncGenerator<ImportItem> {
  if (checkpoint && checkpoint.format !== format) throw new RecordsError('checkpoint-mismatch');
  const [seen, restricted] = [new DigestSet(), new DigestSet()];
  /** In a folder: the last state that a file gave of each allergy, medicine and condition. */
  const states = new Map<string, string>();
  const firstOrRepeat = (record: ParsedRecord, digest: Digest) => {
    const { key: _, ...one } = record;
    const { resource, origin, line, part } = one;
    // Include the server in the key, because two servers may send identical bytes for different things.
    const server = soleNameOf(resource, origin) ?? origin?.server ?? origin?.drug;
    const identity = server === undefined ? digest : digest64(`${server} ${digestHex(digest)}`);
    // A repeat is not stored twice, but its restriction must reach the first copy.
    const restricts = one.restriction !== undefined && restricted.add(...identity);
    const entry = part && isListEntry(resource) && resourceKeyOf(resource);
    const isChange = entry && states.has(entry) && states.get(entry) !== digestHex(identity);
    if (entry) states.set(entry, digestHex(identity));
    if (seen.add(...identity)) return one;
    if (isChange) return { ...one, isReturn: true as const };
    return restricts ? one : { kind: 'duplicate' as const, line, ...(part !== undefined && { part }) };
  };
  let items = 0;
  let [high, low] = [0, 0];
  for await (const one of parsed) {
    signal?.throwIfAborted();
    const digest = digest64(one.kind === 'record' ? (one.key ?? one.bytes) : `${one.line}/${one.code}`);
    const item = one.kind === 'record' ? firstOrRepeat(one, digest) : one;
    items += 1;
    [high, low] = [Math.imul(high ^ digest[0], 2_654_435_761), Math.imul(low ^ digest[1], 1_597_334_677) + 1];
    const fingerprint = digestHex([high, low]);
    if (items > (checkpoint?.items ?? 0))
      yield { ...item, checkpoint: { format, items, fingerprint }, bytesRead: counter.bytesRead };
    else if (items === checkpoint?.items && fingerprint !== checkpoint.fingerprint)
      throw new RecordsError('checkpoint-mismatch');
  }
  if (checkpoint && items < checkpoint.items) throw new RecordsError('checkpoint-mismatch');
}
