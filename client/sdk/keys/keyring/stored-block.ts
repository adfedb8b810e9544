import type { CID } from '#crypto';
import { ClientError } from '#node/api';
import type { BlockReader } from '../../network/transport/block-client.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';

export const isUnavailable = (error: unknown): error is ClientError =>
  error instanceof ClientError && error.api?.code === 'block-unavailable';

/**
 * Returns a block, or the error if no reachable node has it. A sender can link a block that was never stored.
 */
export const fetchIfStored = (
  { blocks }: { readonly blocks: BlockReader },
  link: CID,
  options: CallOptions,
): Promise<Uint8Array | ClientError> =>
  blocks.get(link, options).catch((error: unknown) => {
    if (isUnavailable(error)) return error;
    throw error;
  });
