import { expect, it, vi } from 'vitest';
import { Options } from '#cli';
import { toHex } from '#crypto';
import { printWorklist } from '../../../cli/commands/worklist.ts';
import { DAY_MS, World } from '../../sim/lifetimes/world.ts';
import { add, ago, blankDevice, potassium, pulse } from '../sdk/worklist/support.ts';

async function worklist(world: World, who: string, values = {}) {
  let out = '';
  const io = { out: (text: string) => void (out += text), cwd: '.', signal: new AbortController().signal };
  const code = await printWorklist(await blankDevice(world, who), {
    options: new Options(values, io.cwd),
    io,
  });
  return { code, out };
}

it('prints the worklist as a table and as JSON, and exits with 3 if a patient was not checked', async () => {
  using world = await World.open();
  const { patient } = await world.enrol();
  expect(await worklist(world, 'gp')).toEqual({ code: 0, out: 'Nothing is waiting.\n' });
  await add(world, 'partner', potassium(5.4));
  const reading = pulse(192);
  const record = await add(world, 'partner', {
    ...reading,
    code: { ...reading.code, text: 'Pulse\n\u001B[2J' },
  });
  const { out } = await worklist(world, 'gp');
  expect(out).not.toContain('\u001B');
  expect(out.trimEnd().split('\n')).toEqual([
    expect.stringMatching(/^TIME \(UTC\) +PATIENT +BORN +KIND +ITEM$/),
    expect.stringMatching(/EXAMPLE, pat +1941-03-02 +urgent-value +URGENT .*192/),
    expect.stringMatching(/results +1 result to review, 1 marked$/),
  ]);
  expect(
    JSON.parse((await worklist(world, 'gp', { json: true, patient: toHex(patient) })).out),
  ).toMatchObject({
    items: [
      { patient: toHex(patient), records: [record], resource: { valueQuantity: { value: 192 } } },
      { kind: 'results' },
    ],
    complete: true,
  });

  const cover = { patient, doctors: [await world.id('bob')], untilMs: world.now + DAY_MS };
  await (await world.as('gp')).submit('cover.create', cover);
  const unchecked = { code: 3, out: expect.stringContaining('NOT CHECKED') };
  expect(await worklist(world, 'bob')).toEqual(unchecked);
  await expect(worklist(world, 'erik', { patient: toHex(patient) })).rejects.toMatchObject({
    code: 'no-access',
  });
});

async function printed(item: object, values = {}): Promise<string> {
  const items = [{ kind: 'care-ending', person: { name: 'Berg', born: '' }, text: '', ...item }];
  const client = { worklist: { list: async () => ({ items, unchecked: [], complete: true }) } };
  const out = vi.fn();
  await printWorklist(client, { options: new Options(values, '.'), io: { out } });
  return out.mock.calls.join('');
}

it('prints a nested id as hex', async () => {
  expect(await printed({ renewal: { team: Uint8Array.of(171) } }, { json: true })).toContain('"team":"ab"');
});

it('invents no time for an appointment or an urgent value on a day', async () => {
  using world = await World.open();
  await world.enrol();
  const day = ago(0).slice(0, 10);
  await add(world, 'partner', potassium(7.5, { effectiveDateTime: day }));
  const participant = [{ actor: { reference: `Patient/${toHex(world.patient)}` }, status: 'accepted' }];
  await add(world, 'partner', { resourceType: 'Appointment', status: 'booked', start: day, participant });
  const { out } = await worklist(world, 'gp');
  for (const kind of ['urgent-value', 'appointment'])
    expect(out).toMatch(new RegExp(`^${day} +EXAMPLE.*${kind}`, 'm'));
});

it('prints urgent items, marked results, other items and then letters, whatever their age', async () => {
  const id = Uint8Array.of(1);
  const row = { kind: 'results', person: { name: 'Berg', born: '' }, records: [id], marked: [], letters: [] };
  const items = [
    { ...row, text: 'letter', letters: [id] },
    { ...row, text: 'normal' },
    { ...row, text: 'marked', marked: [id] },
    { ...row, text: 'urgent', kind: 'urgent-value', isUrgent: true },
  ];
  const client = { worklist: { list: async () => ({ items, unchecked: [], complete: true }) } };
  const out = vi.fn();
  await printWorklist(client, { options: new Options({}, '.'), io: { out } });
  expect(out.mock.calls.join('').match(/[a-z]+$/gm)).toEqual(['urgent', 'marked', 'normal', 'letter']);
});
