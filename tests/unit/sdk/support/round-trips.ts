import { setImmediate } from 'node:timers/promises';

/**
 * Counts sequential round trips without a clock. A request's depth is one more than that of any request
 * answered before it was sent.
 */
export function countRoundTrips(under: typeof fetch) {
  const counts = { paths: [] as string[], inSequence: 0, mostAtOnce: 0 };
  let inFlight = 0;
  const counting: typeof fetch = async (input, init) => {
    const step = counts.inSequence + 1;
    const { pathname } = new URL(input instanceof Request ? input.url : input);
    counts.paths.push(pathname.replace(/^\/api\/v\d+/, ''));
    counts.mostAtOnce = Math.max(counts.mostAtOnce, ++inFlight);
    const response = await under(input, init);
    await setImmediate();
    inFlight -= 1;
    counts.inSequence = Math.max(counts.inSequence, step);
    return response;
  };
  return { counts, fetch: counting };
}
