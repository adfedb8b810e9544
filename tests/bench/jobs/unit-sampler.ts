/**
 * Measures the unit: the processor time of one Ed25519 verification by `node:crypto`. A machine's speed changes within
 * seconds, so a child process samples it while the jobs run.
 */
import { fork } from 'node:child_process';
import { generateKeyPairSync, sign, verify } from 'node:crypto';

const INTERVAL_MS = 100;
/** Samples from just before and after a job count too, so that even a short job has samples. */
const MARGIN_MS = 500;

interface Sample {
  readonly atMs: number;
  readonly unitMs: number;
}

export class UnitSampler implements Disposable {
  readonly #samples: Sample[] = [];
  readonly #child = fork(import.meta.filename, { execArgv: [] }).on('message', (sample) => {
    this.#samples.push(sample as Sample);
  });

  /** Returns the mean sample in milliseconds, excluding the highest and lowest 10%. */
  between(fromMs: number, toMs: number): number {
    const sorted = this.#samples
      .filter(({ atMs }) => atMs >= fromMs - MARGIN_MS && atMs <= toMs + MARGIN_MS)
      .map(({ unitMs }) => unitMs)
      .toSorted((a, b) => a - b);
    const cut = Math.floor(sorted.length / 10);
    const kept = sorted.slice(cut, sorted.length - cut);
    return kept.reduce((a, b) => a + b, 0) / kept.length;
  }

  [Symbol.dispose](): void {
    this.#child.kill();
  }
}

if (import.meta.main) {
  const { privateKey, publicKey } = generateKeyPairSync('ed25519');
  const message = Buffer.alloc(32, 7);
  const signature = sign(null, message, privateKey);
  const run = (times: number): number => {
    const before = process.cpuUsage();
    for (let i = 0; i < times; i++) verify(null, message, publicKey, signature);
    const { user, system } = process.cpuUsage(before);
    return (user + system) / times / 1000;
  };
  setInterval(() => {
    // The first verifications refill the processor's caches.
    run(2);
    process.send?.({ atMs: Date.now(), unitMs: run(10) });
  }, INTERVAL_MS);
  process.once('disconnect', () => process.exit());
}
