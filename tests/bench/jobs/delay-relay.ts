/**
 * TCP relays on loopback that add round-trip latency. They run in a child process, which is excluded from all
 * measurements.
 */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';

type Route = readonly [listenPort: number, targetPort: number];

export async function startRelays(routes: readonly Route[], rttMs: number): Promise<Disposable> {
  const child = fork(import.meta.filename, [JSON.stringify([routes, rttMs])], { execArgv: [] });
  const [message] = (await Promise.race([once(child, 'message'), once(child, 'exit')])) as unknown[];
  if (message !== 'ready') throw new Error('the delay relays did not start');
  return { [Symbol.dispose]: () => void child.kill() };
}

function forward(from: Socket, to: Socket, delayMs: number): void {
  from.on('data', (chunk) => void setTimeout(() => to.write(chunk), delayMs));
  from.on('close', () => void setTimeout(() => to.end(), delayMs));
  from.on('error', () => from.destroy());
}

if (import.meta.main) {
  const [routes, rttMs] = JSON.parse(process.argv[2] ?? '') as [Route[], number];
  for (const [listenPort, port] of routes) {
    const server = createServer({ noDelay: true }, (near) => {
      const far = connect({ port, host: '127.0.0.1', noDelay: true });
      forward(near, far, rttMs / 2);
      forward(far, near, rttMs / 2);
    });
    await once(server.listen(listenPort, '127.0.0.1'), 'listening');
  }
  process.once('disconnect', () => process.exit());
  process.send?.('ready');
}
