import { appendFileSync, existsSync, renameSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { ReleasedNetwork } from '../../e2e/support/released-network.ts';
import { fingerprintFiles } from '../../support/file-damage.ts';
import { byTier } from '../../tier.ts';
import { phr } from './run-phr.ts';

const RELEASES = ['0.1.0', '0.2.0', '0.3.0', '0.4.0', '0.5.0'] as const;

it.each(RELEASES.slice(0, byTier(1, Infinity)))(
  'phr check verifies a node of release %s and changes no file',
  async (release) => {
    const network = new ReleasedNetwork(release);
    onTestFinished(() => network.stop());
    await network.prepare();
    const node = join(network.dataDir, 'north');
    // A node truncates the partly written end of its journal when it starts.
    appendFileSync(join(node, 'data', 'journal', 'journal.log'), 'PHRJ');
    if (release === '0.1.0') {
      // An operator may have moved the ledger to another disk.
      renameSync(join(node, 'data', 'ledger'), join(node, 'moved'));
      symlinkSync(join(node, 'moved'), join(node, 'data', 'ledger'), 'junction');
    }
    const before = fingerprintFiles(node);
    const { code, out, err } = await phr(['check', '--config', join(node, 'config.json')]);
    expect({ code, err, out }).toEqual({ code: 0, err: '', out: expect.stringMatching(/ok +state +root/) });
    expect(fingerprintFiles(node)).toEqual(before);
    expect(existsSync(join(node, 'data', 'ledger-copy'))).toBe(false);
  },
);
