/** A sitting is a series of erasures for which the passphrase is asked once. A pause, a lock or a sign-out ends it. */
import { MINUTE_MS } from '#base';
import { session } from './session.ts';

const PAUSE_MS_MAX = 10 * MINUTE_MS;

let untilMs = 0;
session.subscribe(() => (untilMs = 0));

export const isInSitting = (): boolean => Date.now() < untilMs;

export function extendSitting(): void {
  untilMs = Date.now() + PAUSE_MS_MAX;
}
