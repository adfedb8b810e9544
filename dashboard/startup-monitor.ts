import type { Clock } from '#node/services';
import { closeGracefully, createHttpServer, startListening } from './http-listener.ts';
import { DEFAULT_LIMITS } from './options.ts';

/**
 * Answers on the monitor's port while a rebuild delays the node's start, so that a health check does not
 * restart it. It listens from the first `report`.
 */
export function createStartupMonitor({ host, port }: { host: string; port: number }, clock: Clock) {
  let rebuilding: object | undefined;
  let listening: Promise<number | undefined> | undefined;
  const server = createHttpServer(
    ({ url }, response) => {
      if (url?.split('?')[0] === '/healthz')
        response.writeHead(200, { 'Content-Type': 'text/plain' }).end('alive\n');
      else
        response
          .writeHead(503, { 'Content-Type': 'application/json' })
          .end(`${JSON.stringify({ condition: 'syncing', rebuilding })}\n`);
    },
    DEFAULT_LIMITS,
    {},
  );
  return {
    /** Resolves with the port. */
    report(progress: object): Promise<number | undefined> {
      rebuilding = progress;
      // If the port is taken, the real monitor says so.
      listening ??= startListening(server, host, port).catch(() => undefined);
      return listening;
    },
    async [Symbol.asyncDispose](): Promise<void> {
      if ((await listening) !== undefined) await closeGracefully(server, clock);
    },
  };
}
