import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { DAY_MS } from '#base';
import { recoveryCodeOf, toHex } from '#crypto';
import { countLeftBehind } from '../../../cli/commands/member/left-behind.ts';
import { serveNode } from '../servers/fhir/serve-node.ts';
import { admitNextNode, FakeResharing } from '../sdk/support/membership-changes.ts';
import { createNetworkKey } from '../sdk/support/network-key.ts';
import { administratorsAt, openRegion } from '../sdk/support/region.ts';
import { scratchDirectory } from '../storage/scratch-directory.ts';
import { phr } from './run-phr.ts';

it('counts the patients whom a removal would leave behind, and proposes it only with --anyway', async () => {
  const { network, gp, practice, join: register } = await openRegion();
  const [[own], [other]] = [0, 1].map((node) => administratorsAt(network, node));
  const count = (node = 0) => countLeftBehind(other, network.nodes[node].id, {});
  expect(await count()).toEqual({ patients: 1, unableToMove: 1 });

  const [mover, suspended] = [
    await register('mover', 'patient', 0),
    await register('suspended', 'patient', 0),
  ];
  await register('stayer', 'patient', 0);
  const profile = { given: 'Ulf', family: 'Sandvik', birthDate: '1938-04-09' };
  const { patient: deceased } = await gp.cards.enrol({ profile, team: practice, emergency: false });
  await mover.people.move({ patient: mover.keys.id, home: network.nodes[1].id });
  expect(await count()).toEqual({ patients: 5, unableToMove: 2 });

  for (const one of [gp, own]) await one.cards.close(deceased, { reason: 'death', survivor: null });
  await own.people.suspend(suspended.keys.id);
  network.timeMs += 3 * DAY_MS;
  await other.people.receive(mover.keys.id);
  expect(await count(1)).toEqual({ patients: 1, unableToMove: 0 });

  await admitNextNode({ network });
  await new FakeResharing(network).settle();
  await createNetworkKey(network);
  await own.account.addRecoveryCode();
  vi.setSystemTime(network.timeMs);
  const [{ url, server }, cwd] = [await serveNode(network), scratchDirectory()];
  onTestFinished(() => {
    vi.useRealTimers();
    server.close().closeAllConnections();
  });
  writeFileSync(join(cwd, 'genesis'), network.genesisBytes);
  writeFileSync(join(cwd, 'code'), recoveryCodeOf(own.keys.root));
  const signIn = `--node ${url} --genesis genesis --recovery-code-file code --members trust-node`;
  const words = `member remove --institution ${toHex(network.nodes[0].id)} --json ${signIn}`.split(' ');
  const { height } = network;
  expect(await phr(words, { cwd })).toMatchObject({
    code: 1,
    err: expect.stringMatching(/left behind.*--anyway/s),
  });
  expect(network.height).toBe(height);
  const { code, out, err } = await phr([...words, '--anyway'], { cwd });
  expect([code, err]).toEqual([
    0,
    expect.stringMatching(/3 patients would be left behind.* 1 of them.* 1 closed record /),
  ]);
  expect(JSON.parse(out).leftBehind).toEqual({ patients: 3, unableToMove: 1 });
});
