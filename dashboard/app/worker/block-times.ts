import { mapConcurrently, type CallOptions, type PhrClient } from '#client/sdk';
import { mapPerTerm } from './cache/per-client.ts';

/** When the block of this height was agreed, Unix milliseconds; 0 when it is out of reach now. */
export async function blockTimeAt(client: PhrClient, height: number, options: CallOptions): Promise<number> {
  return await client.chain.block(height, options).then(
    ({ header }) => header.time,
    () => 0,
  );
}

/** A block keeps its time, and a list is read again whenever something is new. */
const knownTimes = mapPerTerm<number, number>();

/** Like `blockTimeAt`, for the rows of a list: the state records heights, but people want dates. */
export async function blockTimesAt(
  client: PhrClient,
  heights: readonly number[],
  options: CallOptions,
): Promise<(height: number) => number> {
  const times = knownTimes(client);
  const missing = [...new Set(heights)].filter((height) => !times.has(height));
  await mapConcurrently(missing, async (height) => {
    const timeMs = await blockTimeAt(client, height, options);
    if (timeMs > 0) times.set(height, timeMs);
  });
  return (height) => times.get(height) ?? 0;
}
