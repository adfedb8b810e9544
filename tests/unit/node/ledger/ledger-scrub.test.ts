import { expect, it, onTestFinished } from 'vitest';
import { dataLayout } from '#node/config';
import { LedgerScrub } from '#node/ledger/ledger-scrub.ts';
import { DamageLog } from '#node/monitoring/damage-log.ts';
import { openLedgerStore } from '#storage';
import { scratchDirectory } from '../../storage/scratch-directory.ts';
import { silentLogger } from '../test-chain.ts';

it('a pass clears only the damage that was known when it began', async () => {
  const dataDir = scratchDirectory();
  const store = openLedgerStore(dataLayout(dataDir).ledger);
  onTestFinished(() => store.close());
  const damage = new DamageLog(dataDir);
  const pass = async (meanwhile?: () => void): Promise<void> => {
    const ended = Promise.withResolvers<void>();
    const setTimeout = (run: () => void, ms: number) => {
      if (ms < 1_000) run();
      else ended.resolve();
      return () => undefined;
    };
    const clock = { now: () => 0, setTimeout };
    new LedgerScrub({ dataDir, damage, clock, logger: silentLogger }).start();
    await Promise.resolve();
    meanwhile?.();
    await ended.promise;
  };
  await pass(() => damage.report({ part: 'chain', file: 'chain', place: 'block 1' }));
  expect(damage.isPending('chain')).toBe(true);
  await pass();
  expect(damage.isPending('chain')).toBe(false);
});
