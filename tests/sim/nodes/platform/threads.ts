/** Work that Node gives to other threads. It must end at a virtual time, or two runs of a seed would differ. */
import crypto from 'node:crypto';
import { EventEmitter } from 'node:events';
import sqlite from 'node:sqlite';
import { compileFunction } from 'node:vm';
import workerThreads from 'node:worker_threads';
import zlib from 'node:zlib';
import { after, currentProcess, loop, sleep } from './event-loop.ts';

const JOB_MS = 0.1;
const WEB_CRYPTO_CALLS = [
  'digest',
  'importKey',
  'exportKey',
  'generateKey',
  'deriveBits',
  'deriveKey',
  'sign',
  'verify',
  'encrypt',
  'decrypt',
] as const;

export function installThreads(): void {
  const { subtle } = globalThis.crypto;
  for (const name of WEB_CRYPTO_CALLS) {
    const call = (...args: unknown[]) =>
      inVirtualTime(() => Reflect.apply(SubtleCrypto.prototype[name], subtle, args) as Promise<unknown>);
    Object.assign(subtle, { [name]: call });
  }
  const { argon2 } = crypto;
  crypto.argon2 = (algorithm, parameters, done) => {
    if (currentProcess() === undefined) argon2(algorithm, parameters, done);
    else after(JOB_MS, () => done(null, crypto.argon2Sync(algorithm, parameters)));
  };
  Object.assign(globalThis, {
    CompressionStream: streamOf(zlib.gzipSync),
    DecompressionStream: streamOf(zlib.gunzipSync),
  });
  Object.assign(workerThreads, { Worker: CheckpointWorker });
}

async function inVirtualTime<T>(start: () => Promise<T>): Promise<T> {
  if (currentProcess() === undefined) return await start();
  const job = start();
  const finish = (): void => void (loop.realJobs -= 1);
  loop.realJobs += 1;
  job.then(finish, finish);
  await sleep(JOB_MS);
  return await job;
}

/** A stream class that converts its whole input at once. */
const streamOf = (convert: (bytes: Buffer) => Buffer) =>
  class extends TransformStream<Uint8Array, Uint8Array> {
    constructor() {
      const chunks: Uint8Array[] = [];
      super({
        transform: (chunk) => void chunks.push(chunk),
        flush: (output) => output.enqueue(new Uint8Array(convert(Buffer.concat(chunks)))),
      });
    }
  };

/** Runs a node's only thread, which checkpoints SQLite, as events of its process. */
class CheckpointWorker extends EventEmitter {
  readonly #parentPort = Object.assign(new EventEmitter(), {
    postMessage: (message: unknown) => after(1, () => this.emit('message', message)),
  });

  constructor(source: string, { workerData }: { workerData: unknown }) {
    super();
    const require = (name: string): object =>
      name === 'node:sqlite' ? sqlite : { parentPort: this.#parentPort, workerData };
    compileFunction(source, ['require'])(require);
  }

  postMessage(message: unknown): void {
    after(5, () => this.#parentPort.emit('message', message));
  }

  terminate(): void {
    this.#parentPort.removeAllListeners();
  }

  unref(): void {}
}
