import { setTimeout } from 'node:timers/promises';
import { expect, it, vi } from 'vitest';
import { DAY_MS } from '#base';
import { resourceRecord } from '#client/sdk';
import { failureCode, openClinic, registerAndApprove } from '../support/clinic.ts';
import { keyHolders, openRegion, wait } from '../support/region.ts';

const medicine = (text: string) => ({
  resourceType: 'MedicationStatement',
  status: 'active',
  medicationCodeableConcept: { text },
  dosage: [{ text: '5 mg twice daily' }],
});
const allergy = (text: string) => ({ resourceType: 'AllergyIntolerance', code: { text } });
const pulse = (value: number, timeMs: number) => ({
  resourceType: 'Observation',
  status: 'final',
  code: { coding: [{ system: 'http://loinc.org', code: '8867-4', display: 'Heart rate' }] },
  effectiveDateTime: new Date(timeMs).toISOString(),
  valueQuantity: { value, system: 'http://unitsofmeasure.org', code: '/min' },
});
const itemsOf = ({ charts }) => charts.flatMap(({ items }) => items);
const textsOf = (list) => itemsOf(list).map(({ text }) => text);

/** One person's devices, which have nothing in common but the sealed views at her node. */
function devicesOf(network, { keys }) {
  const views = new Map();
  const send = async (url, init) => {
    const [, name] = String(url).split('/views');
    if (name === undefined) return await network.fetchOf()(url, init);
    if (devices.areViewsDown) throw new TypeError('offline');
    if (name !== '') return Response.json({ box: views.get(name.slice(1)) ?? null });
    const { view, box } = JSON.parse(init.body);
    views.set(view, box);
    return new Response(null, { status: 204 });
  };
  // The last device's background save takes one turn of the event loop.
  const devices = { areViewsDown: false, next: () => setTimeout(0, network.clientOver(keys, send)) };
  return devices;
}

it('tells a returning doctor and the patient what a colleague did through a share', async () => {
  const { network, maria, alice, bob } = await openClinic();
  const patient = maria.keys.id;
  const own = alice.chart({ patient });
  for (const name of ['Apixaban', 'Bisoprolol']) await own.create(medicine(name));
  const { recordId } = await maria.createResource(pulse(190, network.timeMs));
  const categories = ['allergy', 'medication', 'vital-signs'];
  const terms = {
    delegate: bob.keys.id,
    categories,
    expiresAtMs: network.timeMs + 7 * DAY_MS,
    mayTreat: true,
  };
  const { grant } = await own.share(terms);
  const devices = devicesOf(network, alice);
  expect(await (await devices.next()).news.list()).toMatchObject({ charts: [], remaining: 0 });
  await maria.news.markSeen(await maria.news.list());

  const shared = bob.chart({ grant });
  await bob.alerts.acknowledge(patient, [recordId]);
  await shared.stopMedication('Apixaban', { reason: 'Black stools' });
  await shared.changeDose('Bisoprolol', { dose: '10 mg daily' });
  await shared.create(allergy('Latex'));
  const note = {
    title: 'Advice',
    text: 'Take no more apixaban.',
    date: new Date(network.timeMs).toISOString(),
  };
  await bob.outbox.create({ patient, note, share: { grant } });
  wait(network, 20 * DAY_MS);

  const author = { id: bob.keys.id, kind: 'doctor' };
  const expected = [
    ['note', 'added', /Advice.*Take no more apixaban/],
    ['allergy', 'added', /Latex/],
    ['medicine', 'changed', /^Bisoprolol: 10 mg daily; [^;]*before: 5 mg twice daily$/],
    ['medicine', 'changed', /Stopped.*Apixaban.*Black stools/],
    ['acknowledgement', 'added', /190/],
  ].map(([kind, action, text]) => ({ kind, action, author, text: expect.stringMatching(text) }));
  expect(itemsOf(await (await devices.next()).news.list())).toMatchObject(expected);
  expect(itemsOf(await maria.news.list())).toMatchObject(expected);
  expect(await failureCode(bob.news.list({ patient }))).toBe('no-access');
});

it.each([4, undefined])('keeps a change until it is marked, on any device (rules %s)', async (rules) => {
  const { network, maria, alice } = await openClinic(rules);
  const devices = devicesOf(network, alice);
  await maria.createResource(allergy('Latex'));
  await (await devices.next()).news.list();
  const second = await devices.next();
  const seen = await second.news.list();
  expect(textsOf(seen)).toEqual(['Allergy: Latex']);
  await maria.createResource(allergy('Peanut'));
  await second.news.markSeen(seen);
  wait(network, 20 * DAY_MS);

  const third = await devices.next();
  devices.areViewsDown = true;
  expect(await failureCode(third.news.list())).toBe('unreachable');
  devices.areViewsDown = false;
  expect(textsOf(await third.news.list())).toEqual(['Allergy: Peanut']);
});

