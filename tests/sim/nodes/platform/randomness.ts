/** Makes every source of randomness follow the seed of the running process. */
import crypto from 'node:crypto';
import { Random } from '../random.ts';
import { currentProcess } from './event-loop.ts';

export function installRandomness(): void {
  const outside = new Random('outside');
  const random = (): Random => currentProcess()?.random ?? outside;
  const fill = <T extends ArrayBufferView>(view: T): T => random().fill(view);
  const randomUUID = (): string =>
    fill(Buffer.alloc(16))
      .toString('hex')
      .replace(/(.{8})(.{4}).(.{3}).(.{3})/, '$1-$2-4$3-8$4-');
  Math.random = () => random().fraction();
  Object.assign(globalThis.crypto, { getRandomValues: fill, randomUUID });
  Object.assign(crypto, {
    randomUUID,
    randomFillSync: fill,
    randomBytes: (length: number) => fill(Buffer.alloc(length)),
    randomInt: (a: number, b?: number) =>
      b === undefined ? random().between(0, a - 1) : random().between(a, b - 1),
  });
}
