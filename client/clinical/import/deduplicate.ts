import { RecordsError } from '../records-error.ts';
import type { Checkpoint, ImportFormat, ImportItem, ImportOptions, ParsedItem } from './import-item.ts';
import { digest64, DigestSet } from './digest-set.ts';
import type { ByteCounter } from './streams/byte-reader.ts';

const hex = (word: number): string => (word >>> 0).toString(16).padStart(8, '0');

/**
 * Turns what an importer finds into items: what came before is a duplicate, what the checkpoint says was handed over
 * is not handed over again.
 * @throws RecordsError `checkpoint-mismatch` when the file before the checkpoint is another one.
 */
export async function* deduplicate(
  format: ImportFormat,
  parsed: AsyncIterable<ParsedItem>,
  counter: ByteCounter,
  { checkpoint, signal }: ImportOptions,
): AsyncGenerator<ImportItem> {
  if (checkpoint && checkpoint.format !== format) throw new RecordsError('checkpoint-mismatch');
  const seen = new DigestSet();
  let items = 0;
  let [high, low] = [0, 0];
  for await (const one of parsed) {
    signal?.throwIfAborted();
    const digest = digest64(one.kind === 'record' ? (one.key ?? one.bytes) : `${one.line}/${one.code}`);
    const isNew = one.kind !== 'record' || seen.add(...digest);
    items += 1;
    [high, low] = [Math.imul(high ^ digest[0], 2_654_435_761), Math.imul(low ^ digest[1], 1_597_334_677) + 1];
    if (checkpoint && items <= checkpoint.items) {
      if (items === checkpoint.items && `${hex(high)}${hex(low)}` !== checkpoint.fingerprint)
        throw new RecordsError('checkpoint-mismatch');
      continue;
    }
    const mark: Checkpoint = { format, items, fingerprint: `${hex(high)}${hex(low)}` };
    const part = one.part === undefined ? {} : { part: one.part };
    const place = { line: one.line, ...part, checkpoint: mark, bytesRead: counter.bytesRead };
    if (one.kind === 'reject')
      yield {
        kind: 'reject',
        code: one.code,
        ...(one.about ? { about: one.about } : {}),
        ...(one.withdraws ? { withdraws: one.withdraws } : {}),
        ...place,
      };
    else if (isNew)
      yield {
        kind: 'record',
        bytes: one.bytes,
        resource: one.resource,
        ...(one.url === undefined ? {} : { url: one.url }),
        ...(one.person === undefined ? {} : { person: one.person }),
        ...place,
      };
    else yield { kind: 'duplicate', ...place };
  }
  if (checkpoint && items < checkpoint.items) throw new RecordsError('checkpoint-mismatch');
}
