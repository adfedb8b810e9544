import { setTimeout as sleep } from 'node:timers/promises';
import { toHex } from '#crypto';
import type { PhrClient } from '#client/sdk';
import { jsonLine, type CliIo } from '../../command.ts';

const POLL_MS = 30_000;

/**
 * Logs the writes lost in each network restart, once per server run, so that the sending systems can be asked
 * to resend them. The lines contain only ids and times. Resolves when the server stops.
 */
export async function logRestarts(clients: readonly PhrClient[], io: CliIo): Promise<void> {
  const { signal } = io;
  const loggedTerms = new Map<PhrClient, number>();
  while (!signal.aborted) {
    // If the node is down, retry at the next poll.
    await clients[0]?.head({ signal }).catch(() => undefined);
    const term = clients[0]?.vault.term ?? 0;
    for (const client of clients.filter((one) => (loggedTerms.get(one) ?? 0) < term))
      await logReport(client, io).then(
        () => loggedTerms.set(client, term),
        () => undefined,
      );
    await sleep(POLL_MS, undefined, { signal, ref: false }).catch(() => undefined);
  }
}

async function logReport(client: PhrClient, io: CliIo): Promise<void> {
  const report = await client.restarts.check({ signal: io.signal });
  if (report === undefined) return;
  const { restarts, lostRecords, isTruncated } = report;
  io.err(jsonLine({ event: 'network-restarted', restarts, lostRecords: lostRecords.length, isTruncated }));
  for (const { recordId, patient, savedAtMs, reason } of lostRecords)
    io.err(
      jsonLine({ event: 'record-lost', id: toHex(recordId), patient: toHex(patient), savedAtMs, reason }),
    );
}
