import { signal } from '@preact/signals';
import type { RecallInput } from '../worker/doctor/recall.ts';
import { session } from './session.ts';

/** The recall that the user last asked for, so that she finds its list again after opening a chart from it. */
export const lastRecall = signal<RecallInput | undefined>(undefined);

// The next person must not run it by opening the page.
session.subscribe(({ kind }) => {
  if (kind !== 'signed-in') lastRecall.value = undefined;
});
