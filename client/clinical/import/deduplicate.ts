import { isListEntry } from '../filing.ts';
import { soleNameOf } from '../identity/origin.ts';
import { resourceKeyOf } from '../identity/reference.ts';
import { RecordsError } from '../records-error.ts';
import type { ImportFormat, ImportItem, ImportOptions, ParsedItem } from './import-item.ts';
import { digest64, digestHex, DigestSet } from '../identity/digest-set.ts';
import type { ByteCounter } from '../streams/byte-reader.ts';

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
  let items = 0;
  let [high, low] = [0, 0];
  for await (const one of parsed) {
    signal?.throwIfAborted();
    const digest = digest64(one.kind === 'record' ? (one.key ?? one.bytes) : `${one.line}/${one.code}`);
    // Include the server in the key, because two servers may send identical bytes for different things.
    const server =
      one.kind === 'record'
        ? (soleNameOf(one.resource, one.origin) ?? one.origin?.server ?? one.origin?.drug)
        : undefined;
    const identity = server === undefined ? digest : digest64(`${server} ${digestHex(digest)}`);
    // A repeat is not stored twice, but its restriction must reach the first copy.
    const restricts = one.kind === 'record' && one.restriction !== undefined && restricted.add(...identity);
    const entry =
      one.kind === 'record' && one.part && isListEntry(one.resource) && resourceKeyOf(one.resource);
    const isChange = entry ? states.has(entry) && states.get(entry) !== digestHex(identity) : false;
    if (entry) states.set(entry, digestHex(identity));
    const isFirst = one.kind !== 'record' || seen.add(...identity);
    const isReturn = isChange && !isFirst;
    items += 1;
    [high, low] = [Math.imul(high ^ digest[0], 2_654_435_761), Math.imul(low ^ digest[1], 1_597_334_677) + 1];
    const fingerprint = digestHex([high, low]);
    if (checkpoint && items <= checkpoint.items) {
      if (items === checkpoint.items && fingerprint !== checkpoint.fingerprint)
        throw new RecordsError('checkpoint-mismatch');
      continue;
    }
    const progress = { checkpoint: { format, items, fingerprint }, bytesRead: counter.bytesRead };
    if (one.kind === 'reject') yield { ...one, ...progress };
    else if (isFirst || restricts || isReturn) {
      const { key: _, ...record } = one;
      yield { ...record, ...progress, ...(isReturn && { isReturn }) };
    } else {
      const part = one.part === undefined ? {} : { part: one.part };
      yield { kind: 'duplicate', line: one.line, ...part, ...progress };
    }
  }
  if (checkpoint && items < checkpoint.items) throw new RecordsError('checkpoint-mismatch');
}
