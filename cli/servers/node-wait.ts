/**
 * The start of a FHIR server or a gateway whose node is down. The server needs the node to sign in, so it waits,
 * and meanwhile serves only its metrics port.
 */
import { sleep } from '#base';
import type { MetricsServer } from '#servers/fhir';
import { hasReason, isTransientError } from '#client/sdk';
import { errorCode } from '#node/runtime/logger.ts';
import { EXIT, jsonLine, UsageError, type CommandArgs, type ExitCode } from '../command.ts';
import { parseNodeOrigin, type Retry } from '../connect.ts';
import { fetchNodeStatus } from '../fetch-status.ts';
import type { ServerKind } from './layout.ts';
import { logMonitor, readMetricsAddress } from './monitoring.ts';

const STATUS_TIMEOUT_MS = 10_000;
const PAUSE_MS_FIRST = 250;
const ABSENT_PAUSE_MS_MAX = 3_000;
/** A node that answers is asked less often, because each attempt tries the passphrase. */
const PAUSE_MS_MAX = 30_000;

class StoppedWhileWaiting extends Error {}

/** Wraps a server as a command. `whenNodeAnswers` repeats a step of its start for as long as the node is the obstacle. */
export const asServer =
  (kind: ServerKind, serve: (args: CommandArgs, whenNodeAnswers: Retry) => Promise<ExitCode>) =>
  (args: CommandArgs): Promise<ExitCode> =>
    serve(args, (step) => waitForNode(kind, args, step)).catch((error: unknown) => {
      if (error instanceof StoppedWhileWaiting) return EXIT.ok;
      throw error;
    });

async function waitForNode<T>(
  kind: ServerKind,
  { options, io }: CommandArgs,
  step: () => Promise<T>,
): Promise<T> {
  const [node, address] = [parseNodeOrigin(options.requiredText('node')), readMetricsAddress(options)];
  let metrics: MetricsServer | undefined;
  let metricsPort: number | undefined;
  let logged: string | undefined;
  try {
    for (let attempt = 0; !io.signal.aborted; attempt += 1) {
      try {
        return await step();
      } catch (error) {
        const obstacle = await obstacleOf(error, node, io.signal);
        if (io.signal.aborted) break;
        if (obstacle === undefined) throw error;
        if (address !== undefined && metrics === undefined) {
          const parts = [logMonitor(kind, io)];
          metrics = new (await import('#servers/fhir')).MetricsServer({ ...address, kind, parts });
          metricsPort = await metrics.start();
        }
        const { reason, pauseMsMax } = obstacle;
        if (reason !== logged) io.err(jsonLine({ event: 'waiting-for-node', node, reason, metricsPort }));
        logged = reason;
        await sleep(Math.min(PAUSE_MS_FIRST * 2 ** attempt, pauseMsMax), io.signal).catch(() => undefined);
      }
    }
    throw new StoppedWhileWaiting();
  } finally {
    await metrics?.stop();
  }
}

/** Why the node has made a step fail; undefined if waiting cannot help, as with a wrong passphrase. */
async function obstacleOf(
  error: unknown,
  node: string,
  signal: AbortSignal,
): Promise<{ reason: string; pauseMsMax: number } | undefined> {
  if (error instanceof UsageError) return undefined;
  const mayPass =
    isTransientError(error) && !hasReason(error, 'known-device') && !hasReason(error, 'passphrase-upgrade');
  const answer = await fetchNodeStatus(node, STATUS_TIMEOUT_MS, signal);
  if (!answer.ok) return mayPass ? { reason: answer.reason, pauseMsMax: ABSENT_PAUSE_MS_MAX } : undefined;
  // A node that has lost its disk answers before it knows the server's account again.
  const isCatchingUp = answer.status.condition === 'syncing' || answer.status.isFetchingAccounts === true;
  if (!isCatchingUp && !mayPass) return undefined;
  return { reason: isCatchingUp ? 'catching-up' : errorCode(error), pauseMsMax: PAUSE_MS_MAX };
}
