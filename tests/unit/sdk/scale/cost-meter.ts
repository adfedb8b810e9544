import { fork } from 'node:child_process';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import type { MeasuredOutcome, MeasuredTask } from './measured-process.ts';
import { fetchForPages } from './page-routes.ts';
import type { FakeNetwork } from '../support/fake-network.ts';

/** The heap limit for any page or command, including its code. */
const HEAP_MEGABYTES_MAX = 256;

export interface TaskCost {
  readonly requests: number;
  readonly kilobytes: number;
  readonly megabytes: number;
  /** Each request with the size of its response, printed when a budget is exceeded. */
  readonly trace: readonly string[];
}

/**
 * Serves two nodes of a fake network on this machine, and measures the cost of tasks that run in another
 * process.
 */
export async function openCostMeter(network: FakeNetwork) {
  let [number, bytes] = [0, 0];
  let trace: string[] = [];
  const serve = async (node: number, request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const { method = 'GET', headers, url = '' } = request;
    const sent = await buffer(request);
    const body = headers['content-type']?.includes('json') ? sent.toString() : new Uint8Array(sent);
    const address = `http://node.test${url.replace(/\/status$/, '/status/details')}`;
    const answer = url.endsWith('/refusals')
      ? Response.json({ refusals: [] })
      : await fetchForPages(network, node)(address, { method, headers: headers as HeadersInit, body });
    const given = new Uint8Array(await answer.arrayBuffer());
    if (headers['x-task'] === String(number)) {
      bytes += given.length;
      trace.push(`${method} ${url.slice(0, 32)} ${given.length}`);
    }
    response.writeHead(answer.status, Object.fromEntries(answer.headers)).end(given);
  };
  const servers = [0, 1].map((node) =>
    // No idle timeout, because either side can stall for seconds on a busy machine.
    createServer({ keepAliveTimeout: 0 }, (request, response) => void serve(node, request, response)).listen(
      0,
      '127.0.0.1',
    ),
  );
  const device = fork(new URL('measured-process.ts', import.meta.url), {
    execArgv: ['--expose-gc', `--max-old-space-size=${HEAP_MEGABYTES_MAX}`],
    serialization: 'advanced',
  });
  const ended = once(device, 'exit').then((): MeasuredOutcome => ({
    bytes: 0,
    failure: 'the process has ended',
  }));
  const next = (): Promise<MeasuredOutcome> =>
    Promise.race([once(device, 'message').then(([one]) => one as MeasuredOutcome), ended]);
  await next();
  return {
    ports: servers.map((server) => (server.address() as AddressInfo).port),
    async costOf(task: MeasuredTask): Promise<TaskCost & Pick<MeasuredOutcome, 'failure'>> {
      [number, bytes, trace] = [number + 1, 0, []];
      device.send({ number, task });
      const { failure, bytes: held } = await next();
      return {
        failure,
        trace,
        requests: trace.length,
        kilobytes: Math.ceil(bytes / 1e3),
        megabytes: Math.ceil(held / 1e6),
      };
    },
    async close(): Promise<void> {
      device.kill();
      await ended;
      for (const server of servers) server.close().closeAllConnections();
    },
  };
}
