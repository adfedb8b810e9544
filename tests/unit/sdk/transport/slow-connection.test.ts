import { afterEach, expect, it, vi } from 'vitest';
import { createClient } from '#client/sdk';
import { openClinic } from '../support/clinic.ts';

afterEach(() => vi.restoreAllMocks());

/** 256 kbit/s, in bytes per millisecond. */
const SLOW_LINE = 32;
const PICTURE_BYTES = 3_900_000;
/** The time that the server of every release allows for receiving one request. */
const SERVER_MS = 60_000;

it('a request’s timeout allows for its size on a slow connection', async () => {
  const { network, maria } = await openClinic();
  const limits: number[] = [];
  const timeout = AbortSignal.timeout.bind(AbortSignal);
  vi.spyOn(AbortSignal, 'timeout').mockImplementation((ms) => {
    limits.push(ms);
    return timeout(ms);
  });
  const sent: { bytes: number; limitMs: number }[] = [];
  const plain = network.fetchOf();
  const client = createClient({
    baseUrl: 'http://node.test',
    genesis: network.genesisBytes,
    nodeId: Buffer.from(maria.nodeId).toString('hex'),
    backend: maria.backend,
    keys: maria.keys,
    fetch: async (input, init) => {
      const body = init?.body;
      if (typeof input === 'string' && input.endsWith('/store') && body instanceof Uint8Array)
        sent.push({ bytes: body.length, limitMs: limits.at(-1) ?? 0 });
      return await plain(input, init);
    },
  });
  const blocks = Array.from({ length: 4 }, (_, i) => ({
    codec: 'raw' as const,
    bytes: new Uint8Array(PICTURE_BYTES / 4).fill(i),
  }));
  await client.put(blocks);
  expect(sent.reduce((sum, { bytes }) => sum + bytes, 0)).toBeGreaterThanOrEqual(PICTURE_BYTES);
  for (const { bytes, limitMs } of sent) {
    expect(bytes / SLOW_LINE).toBeLessThan(limitMs);
    expect(bytes / SLOW_LINE).toBeLessThan(SERVER_MS);
  }
});
