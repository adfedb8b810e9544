import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { OlderPrograms, readOlderPrograms } from '../../../../node/monitoring/older-programs.ts';

const DAY_MS = 86_400_000;

function setUp() {
  const dataDir = mkdtempSync(join(tmpdir(), 'phr-older-programs-'));
  onTestFinished(() => rmSync(dataDir, { recursive: true }));
  const clock = { nowMs: 100 * DAY_MS, now: () => clock.nowMs };
  // Uses a new instance each time, as after a restart.
  const signIn = (rules: number, id: number, role: string, address: string): void =>
    new OlderPrograms(dataDir, clock).signedIn({
      rules,
      account: { id: new Uint8Array(32).fill(id), role },
      address,
    });
  return { dataDir, clock, signIn, list: () => readOlderPrograms(dataDir, clock.nowMs) };
}

it('lists older programs by account, with the addresses of staff only', () => {
  const { signIn, list, clock } = setUp();
  signIn(3, 1, 'doctor', '192.0.2.1');
  signIn(3, 1, 'doctor', '192.0.2.1');
  signIn(3, 2, 'patient', '192.0.2.2');
  signIn(3, 3, 'device', '192.0.2.3');
  signIn(4, 4, 'doctor', '192.0.2.4');
  const dayMs = clock.nowMs;
  expect(list()).toEqual([
    { account: '03030303', role: 'device', dayMs },
    { account: '02020202', role: 'patient', dayMs },
    { account: '01010101', role: 'doctor', dayMs, address: '192.0.2.1' },
  ]);
});

it('limits the entries that one account can add, and deletes the list when it has expired', () => {
  const { dataDir, signIn, list, clock } = setUp();
  for (let i = 0; i < 12; i++) signIn(3, 1, 'doctor', `192.0.2.${i}`);
  expect(list()).toHaveLength(8);
  clock.nowMs += 32 * DAY_MS;
  signIn(5, 1, 'doctor', '192.0.2.1');
  expect(readdirSync(dataDir)).toEqual([]);
});
