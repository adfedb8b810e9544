/** A working day for browser journeys: the node is some distance away, and other people use the network. */
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { vi } from 'vitest';
import type { PhrClient } from '#client/sdk';
import type { DevnetPlan } from '../../../../scripts/devnet/plan.ts';
import { WAIT_MS } from '../../../tier.ts';

const ROUND_TRIP_MS = 50;
const BLOCKS_PER_SECOND = 4;

interface RelayedRequest {
  path: string;
  atMs: number;
  /** All bytes that the relays had received before this request, in both directions. */
  bytesBefore: number;
}

/** Puts a delaying relay in front of each node. Pass `resolve` to `launchChromium`. */
export async function startDelay(
  plan: DevnetPlan,
): Promise<{ resolve: string; requests: readonly RelayedRequest[]; bytes(): number; stop(): void }> {
  const requests: RelayedRequest[] = [];
  let bytes = 0;
  const relays = await Promise.all(
    plan.nodes.map(async ({ name, apiPort }) => {
      const server = createServer({ noDelay: true }, (browser) => {
        const node = connect({ host: '127.0.0.1', port: apiPort, noDelay: true });
        browser.on('data', (chunk: Buffer) => {
          const path = /^[A-Z]+ (\S+) HTTP\/1\.1\r\n/.exec(chunk.toString('latin1'))?.[1];
          if (path !== undefined) requests.push({ path, atMs: Date.now(), bytesBefore: bytes });
        });
        for (const socket of [browser, node]) socket.on('data', ({ length }) => (bytes += length));
        forward(browser, node);
        forward(node, browser);
      });
      await once(server.listen(0, '127.0.0.1'), 'listening');
      return { server, rule: `MAP ${name}.localhost 127.0.0.1:${server.address().port}` };
    }),
  );
  return {
    resolve: relays.map(({ rule }) => rule).join(),
    requests,
    bytes: () => bytes,
    stop: () => relays.forEach(({ server }) => server.close()),
  };
}

/** Timers of equal length fire in order, so the bytes stay in order. */
function forward(from: Socket, to: Socket): void {
  from.on('data', (bytes) => setTimeout(() => to.write(bytes), ROUND_TRIP_MS / 2));
  from.on('close', () => setTimeout(() => to.destroySoon(), ROUND_TRIP_MS / 2));
  from.on('error', () => from.destroy());
}

/**
 * Commits blocks that concern only `stranger`, a patient. Each waits for the one before, so a slow machine
 * gets fewer blocks instead of a backlog.
 */
export function startTraffic(stranger: PhrClient) {
  const stopped = new AbortController();
  const { signal } = stopped;
  let blocks = 0;
  let failure: unknown;
  const running = (async () => {
    const report = { patient: stranger.keys.id, records: [], action: 'search' } as const;
    while (!signal.aborted) {
      const sent = stranger.submit('access.report', report, { signal }).then(
        () => (blocks += 1),
        (error) => (failure = error),
      );
      await Promise.all([sent, sleep(1000 / BLOCKS_PER_SECOND)]);
    }
  })();
  return {
    /** Fails if the traffic has died, so that a journey cannot pass on a quiet network. */
    async nextBlock(): Promise<void> {
      const before = blocks;
      await vi.waitFor(() => {
        if (blocks === before) throw new Error('No unrelated block was committed', { cause: failure });
      }, WAIT_MS);
    },
    async stop(): Promise<void> {
      stopped.abort();
      await running;
    },
  };
}
