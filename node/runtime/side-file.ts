/**
 * Reads the certificates and secrets of a running node. They may be on a mount that hangs, and a read that hangs
 * keeps one of the four threads that also write the node's blocks. So reads have a deadline, and few may hang.
 */
import { createReadStream } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { CodedError, SerialQueue } from '#base';

const FILE_BYTES_MAX = 1024 * 1024;
const READ_MS_MAX = 10_000;
const HANGING_READS_MAX = 2;

const queue = new SerialQueue();
/** The files whose last read has not ended. */
const unfinished = new Set<string>();

/** @throws an error with the system's code, `EFBIG` or `ETIMEDOUT` */
export function readSideFile(file: string, timeoutMs = READ_MS_MAX): Promise<Uint8Array> {
  return queue.run(async () => {
    if (unfinished.has(file) || unfinished.size >= HANGING_READS_MAX) throw new CodedError('ETIMEDOUT');
    unfinished.add(file);
    const reading = buffer(createReadStream(file, { end: FILE_BYTES_MAX })).finally(() =>
      unfinished.delete(file),
    );
    const deadline = Promise.withResolvers<never>();
    const timer = setTimeout(() => deadline.reject(new CodedError('ETIMEDOUT')), timeoutMs);
    const bytes = await Promise.race([reading, deadline.promise]).finally(() => clearTimeout(timer));
    if (bytes.length > FILE_BYTES_MAX) throw new CodedError('EFBIG');
    return bytes;
  });
}
