import { ClientError } from '#node/api';
import { blobSource, type FileSource } from './manifest.ts';

/** The contents of a file. A `Blob`, a `File` or a `FileSource` is read piece by piece. */
export type FileInput = Uint8Array | Blob | FileSource;

/** @throws ClientError `input-invalid` */
export function toFileSource(input: FileInput): FileSource {
  if (input instanceof Blob) return blobSource(input);
  // Copied, because an upload may release the buffers that it has read.
  if (input instanceof Uint8Array)
    return { size: input.length, read: async (start, end) => new Uint8Array(input.subarray(start, end)) };
  if (typeof input?.read === 'function' && Number.isSafeInteger(input.size)) return input;
  throw new ClientError('input-invalid', { what: 'give a file as bytes, a Blob or a FileSource' });
}

/** The name of a `File` or a folder. The name of a FHIR resource is not a file name. */
export function fileNameOf(input: unknown): string | undefined {
  const isNamed =
    typeof input === 'object' && input !== null && 'name' in input && !('resourceType' in input);
  return isNamed && typeof input.name === 'string' ? input.name : undefined;
}
