/** An item leaves the worklist only by a clinician's act, on a running client and on one without any stored state. */
import { describe, expect, it, vi } from 'vitest';
import { deviceAnswer, deviceMonths } from '#client/sdk';
import { World } from '../../../sim/lifetimes/world.ts';
import { releasedClient } from '../../../support/released-programs.ts';
import { until } from '../../../until.ts';
import { uploadRecordFixture } from '../../dashboard-app/worker/helpers.ts';
import { byTier } from '../../../tier.ts';
import {
  add,
  ago,
  enrolForStay,
  expectListed,
  listed,
  potassium,
  pulse,
  results,
  UNMAPPED,
  untilChecked,
} from './support.ts';

describe('time', () => {
  it.each(byTier([6], [5, 6]))(
    'keeps results for months under rules version %i, until one clinician reviews them',
    async (rules) => {
      using world = await World.open(rules);
      await world.enrol();
      const records = [
        await add(world, 'partner', potassium(7.5, UNMAPPED)),
        await add(world, 'partner', potassium(5.4)),
      ];
      for (const days of [0, 8, 100]) {
        world.wait(days);
        await add(world, 'partner', pulse(70));
        await expectListed(world, 'gp', results(...records));
        await untilChecked(world, 'practice');
      }
      const { worklist } = await world.as('partner');
      await worklist.acknowledge((await worklist.list()).items[0]);
      await expectListed(world, 'gp');
    },
  );

  it('keeps the items of a team that has never opened its worklist', async () => {
    using world = await World.open();
    await world.enrol();
    const [urgent, high] = [await add(world, 'gp', pulse(192)), await add(world, 'gp', pulse(112))];
    world.wait(70);
    await expectListed(world, 'partner', ['urgent-value', urgent], results(high));
  });

  it('makes no backlog at the update, and keeps what was listed then or is written by an old program later', async () => {
    using world = await World.open(5);
    await world.assign('alice');
    const old = await releasedClient('0.4.0', world, 'alice');
    await add(world, old, potassium(7.5, UNMAPPED));
    world.wait(20);
    const open = await add(world, old, potassium(5.4));
    world.wait(3);
    await expectListed(world, 'alice', results(open));
    await world.voteRules(6);
    const later = await add(world, old, potassium(5.5));
    world.wait(70);
    await expectListed(world, 'alice', results(open, later));
    await world.voteRules();
    await expectListed(world, 'alice', results(open, later));
  });

  it('lowers a late report to a review, and keeps history quiet', async () => {
    using world = await World.open();
    await world.assign('alice');
    const culture = {
      code: { text: 'Sputum culture' },
      valueQuantity: undefined,
      valueString: 'M. tuberculosis isolated',
      interpretation: [
        {
          coding: [
            { system: 'http://terminology.hl7.org/CodeSystem/v3-ObservationInterpretation', code: 'AA' },
          ],
        },
      ],
    };
    const late = { effectiveDateTime: ago(100), issued: ago(0) };
    const records = [];
    for (const resource of [
      potassium(0, { ...culture, ...late, effectiveDateTime: ago(57) }),
      potassium(5.4, late),
      potassium(4.2, late),
      potassium(7.5, { effectiveDateTime: ago(400) }),
    ])
      records.push(await add(world, 'alice', resource));
    await add(world, 'alice', potassium(7.6, { ...late, issued: ago(99) }));
    const imported = { ...uploadRecordFixture(potassium(7.7, late)), origin: { file: 'export.json' } };
    await (await world.as('alice')).records.upload({ patient: world.patient, records: [imported] });
    await (
      await world.as('alice')
    ).alerts.setLimits(world.patient, {
      limits: { '2823-3': { low: 3, high: 5.5 }, '8867-4': { low: 65, high: 120 } },
    });
    records.push(
      await add(world, 'alice', potassium(5.7, { effectiveDateTime: ago(10), referenceRange: undefined })),
      await add(world, 'alice', { ...pulse(62), effectiveDateTime: ago(10) }),
    );
    await expectListed(world, 'alice', results(...records));
  });
});

describe('a change of carer', () => {
  it.each(['a new practice', 'a ward that becomes her home team', 'a ward that is left alone with her'])(
    'passes old items to %s',
    async (change) => {
      using world = await World.open();
      await world.assign('alice');
      const items = [
        ['urgent-value', await add(world, 'pat', potassium(7.5))],
        results(await add(world, 'pat', potassium(5.4))),
      ];
      world.wait(30);
      const [pat, team] = [await world.as('pat'), await world.team('ward')];
      if (change !== 'a new practice') await world.refer('pat', 'ward');
      world.wait(20);
      await world.enrol('other', { by: 'nurse', team: 'ward', stay: true });
      await expectListed(world, 'nurse');
      await untilChecked(world, 'ward');
      if (!change.includes('alone')) await pat.carePeriods.setHomeTeam({ patient: world.patient, team });
      await pat.care.endAssignment(world.patient, await world.id('alice'));
      for (const days of [0, 20, 1]) {
        world.wait(days);
        await expectListed(world, 'nurse', ...items);
      }
    },
  );

  it('passes them to the next ward, and warns each one before its care expires', async () => {
    using world = await World.open();
    await enrolForStay(world);
    const urgent = ['urgent-value', await add(world, 'nurse', potassium(7.5))];
    world.wait(86);
    await expectListed(world, 'nurse', urgent, ['care-ending']);
    await world.admit('erik', 'casualty');
    await expectListed(world, 'nurse', urgent, ['care-ending']);
    world.wait(10);
    await expectListed(world, 'bob', urgent);
    world.wait(76);
    await expectListed(world, 'bob', urgent, ['care-ending']);
  });
});

