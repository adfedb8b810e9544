import { open } from 'node:fs/promises';
import type { FileSource } from '#client/sdk';

/**
 * A local file. It is opened for each read, so that importing thousands of files does not exhaust file
 * descriptors.
 */
export const localFile = (path: string, size: number): FileSource => ({
  size,
  read: async (start, end) => {
    const bytes = new Uint8Array(end - start);
    const file = await open(path, 'r');
    try {
      let filled = 0;
      while (filled < bytes.length) {
        const { bytesRead } = await file.read(bytes, filled, bytes.length - filled, start + filled);
        // The file was truncated. The caller detects that from the length.
        if (bytesRead === 0) return bytes.subarray(0, filled);
        filled += bytesRead;
      }
      return bytes;
    } finally {
      await file.close();
    }
  },
});
