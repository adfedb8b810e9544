/** A team with only the summary scope sees what a doctor sees in an emergency, even while emergency access is off. */
import { expect, it } from 'vitest';
import { toHex } from '#crypto';
import { resourceOf, tokensIn } from '../../../sim/lifetimes/entries.ts';
import { World } from '../../../sim/lifetimes/world.ts';

const bloodGroup = (text: string) => ({
  ...resourceOf('lab', 'Blood group'),
  code: { coding: [{ system: 'http://loinc.org', code: '882-1' }] },
  valueQuantity: undefined,
  valueCodeableConcept: { text },
});
const implant = (patient: Uint8Array, text: string) => ({
  resourceType: 'Device',
  status: 'active',
  type: { text },
  patient: { reference: `Patient/${toHex(patient)}` },
});

async function keyInformation(world: World, reader: string) {
  const chart = (await world.fresh(reader)).chart({ patient: world.patient });
  const { sections, complete } = await chart.keyInformation();
  const lines = sections.flatMap((section) => section.lines);
  return { tokens: tokensIn(lines), lines, complete };
}

it.each([
  ['off', false],
  ['on', true],
])('shows a summary team the blood group and implants while emergency access is %s', async (_, isOn) => {
  using world = await World.open();
  await world.assign('alice');
  const [alice, { patient }] = [await world.as('alice'), world];
  if (isOn) await (await world.as('pat')).emergencies.allow(patient);
  await alice.createResource(bloodGroup('zqonegative'), { patient });
  await world.write('alice', 'allergy', 'zqlatex');
  await world.write('alice', 'lab', 'zqunrelated');
  await world.refer('alice', 'ward', 'summary');
  expect(tokensIn((await world.read('nurse')).resources)).toEqual(['zqlatex', 'zqonegative']);

  await alice.createResource(implant(patient, 'zqpacemaker'), { patient });
  const seen = await keyInformation(world, 'nurse');
  expect(seen).toMatchObject({ tokens: ['zqlatex', 'zqonegative', 'zqpacemaker'], complete: false });
  expect((await keyInformation(world, 'alice')).lines).toEqual(
    expect.arrayContaining(seen.lines.filter((line) => line.includes('zq'))),
  );
  expect(await alice.emergencies.summaryStatus(patient)).toBe(isOn ? 'current' : 'off');
});

it('removes an erased blood group from a summary team’s view', async () => {
  using world = await World.open();
  const pat = await world.as('pat');
  const { recordId } = await pat.createResource(bloodGroup('zqonegative'));
  await world.refer('pat', 'ward', 'summary');
  expect((await keyInformation(world, 'nurse')).tokens).toEqual(['zqonegative']);
  await pat.erasure.erase(world.patient, [recordId]);
  expect(tokensIn((await world.read('nurse')).resources)).toEqual([]);
});

it('shows a summary team an allergy that only a letter states', async () => {
  using world = await World.open();
  const text = { status: 'additional', div: '<div xmlns="http://www.w3.org/1999/xhtml">zqiodine</div>' };
  const letter = { resourceType: 'Composition', status: 'final', section: [{ title: 'Allergies', text }] };
  await (await world.as('pat')).createResource(letter);
  await world.write('pat', 'allergy', 'zqlatex');
  await world.refer('pat', 'ward', 'summary');
  expect((await keyInformation(world, 'nurse')).lines.join().match(/zq\w+/g)).toEqual([
    'zqlatex',
    'zqiodine',
  ]);
});

it('writes no summary for a team that has the full record', async () => {
  using world = await World.open();
  await (await world.as('pat')).createResource(bloodGroup('zqonegative'));
  await world.refer('pat', 'ward');
  expect((await world.read('nurse')).resources.map(({ resourceType }) => resourceType)).not.toContain(
    'Bundle',
  );
});