it('reloads a saved list whose value has a field like the cache’s own markers', async () => {
  using world = await World.open();
  await world.assign('alice');
  const urgent = ['urgent-value', await add(world, 'pat', { ...pulse(192), $: 'unknown' })];
  const views = new Map();
  for (const client of [await world.fresh('alice'), await world.fresh('alice')]) {
    client.account.keepView = async (name, view) => void views.set(name, view);
    client.account.lastView = async (name) => views.get(name);
    expect(await listed(client)).toEqual([urgent]);
    await until(() => expect([...views.keys()].join()).toContain('worklist'));
  }
});

describe('devices', () => {
  it('counts a wearable’s silence from its enrolment, and lists only its urgent readings', async () => {
    using world = await World.open();
    await world.enrol();
    world.wait(30);
    await expectListed(world, 'partner');
    await untilChecked(world, 'practice');
    const watch = await world.device('gp');
    await expectListed(world, 'partner');
    for (const days of [0.6, 30]) {
      world.wait(days);
      await expectListed(world, 'partner', ['silent-device']);
    }
    await add(world, watch, pulse(112));
    await expectListed(world, 'partner');
    await expectListed(world, 'partner', ['urgent-value', await add(world, watch, pulse(192))]);
  });

  it('lists a laboratory’s results, and does not expect any', async () => {
    using world = await World.open();
    const { patient } = await world.enrol();
    const { backend, chainId } = world.network;
    const keys = world.network.person('laboratory');
    const months = deviceMonths(world.now, 12);
    await (
      await world.as('gp')
    ).care.enrolDevice({
      ...deviceAnswer(backend, { chainId, patient }, keys),
      patient,
      categories: ['laboratory'],
      months,
    });
    world.wait(1);
    await expectListed(world, 'partner');
    await expectListed(world, 'partner', results(await add(world, world.clientOf(keys, 0), potassium(5.4))));
  });
});

it('lists one patient’s referral for a team that has only her summary', async () => {
  using world = await World.open();
  const { patient } = await world.enrol();
  await world.refer('gp', 'ward', 'summary');
  const { worklist } = await world.as('nurse');
  for (const query of [{}, { patient }])
    expect((await worklist.list(query)).items).toMatchObject([{ kind: 'referral' }]);
});

it('lets no device’s silence close a reading that waits for review', async () => {
  using world = await World.open();
  await world.assign('alice');
  const reading = await add(world, await world.device(), { ...pulse(192), ...UNMAPPED });
  world.wait(4);
  expect((await listed(await world.as('alice'))).toSorted((a, b) => b.length - a.length)).toEqual([
    results(reading),
    ['silent-device'],
  ]);
});

it('shows a ward the older urgent value that acknowledging a device’s silence would close', async () => {
  using world = await World.open();
  await world.assign('alice');
  const urgent = ['urgent-value', await add(world, await world.device(), pulse(192))];
  world.wait(20);
  await world.refer('pat', 'ward');
  await expectListed(world, 'nurse', urgent);
});

it('gives a nurse who joins a second ward its older items about a patient of both', async () => {
  using world = await World.open();
  await world.assign('alice');
  await world.setLeads('dialysis', ['chief']);
  await world.hire('chief', 'dialysis', 'night');
  await world.refer('pat', 'dialysis');
  const urgent = ['urgent-value', await add(world, 'pat', potassium(7.5))];
  world.wait(30);
  await world.refer('pat', 'ward');
  expect(await listed(await world.as('nurse'))).toEqual([]);
  await world.hire('chief', 'dialysis', 'nurse');
  await expectListed(world, 'nurse', urgent);
});

it('warns before a discharge of an appointment that has only today’s date', async () => {
  using world = await World.open();
  const { patient } = await enrolForStay(world);
  const requestedPeriod = [{ start: ago(0).slice(0, 10) }];
  await add(world, 'nurse', {
    resourceType: 'Appointment',
    status: 'proposed',
    requestedPeriod,
    participant: [{ status: 'accepted' }],
  });
  const { worklist } = await world.as('nurse');
  expect((await worklist.beforeDischarge(patient, await world.team('ward'))).items).toMatchObject([
    { kind: 'appointment' },
  ]);
});

it('does not call an admission unused once the program that made it has written a result', async () => {
  using world = await World.open();
  const team = await world.team('ward');
  await (await world.as('chief')).teams.addMembers(team, [await world.id('trainee')], { job: 'program' });
  const { patient } = await world.enrol('pat', { by: 'trainee', team: 'ward', stay: true });
  const { worklist } = await world.as('trainee');
  expect(await worklist.beforeDischarge(patient, team)).toMatchObject({ needsClinician: false });
  await add(world, 'trainee', potassium(7.5));
  expect(await worklist.beforeDischarge(patient, team)).toMatchObject({
    needsClinician: true,
    complete: false,
  });
});

it('names the patient of an open item after an outage', async () => {
  using world = await World.open();
  await world.enrol();
  await add(world, 'gp', potassium(7.5));
  const { worklist, roster, records } = await world.as('partner');
  const names = async () => (await worklist.list()).items.map(({ person }) => person.name);
  const outages = [vi.spyOn(roster, 'details'), vi.spyOn(records, 'named')];
  for (const spy of outages) spy.mockRejectedValue(new Error('unreachable'));
  expect(await names()).toEqual(['']);
  for (const spy of outages) spy.mockRestore();
  world.wait(0.01);
  expect(await names()).toEqual(['EXAMPLE, pat']);
});
