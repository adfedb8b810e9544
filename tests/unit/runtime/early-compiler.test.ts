import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import type { ServiceEvent } from '#node/services';
import { RUNNING_NODE_FLAGS } from '../../../node/cli/steady-memory.ts';
import {
  BUSY_TRANSACTIONS,
  compileEarlyOnceBusy,
  EARLY_COMPILER_FLAGS,
} from '../../../node/early-compiler.ts';
import { EventHub } from '../../../node/event-hub.ts';

test('V8 is told once, when the node has committed enough transactions', () => {
  const hub = new EventHub();
  const told: string[] = [];
  compileEarlyOnceBusy({ onEvent: (listener) => hub.subscribe(listener) }, (flag) => void told.push(flag));
  const commit = (transactions: number) =>
    hub.emit({ kind: 'block', block: { transactions } } as ServiceEvent);
  for (const transactions of [0, BUSY_TRANSACTIONS - 2, 0, 1]) commit(transactions);
  expect(told).toEqual([]);
  for (const transactions of [1, BUSY_TRANSACTIONS]) commit(transactions);
  expect(told).toEqual(EARLY_COMPILER_FLAGS);
});

test('this Node knows every flag', () => {
  const statusWith = (...flags: string[]) => spawnSync(process.execPath, [...flags, '--eval', '0']).status;
  expect(statusWith(...EARLY_COMPILER_FLAGS, ...RUNNING_NODE_FLAGS)).toBe(0);
  expect(statusWith('--invocation-count-for-nobody=1')).not.toBe(0);
});
