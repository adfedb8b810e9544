/**
 * Runs tests in this process with one mutant active. Runs are deterministic, with seeded randomness and
 * bounded loops and waits.
 */
import { importAfresh } from './module-hooks.ts';
import { state } from './mutant-switch.ts';
import { collectTests, type CollectedTest } from './test-interface.ts';

/** A hung test is abandoned after this time plus a multiple of its baseline CPU time. */
const WAIT_MS_MIN = 20_000;
const ITERATIONS_MIN = 200_000;

/** sfc32, reseeded for every test so that verdicts are reproducible. */
function generator(label: string): () => number {
  let [a, b, c, counter] = [0x9e3779b9, 0x243f6a88, 0xb7e15162, 1];
  const next = (): number => {
    const sum = (((a + b) | 0) + counter) | 0;
    counter = (counter + 1) | 0;
    a = b ^ (b >>> 9);
    b = (c + (c << 3)) | 0;
    c = (c << 21) | (c >>> 11);
    c = (c + sum) | 0;
    return sum >>> 0;
  };
  for (const letter of label) {
    a ^= letter.charCodeAt(0);
    next();
  }
  return next;
}

let draw = generator('start');

/** Replaces Web Crypto's randomness and `Math.random` with the seeded generator. */
export function seedRandomness(): void {
  const fill = <T extends ArrayBufferView | null>(array: T): T => {
    if (array === null) return array;
    const bytes = new Uint8Array(array.buffer, array.byteOffset, array.byteLength);
    for (let i = 0; i < bytes.length; i++) bytes[i] = draw();
    return array;
  };
  Object.defineProperty(globalThis.crypto, 'getRandomValues', { value: fill, configurable: true });
  Math.random = () => draw() / 2 ** 32;
}

export interface TestCost {
  readonly iterations: number;
  /** CPU time, which is independent of other load on the machine. */
  readonly ms: number;
}

export const NOT_MEASURED: TestCost = { iterations: Number.POSITIVE_INFINITY, ms: 10_000 };

/** Returns the error, or undefined on success. */
async function attempt(label: string, usual: TestCost, action: () => Promise<void>): Promise<unknown> {
  draw = generator(label);
  state.iterations = 0;
  state.hasHungUp = false;
  state.iterationsMax = ITERATIONS_MIN + 20 * usual.iterations;
  let timer: NodeJS.Timeout | undefined;
  const limit = new Promise<never>((_, reject) => {
    const give = () => {
      state.hasHungUp = true;
      reject(new Error('waits for ever'));
    };
    timer = setTimeout(give, WAIT_MS_MIN + 50 * usual.ms);
  });
  try {
    await Promise.race([action(), limit]);
    // A loop that hit the iteration limit counts as a failure, even if the test swallowed the error.
    return state.hasHungUp ? new Error('a loop does not end') : undefined;
  } catch (error) {
    return error ?? new Error('nothing');
  } finally {
    clearTimeout(timer);
  }
}

export interface LoadedTestFile {
  readonly tests: readonly CollectedTest[];
  readonly failure: unknown;
}

/** Reloads a test file and the sources that it imports, under the active mutant. */
export async function loadTestFile(file: string, usual: TestCost): Promise<LoadedTestFile> {
  let tests: readonly CollectedTest[] = [];
  const failure = await attempt(file, usual, async () => {
    tests = await collectTests(() => importAfresh(file));
  });
  return { tests, failure };
}

export async function runTest(file: string, test: CollectedTest, usual: TestCost): Promise<unknown> {
  return attempt(`${file} ${test.name}`, usual, () => test.run());
}
