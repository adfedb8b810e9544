/** What the worker tells dialogs and plots about their objects. */
import { expect, it } from 'vitest';
import { toHex } from '#crypto';
import { getPerson } from '../../../../dashboard/app/worker/administrator/people.ts';
import { recordCalls } from '../../../../dashboard/app/worker/record/calls.ts';
import { World } from '../../../sim/lifetimes/world.ts';
import { add, potassium } from '../../sdk/worklist/support.ts';
import { fakeWorkerContext } from './helpers.ts';

it('gives a plot the patient’s own limits, and an entry the number of its readings', async () => {
  using world = await World.open();
  await world.assign('alice');
  const alice = await world.as('alice');
  const call = (name, input) =>
    recordCalls[name](fakeWorkerContext(alice, 'doctor'), { patient: toHex(world.patient), ...input });
  const pulses = await add(world, 'alice', {
    resourceType: 'Observation',
    status: 'final',
    category: [{ coding: [{ code: 'vital-signs' }] }],
    code: { coding: [{ system: 'http://loinc.org', code: '8867-4' }] },
    effectiveDateTime: new Date(world.now - 600_000).toISOString(),
    valueSampledData: {
      origin: { value: 0, unit: '/min' },
      period: 60_000,
      dimensions: 1,
      data: '70 E 72 148',
    },
  });
  await add(world, 'alice', potassium(4));
  const result = await add(world, 'alice', potassium(4.4));
  const plotted = async () =>
    (
      await Promise.all([
        call('record.loadSeriesPlots', { code: '8867-4', days: 0 }),
        call('record.getReadingCourse', { record: pulses }),
        call('record.getTrend', { record: result }),
      ])
    ).map(({ found }) => found[0].lines[0].limits);
  expect(await plotted()).toEqual([undefined, undefined, undefined]);
  const limits = { '8867-4': { low: null, high: 160 }, '2823-3': { low: 3, high: 6.2 } };
  await alice.alerts.setLimits(world.patient, { limits, silenceHours: null });
  expect(await plotted()).toEqual([limits['8867-4'], limits['8867-4'], limits['2823-3']]);
  // A laboratory's critical flag raises an alert for urine too, but not by the limits for blood.
  const urine = { specimen: { display: 'Urine' }, interpretation: [{ coding: [{ code: 'HH' }] }] };
  await add(world, 'alice', { ...potassium(140), ...urine });
  const other = await add(world, 'alice', { ...potassium(150), ...urine });
  const [plot] = (await call('record.getTrend', { record: other })).found;
  expect([[...plot.lines[0].values], plot.lines[0].limits]).toEqual([[140, 150], undefined]);
  expect(await call('record.recordView', { record: pulses })).toMatchObject({ readings: 3 });
  expect(await call('record.recordView', { record: result })).toMatchObject({ readings: 0 });
});

it('lists the teams that a doctor still belongs to, and says where he is the only lead', async () => {
  using world = await World.open();
  const team = await world.team('ward');
  const teamsOf = async (name: string) => {
    const office = fakeWorkerContext(world.administrator(0), 'administrator');
    return (await getPerson(office, { id: toHex(await world.id(name)) })).teams;
  };
  expect(await teamsOf('chief')).toMatchObject([{ id: toHex(team), isOnlyLead: true }]);
  expect(await teamsOf('nurse')).toMatchObject([{ id: toHex(team), isOnlyLead: false, isOnlyDoctor: false }]);
  await world.dismiss('chief', 'ward', 'nurse');
  expect(await teamsOf('nurse')).toEqual([]);
});
