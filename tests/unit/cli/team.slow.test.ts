import { tmpdir } from 'node:os';
import { expect, it } from 'vitest';
import { Options } from '#cli';
import { toHex } from '#crypto';
import type { PhrClient } from '#client/sdk';
import { merge } from '../../../cli/commands/merge.ts';
import { TEAM_ACTIONS } from '../../../cli/commands/team.ts';
import { openScene } from '../sdk/merge/scene.ts';
import { openRegion } from '../sdk/support/region.ts';

async function run(client: PhrClient, action: string, positionals: string[] = [], values = {}) {
  let out = '';
  const io = { out: (text: string) => void (out += text), signal: new AbortController().signal };
  const code = await { ...TEAM_ACTIONS, merge }[action](client, {
    options: new Options(values, tmpdir()),
    positionals,
    io,
  });
  return { code, out };
}

it('phr team sets and shows jobs, and lists a name as missing until a member adds it', async () => {
  const { gp, desk, patient } = await openRegion();
  const rosa = toHex(desk.keys.id);
  await expect(run(gp, 'add', ['rosa'])).rejects.toThrow('64 hexadecimal digits');
  await expect(run(desk, 'patients')).rejects.toThrow('not in a care team');
  await run(gp, 'add', [rosa], { job: 'receptionist' });
  expect((await run(desk, 'list')).out).toMatch(
    new RegExp(`^Elm Street Practice .*${rosa}  receptionist`, 's'),
  );

  expect(await run(desk, 'patients', ['lund'])).toEqual({
    code: 3,
    out: `${toHex(patient)}  name missing (no-entry)\n`,
  });
  await run(gp, 'patients', [], { fill: true });
  expect(await run(desk, 'patients', ['ber'])).toEqual({
    code: 0,
    out: `${toHex(patient)}  Berg, Erna  1941-03-02\n`,
  });
  expect((await run(desk, 'patients', ['lund'])).out).toBe('No patients found.\n');
});

it('phr team merge exits with 3 until everything is copied and decided', async () => {
  using scene = await openScene();
  const { twin, gp, chief, write } = scene;
  const runMerge = (values = {}) => run(gp, 'merge', [toHex(twin)], values);
  await write('chief', 'allergy', 'zqpenicillin');
  await chief.alerts.setLimits(twin, { limits: { '8867-4': { low: 45, high: 110 } } });
  await expect(run(gp, 'merge', ['twin'])).rejects.toThrow('64 hexadecimal digits');
  await expect(runMerge()).rejects.toMatchObject({ code: 'input-invalid' });
  await scene.close();
  expect(JSON.parse((await runMerge({ 'dry-run': true, json: true })).out)).toMatchObject({
    complete: false,
    left: { teams: [toHex(scene.ward)], studies: [], hasLimits: true },
  });
  expect(await runMerge()).toEqual({ code: 3, out: expect.stringMatching(/now: 1\.\n.*alert limits/) });
  expect(await runMerge({ limits: 'discard' })).toEqual({
    code: 0,
    out: expect.stringContaining('is finished'),
  });
});

it('prints a name with a line break in one row', async () => {
  const entries = [
    { patient: Uint8Array.of(1), family: 'Berg\n02', given: 'Erna', birthDate: '', number: '' },
  ];
  const client = { roster: { list: async () => ({ entries, missing: [] }) } };
  expect((await run(client, 'patients', [], { team: '0'.repeat(64) })).out).toBe('01  Berg 02, Erna\n');
});
