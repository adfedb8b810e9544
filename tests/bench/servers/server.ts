/** A ward's `phr fhir`, with its index and its HL7 listener. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { openSync, readFileSync, renameSync, existsSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { findFreeBasePort } from '../../../scripts/devnet/ports.ts';
import { preloadOption, profileFile } from '../jobs/profiler.ts';
import type { Ward } from './ward.ts';
import type { WardPatient } from './workload.ts';

const NUMBER_SYSTEM = 'urn:example:numbers';

export interface WardServer {
  readonly pid: number;
  /** The bytes that it has received from its node so far, with their headers. */
  nodeBytes(): Promise<number>;
  /** @throws unless the request succeeds */
  request(path: string, body?: object, method?: string): Promise<unknown>;
  /** Gives a patient her hospital number. */
  number(patient: WardPatient): Promise<void>;
  /** Sends messages on one connection, and waits until all are filed. */
  file(messages: readonly string[]): Promise<void>;
  /** Starts a CPU profile if they were asked for. @returns the function that saves it */
  profile(name: string): () => Promise<void>;
}

/** Resolves when every chart is indexed. */
export async function startServer(
  cleanup: AsyncDisposableStack,
  ward: Ward,
  { program = ward.program, profiles }: { program?: string | undefined; profiles?: string | undefined },
): Promise<WardServer> {
  const port = await findFreeBasePort(1, 28_900);
  const [hl7Port, metricsPort] = [port + 1, port + 2];
  const inHome = (name: string): string => join(ward.home, name);
  const settings = {
    port,
    'token-file': inHome('token'),
    index: inHome('index'),
    'number-system': NUMBER_SYSTEM,
    'hl7-authority': `H=${NUMBER_SYSTEM}`,
    'hl7-port': hl7Port,
    'hl7-inbox': inHome('inbox'),
    'hl7-zone': 'UTC',
    'metrics-port': metricsPort,
  };
  const words = Object.entries(settings).flatMap(([name, value]) => [`--${name}`, String(value)]);
  const log = openSync(inHome('log'), 'a');
  const child = spawn(
    process.execPath,
    [
      `--import=${import.meta.resolve('./received-bytes.ts')}`,
      ...(profiles ? [preloadOption(profiles)] : []),
      program,
      'fhir',
      ...ward.accountOptions('staff'),
      ...words,
    ],
    { env: { ...process.env, PHR_STATE_DIR: inHome('state') }, stdio: ['ignore', log, log, 'ipc'] },
  );
  const exited = once(child, 'exit');
  cleanup.defer(async () => {
    child.kill();
    await exited;
  });
  const until = async (isDone: () => boolean | Promise<boolean>, pauseMs = 250): Promise<void> => {
    while (!(await isDone())) {
      if (child.exitCode !== null) throw new Error(readFileSync(inHome('log'), 'utf8').slice(-2000));
      await sleep(pauseMs);
    }
  };
  const send = (path: string, body?: object, method = body ? 'POST' : 'GET'): Promise<Response> =>
    fetch(`http://127.0.0.1:${port}/fhir/${path}`, {
      method,
      ...(body && { body: JSON.stringify(body) }),
      headers: {
        authorization: `Bearer ${readFileSync(inHome('token'), 'utf8').trim()}`,
        'content-type': 'application/fhir+json',
      },
    });
  const request: WardServer['request'] = async (path, body, method) => {
    const answer = await send(path, body, method);
    if (!answer.ok) throw new Error(`${path}: ${answer.status} ${await answer.text()}`);
    return await answer.json();
  };
  const monitor = (path: string): Promise<Response> => fetch(`http://127.0.0.1:${metricsPort}/${path}`);
  await until(async () => (await monitor('readyz').catch(() => undefined))?.ok === true);
  await until(async () => (await send('Patient?_count=1')).ok);

  async function isFiled(): Promise<boolean> {
    const metrics = await (await monitor('metrics')).text();
    if (/^phr_hl7_(?:held|parked)(?:\{.*\})? [1-9]/m.test(metrics))
      throw new Error('a message was not filed');
    return /^phr_hl7_queued(?:\{.*\})? 0$/m.test(metrics);
  }

  return {
    pid: child.pid!,
    request,
    async nodeBytes() {
      child.send('bytes');
      return Number((await once(child, 'message'))[0]);
    },
    async number({ id, number, given, family, birthDate }) {
      const identifier = [{ system: NUMBER_SYSTEM, value: number }];
      const name = [{ given: [given], family }];
      await request(`Patient/${id}`, { resourceType: 'Patient', id, identifier, name, birthDate }, 'PUT');
    },
    async file(messages) {
      const socket = connect({ port: hl7Port, host: '127.0.0.1', noDelay: true });
      for (const message of messages) {
        socket.write(`\v${message}\u001C\r`);
        const answer = String((await once(socket, 'data'))[0]);
        if (!answer.includes('MSA|AA|')) throw new Error(answer);
      }
      socket.end();
      await until(isFiled, messages.length > 1 ? 1000 : 100);
    },
    profile(name) {
      if (profiles === undefined) return () => Promise.resolve();
      const file = profileFile(profiles, child.pid!);
      child.kill('SIGUSR2');
      return async () => {
        child.kill('SIGUSR2');
        await until(() => existsSync(file));
        renameSync(file, profileFile(profiles, name));
      };
    },
  };
}
