/**
 * Compares the "Who can read my record" list with who can actually decrypt the record, and with the access
 * that the ledger lets the user revoke.
 */
import { describe, expect, it } from 'vitest';
import { toHex } from '#crypto';
import { patientCalls } from '../../../../dashboard/app/worker/patient/calls.ts';
import { play } from '../../../sim/lifetimes/lifetime.ts';
import { allowedPart, parseScript } from '../../../sim/lifetimes/script.ts';
import { DAY_MS, outcomeOf, World } from '../../../sim/lifetimes/world.ts';
import { fakeWorkerContext } from './helpers.ts';

/**
 * Each `check` by the patient compares the list with the model. The last step verifies that everybody's real
 * access matches the model.
 */
const LIVES = {
  'doctors and shares under rules 3':
    'rules 3; register; assign pat alice; write pat allergy; share alice rosa; share pat bob; emergency-access pat deposit; ' +
    'emergency erik; check pat warm; suspend alice; suspend bob; check pat warm; reinstate alice; revoke pat rosa',
  'teams under rules 4':
    'rules 4; register; write pat allergy; found ward; refer pat ward full; found casualty; refer pat casualty summary; ' +
    'check pat warm; suspend nurse; check pat warm; bar pat casualty',
  'cover, a receptionist and a program':
    'register; assign pat alice; write pat allergy; cover alice carl; found ward; refer pat ward full; ' +
    'job chief ward night receptionist; job chief ward nurse program; check pat warm; suspend alice; check pat warm; ' +
    'reinstate alice; unassign office alice',
};

it.each(Object.entries(LIVES))('the list shows exactly who can read the record: %s', async (_name, text) => {
  const script = parseScript(text);
  expect(allowedPart(script)).toEqual(script);
  expect((await play(script)).failure).toBeUndefined();
});

async function pageOf(world: World, name: string) {
  const context = fakeWorkerContext(await world.as(name), 'patient');
  const patient = name === 'pat' ? '' : toHex(world.patient);
  return {
    list: () => patientCalls['patient.getAccessList'](context, { patient }),
    end: (kind: 'doctor' | 'cover' | 'guardian' | 'team', id: string) =>
      patientCalls['patient.endAccess'](context, { patient, kind, id }),
  };
}

describe('ending access', () => {
  it('removing any kind of key holder stops them from opening a device’s next reading', async () => {
    using world = await World.open();
    await world.assign('alice');
    await world.appoint('dad');
    await world.refer('pat', 'ward');
    const [pat, untilMs] = [await world.as('pat'), world.now + 9 * DAY_MS];
    await pat.guardians.cover({ patient: world.patient, doctors: [await world.id('carl')], untilMs });
    const watch = await world.device();
    const page = await pageOf(world, 'pat');
    const { doctors, covers, guardians, teams } = await page.list();
    expect(teams[0]?.members.map(({ job, reads }) => `${job} ${reads}`)).toEqual([
      'doctor full',
      'staff full',
      'staff full',
    ]);
    const rows = [
      ['cover', covers, 'carl'],
      ['guardian', guardians, 'dad'],
      ['team', teams, 'nurse'],
      ['doctor', doctors, 'alice'],
    ] as const;
    for (const [kind, [row], reader] of rows) {
      await world.write(watch, 'pulse', `zqbefore${kind}`);
      expect((await world.read(reader)).tokens).toContain(`zqbefore${kind}`);
      expect(row?.whoCanEnd).toBe('caller');
      await page.end(kind, row!.id);
      await world.write(watch, 'pulse', `zqafter${kind}`);
      const months = [new Date(world.now).toISOString().slice(0, 7)];
      const found = await world.read(reader, { patient: world.patient, months }).catch(() => undefined);
      expect(found?.tokens ?? []).not.toContain(`zqafter${kind}`);
    }
    expect(await page.list()).toMatchObject({ doctors: [], covers: [], guardians: [], teams: [] });
  });

  it('the page offers to end access only when the ledger allows it, and otherwise says who can end it', async () => {
    using world = await World.open();
    await world.enrol();
    await world.appoint('dad', 'gp');
    const dad = await pageOf(world, 'dad');
    const before = await dad.list();
    expect(before).toMatchObject({
      teams: [{ whoCanEnd: 'new-home-team', canBar: false }],
      guardians: [{ isReader: true, whoCanEnd: 'caller' }],
      erasure: 'after-request',
    });
    expect(await outcomeOf(dad.end('team', before.teams[0]!.id))).toBe('home-team-needed');

    await world.claim();
    const pat = await pageOf(world, 'pat');
    const { guardians, teams } = await pat.list();
    expect([guardians[0]?.whoCanEnd, teams[0]?.whoCanEnd]).toEqual(['doctor', 'caller']);
    expect(await outcomeOf(pat.end('guardian', guardians[0]!.id))).toBe('not-permitted');
    expect(await outcomeOf(pat.end('team', teams[0]!.id))).toBe('ok');
  });

  it('warns before the last holder of a key is removed', async () => {
    using world = await World.open();
    await world.assign('alice');
    await world.write('alice', 'allergy', 'zqlatex');
    await world.recover('pat');
    const page = await pageOf(world, 'pat');
    const { doctors, erasure } = await page.list();
    expect(erasure).toBe('after-request');
    await expect(page.end('doctor', doctors[0]!.id)).rejects.toMatchObject({ reason: 'last-key-holder' });
  });
});

it('says which teams and shares would end with a barred team', async () => {
  using world = await World.open();
  await world.refer('pat', 'ward');
  await world.refer('chief', 'casualty', 'summary');
  await world.share('chief', 'bob');
  const page = await pageOf(world, 'pat');
  const dependencies = async () => {
    const { teams, shares } = await page.list();
    return [...teams, ...shares].map(({ dependsOn }) => dependsOn);
  };
  const ward = toHex(await world.team('ward'));
  expect(await dependencies()).toEqual([[], [ward], [ward]]);
  const pat = await world.as('pat');
  const consent = { patient: world.patient, scope: 'summary', untilMs: world.now + DAY_MS } as const;
  await pat.carePeriods.open({ ...consent, team: await world.team('casualty') });
  expect(await dependencies()).toEqual([[], [], [ward]]);
  await pat.carePeriods.bar(world.patient, await world.team('ward'));
  expect(await dependencies()).toEqual([[]]);
});
