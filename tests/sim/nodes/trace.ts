import { createHash } from 'node:crypto';
import { ClientError } from '#client/sdk';
import { noCounts, type Failure, type Outcome, type Property, type Topic } from './outcome.ts';
import { ROOT } from './platform/disk.ts';
import { loop } from './platform/event-loop.ts';
import { network } from './platform/sockets.ts';

const LINE_LENGTH_MAX = 300;

/** Records what happens in one schedule. */
export class Trace {
  readonly #print: ((line: string) => void) | undefined;
  readonly #hash = createHash('sha256');
  readonly #counts = noCounts();
  #failure: Failure | undefined;

  constructor(print?: (line: string) => void) {
    this.#print = print;
  }

  get hasFailed(): boolean {
    return this.#failure !== undefined;
  }

  get outcome(): Outcome {
    return {
      ...(this.#failure && { failure: this.#failure }),
      counts: this.#counts,
      simulatedSeconds: Math.round(loop.nowMs / 1000),
      digest: this.#hash.copy().update(String(network.traffic)).digest('hex').slice(0, 16),
    };
  }

  note(who: string, text: string): void {
    const time = (loop.nowMs / 1000).toFixed(3).padStart(8);
    const line = `${time} ${who.padEnd(6)} ${withoutPaths(text)
      .replaceAll(/([0-9a-f]{8})[0-9a-f]{56}/g, '$1')
      .slice(0, LINE_LENGTH_MAX)}`;
    this.#hash.update(line);
    this.#print?.(line);
  }

  count(topic: Topic, name: string, times = 1): void {
    if (times > 0) this.#counts[topic][name] = (this.#counts[topic][name] ?? 0) + times;
  }

  fail(property: Property, detail: string): void {
    this.note('CHECK', `${property}: ${detail}`);
    this.#failure ??= { property, detail: withoutPaths(detail) };
  }
}

/** Leaves out the temporary folder, and the hash of a path in the name of a restore's folder. */
const withoutPaths = (text: string): string =>
  text.replaceAll(ROOT, '').replaceAll(/restore-[0-9a-f]{16}/g, 'restore-*');

/** An error's code or message, followed by those of its causes. */
export function describeError(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const api = error instanceof ClientError ? error.api : undefined;
  const own = api ? `${api.code} ${JSON.stringify(api.facts ?? {})}` : error.message;
  return error.cause === undefined ? own : `${own} < ${describeError(error.cause)}`;
}

export const stackOf = (error: unknown): string => (error instanceof Error && error.stack) || String(error);
