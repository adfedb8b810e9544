/** What an emergency doctor's own software could read in a summary. */
import { expect, it } from 'vitest';
import { SUMMARY_KEYWORD } from '#client/sdk';
import { World } from '../../../sim/lifetimes/world.ts';
import { releasedClient } from '../../../support/released-programs.ts';

const category = [{ coding: [{ code: 'laboratory' }] }];
const dated = { status: 'final', effectiveDateTime: '2024-01-05' };
const result = (id: string, text: string, valueString: string, more = {}) => ({
  resourceType: 'Observation',
  id,
  ...dated,
  category,
  code: { text },
  valueString,
  ...more,
});
const report = (text: string, members: object[], more = {}) => ({
  resourceType: 'DiagnosticReport',
  ...dated,
  code: { text },
  result: members,
  ...more,
});
const toGroup = { reference: 'Observation/g' };
const toTest = { reference: 'Observation/h', display: 'HIV antibody reactive' };
const file = btoa('HIV reactive');
const div = '<div xmlns="http://www.w3.org/1999/xhtml">HIV reactive</div>';

/** Each entry after the first two names the test in another place. */
const ENTRIES = [
  result('h', 'HIV antibody', 'reactive'),
  result('g', 'Blood group', 'O negative', { note: [{ text: 'Weak D' }] }),
  report('Blood group and antenatal screen', [toGroup, toTest], {
    conclusion: 'Anti-K was found in 2019. HIV screen reactive, refer.',
    conclusionCode: [{ text: 'HIV positive' }],
  }),
  report('Blood group', [toGroup], {
    conclusion: 'Give irradiated cells.',
    presentedForm: [{ contentType: 'text/plain', data: file }],
  }),
  result('source', 'Blood group', 'O negative', { derivedFrom: [toTest] }),
  result('narrative', 'Blood group', 'O negative', { text: { status: 'generated', div } }),
  result('panel', 'Blood group', 'O negative', { hasMember: [toTest] }),
  result('parts', 'Blood group', 'O negative', {
    component: [
      { code: { text: 'Rh type' }, valueString: 'D negative' },
      { code: { text: 'HIV antibody' }, valueString: 'reactive' },
    ],
  }),
  { resourceType: 'Procedure', status: 'completed', code: { text: 'Caesarean' }, reasonReference: [toTest] },
  {
    resourceType: 'ServiceRequest',
    status: 'active',
    intent: 'order',
    code: { text: 'Do not resuscitate' },
    supportingInfo: [toTest],
  },
];
const SHOWN = [
  'O negative',
  'Weak D',
  'Anti-K',
  'irradiated',
  'D negative',
  'Caesarean',
  'Do not resuscitate',
];

it('names no other test, hides those in a summary of 0.10.0, and erases that summary', async () => {
  using world = await World.open();
  await world.assign('alice');
  const { patient } = world;
  const [pat, released] = [await world.as('pat'), await releasedClient('0.10.0', world, 'alice')];
  await pat.emergencies.allow(patient);
  for (const entry of ENTRIES) await released.chart({ patient }).create(entry, { summary: 'later' });
  await released.emergencies.refresh(patient);
  const textOf = (records: readonly { resource: Uint8Array }[]): string =>
    records.map(({ resource }) => new TextDecoder().decode(resource)).join();
  const versions = async (): Promise<string> => {
    const { records } = (await world.fresh('alice')).chart({ patient });
    return textOf(await records.open((await records.find({ keywords: [SUMMARY_KEYWORD] })).hits));
  };
  const expectClean = (text: string): void => {
    expect(text.match(new RegExp(`.{0,80}(?:HIV|${file})`, 'g'))).toBeNull();
    for (const word of [...SHOWN, 'report says more', 'has other parts']) expect(text).toContain(word);
  };
  expect(await versions()).toContain('HIV');
  const [emergency, erik] = [await world.emergency('erik'), await world.fresh('erik')];
  expectClean(textOf((await erik.emergencies.open(emergency)).records));
  await erik.emergencies.end(emergency);

  await (await world.fresh('alice')).emergencies.refresh(patient);
  expect(await versions()).toContain('HIV');
  await (await world.fresh('pat')).emergencies.refresh(patient);
  expectClean(await versions());
  expect(await pat.emergencies.summaryStatus(patient)).toBe('current');
});

it('does not turn emergency access on by renewing it', async () => {
  using world = await World.open();
  const { emergencies } = await world.as('pat');
  await expect(emergencies.renew({ patient: world.patient })).rejects.toMatchObject({ code: 'not-found' });
  expect(await emergencies.summaryStatus(world.patient)).toBe('off');
});
