import { globSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { toHex, wrapRoot } from '#crypto';
import { releasedClientOf } from '../../support/released-programs.ts';
import { until } from '../../until.ts';
import { flag, result } from '../clinical/results.ts';
import { openClinic } from '../sdk/support/clinic.ts';
import { serveNode } from '../servers/fhir/serve-node.ts';
import { phr } from './run-phr.ts';

it('phr fhir migrates at its start, and phr migrate-results on request', async () => {
  const { network, maria, alice, bob } = await openClinic();
  vi.setSystemTime(network.timeMs);
  const { url, server } = await serveNode(network);
  const cwd = mkdtempSync(join(tmpdir(), 'phr-migrate-'));
  onTestFinished(() => {
    vi.useRealTimers();
    server.close().closeAllConnections();
    rmSync(cwd, { recursive: true });
  });
  const passphrase = 'an invented passphrase';
  const keys = await wrapRoot({ root: alice.keys.root, passphrase });
  for (const [name, content] of Object.entries({ genesis: network.genesisBytes, passphrase, keys }))
    writeFileSync(join(cwd, name), content, { mode: 0o600 });
  const account = `--node ${url} --genesis genesis --keystore keys --passphrase-file passphrase`;
  const command = (words: string, io = {}) => phr(`${words} ${account}`.split(' '), { cwd, ...io });
  const released = await releasedClientOf('0.10.0', network, maria.keys);
  const effectiveDateTime = new Date(network.timeMs).toISOString();
  const storeComment = (text: string) =>
    released.createResource(
      result('2823-3', [4.2, 'mmol/L'], flag('N'), { effectiveDateTime, note: [{ text }] }),
    );

  await storeComment('Blasts seen');
  const stop = new AbortController();
  const serving = command('fhir --port 0', { signal: stop.signal, stateDir: join(cwd, 'state') });
  await until(() => expect(globSync('state/migrations/*.migrated', { cwd })).toHaveLength(1)).finally(() =>
    stop.abort(),
  );
  expect(await serving).toMatchObject({
    code: 0,
    err: expect.stringMatching(/results-migrated.*"listed":1/),
  });

  await storeComment('Repeat in a week');
  expect(await command('migrate-results --since 2026-01-01')).toMatchObject({
    code: 0,
    out: 'Charts: 1. Added to the inbox: 1. Of those, corrected: 0.\n',
  });
  expect((await alice.alerts.toReview({ patient: maria.keys.id })).marked).toHaveLength(2);
  expect(await command('migrate-results')).toMatchObject({
    code: 2,
    err: expect.stringContaining('--since'),
  });
  expect(await command(`migrate-results --since 2026-01-01 --patient ${toHex(bob.keys.id)}`)).toMatchObject({
    code: 3,
    out: expect.stringContaining(`NOT CHECKED: ${toHex(bob.keys.id)}`),
  });
});