it('names a card patient, and unlocks her keys only when a colleague has written', async () => {
  const { network, gp, partner, patient } = await openRegion();
  const devices = devicesOf(network, gp);
  await (await devices.next()).news.list();
  await gp.createResource(medicine('Ramipril'), { patient });
  const unlocks = keyHolders(network, patient).length;
  expect((await (await devices.next()).news.list()).charts).toEqual([]);
  expect(keyHolders(network, patient)).toHaveLength(unlocks);
  await partner.chart({ patient }).stopMedication('Ramipril');
  expect((await (await devices.next()).news.list()).charts).toMatchObject([
    { person: { name: 'BERG, Erna' }, items: [{ author: { id: partner.keys.id } }] },
  ]);
});

it('marks replaced, withdrawn and proposed versions, and forgets an erased one', async () => {
  const { maria, alice } = await openClinic();
  const chart = alice.chart({ patient: maria.keys.id });
  const wrong = await chart.create(allergy('Latex'));
  await chart.update(wrong, {
    ...allergy('Latex'),
    verificationStatus: { coding: [{ code: 'entered-in-error' }] },
  });
  expect(itemsOf(await maria.news.list())).toMatchObject([
    { action: 'changed', isReplaced: false, text: expect.stringMatching(/in error.*Latex/i) },
    { action: 'added', isReplaced: true },
  ]);
  await maria.chart().update(await chart.create(medicine('Metoprolol')), medicine('Metformin'));
  const secret = await maria.chart().create(medicine('Lithium'));
  expect(itemsOf(await alice.news.list())).toMatchObject([{ action: 'added' }, { action: 'proposed' }]);
  await maria.chart().erase(secret);
  expect(textsOf(await alice.news.list())).toEqual([expect.stringContaining('Metformin')]);
});

it('names a medicine that a prescription only refers to, and counts what is too much to list', async () => {
  const { maria, alice } = await openClinic();
  await maria.createResource({ resourceType: 'Medication', id: 'w', code: { text: 'Warfarin' } });
  await alice.news.list();
  const order = { status: 'active', intent: 'order', medicationReference: { reference: 'Medication/w' } };
  await maria.createResource({ resourceType: 'MedicationRequest', ...order });
  const records = Array.from({ length: 20 }, (_, i) => resourceRecord(allergy(`Pollen ${i}`)));
  await maria.records.upload({ patient: maria.keys.id, records });
  const list = await alice.news.list();
  expect([list.charts[0].omitted, textsOf(list).at(-1)]).toEqual([4, expect.stringContaining('Warfarin')]);
});

it('does not let a chart that failed be marked as seen', async () => {
  const { maria, alice } = await openClinic();
  await maria.createResource(allergy('Latex'));
  vi.spyOn(alice.records, 'openAvailable').mockRejectedValueOnce(new Error('offline'));
  const failed = await alice.news.list();
  expect(failed.charts).toMatchObject([{ gap: 'failed', items: [] }]);
  await alice.news.markSeen(failed);
  expect(textsOf(await alice.news.list())).toEqual(['Allergy: Latex']);
});

it('costs the same with more patients, and keeps the charts beyond its limit for later', async () => {
  const { network, maria, alice, administrators } = await openClinic();
  const costOfOneChange = async () => {
    await alice.news.markSeen(await alice.news.list());
    await alice.news.list();
    await maria.createResource(allergy('Latex'));
    network.requests.length = 0;
    expect(textsOf(await alice.news.list())).toEqual(['Allergy: Latex']);
    return network.requests.reduce((sum, { keys }) => sum + 1 + keys, 0);
  };
  await costOfOneChange();
  const before = await costOfOneChange();
  await alice.news.markSeen(await alice.news.list());
  for (let i = 0; i < 6; i += 1) {
    const other = await registerAndApprove(network, `patient ${i}`, 'patient');
    await administrators[0].care.assign(other.keys.id, alice.keys.id);
    await other.care.acceptAssignment(alice.keys.id);
    await other.createResource(allergy(`Pollen ${i}`));
  }
  expect(await alice.news.list({ limit: 2 })).toMatchObject({ charts: [{}, {}], remaining: 4 });
  expect((await alice.news.list()).remaining).toBe(4);
  expect(textsOf(await alice.news.list({ limit: 4 }))).toHaveLength(6);
  expect(await costOfOneChange()).toBeLessThanOrEqual(before + 3);
});

it('quotes an imported letter, unless it begins with a table or medicines', async () => {
  const { maria, alice } = await openClinic();
  for (const [title, heading, text] of [
    ['First', 'Results', '<table><tbody><tr><td>Sodium</td><td>140</td></tr></tbody></table>'],
    ['Second', 'Medications', '<list><item>Warfarin 5 mg</item></list>'],
    ['Third', 'Plan', 'Rest for a week.'],
  ]) {
    const letter = `<ClinicalDocument xmlns="urn:hl7-org:v3"><title>${title}</title><component><structuredBody>
      <component><section><title>${heading}</title><text>${text}</text></section></component>
      </structuredBody></component></ClinicalDocument>`;
    await alice.chart({ patient: maria.keys.id }).import(new File([letter], `${title}.xml`));
  }
  expect(textsOf(await maria.news.list()).toSorted()).toEqual([
    'First',
    'Second',
    expect.stringMatching(/^Third.*Rest for a week/),
  ]);
});
