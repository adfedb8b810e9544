/** A patient takes her correction back by erasing it. The ledger cannot link the doctor's next version to it. */
import { afterAll, expect, it } from 'vitest';
import {
  bundle,
  everyWord,
  found,
  medicine,
  message,
  openScene,
  SODIUM,
  version,
} from '../withholding/scene.ts';
import { eraseEntry } from '../support/erasure.ts';

const scene = await openScene();
const { own, doctors } = scene;
const { shared } = await scene.share();
afterAll(() => scene[Symbol.dispose]());

async function changeAfterErasure(name: string, isWithheld = false) {
  const first = await doctors.create(medicine(name));
  const correction = await own.update(first, medicine(name, { status: 'stopped' }));
  await own.erase(correction);
  if (isWithheld) await own.withhold(first);
  const last = await doctors.update(first, medicine(name, { dosage: [{ text: 'half' }] }));
  return { first, correction, last };
}

const tasks = async () =>
  (await scene.alice.worklist.list()).items.filter(({ kind }) => kind === 'correction');

// It comes first, because the worklist skips a search only while the patient has corrected nothing.
it('lists a second correction after an erasure that removed none', async () => {
  const first = await doctors.create(medicine('zqfirst'));
  await own.erase(await own.create(medicine('zqmistake')));
  await own.create(medicine('zqown'));
  expect(await tasks()).toEqual([]);
  await own.erase(await own.update(first, medicine('zqfirst', { status: 'on-hold' })));
  await own.create(medicine('zqmore'));
  expect(await tasks()).toEqual([]);
  const second = await own.update(first, medicine('zqfirst', { status: 'stopped' }));
  expect(await tasks()).toMatchObject([{ record: second.recordId }]);
  await doctors.acceptCorrection(second);
});

it.each(['first', 'last'] as const)('lists and erases both versions, given the %s', async (given) => {
  const versions = await changeAfterErasure(`zqerased${given}`);
  const { entries } = await own.history(versions[given]);
  expect.soft(entries.map(({ id }) => id)).toEqual([versions.last.recordId, versions.first.recordId]);
  await eraseEntry(scene.world.network, own, versions[given]);
  const removed = (await own.removedEntries()).entries.map(({ id }) => id);
  expect(removed).toContainEqual(versions.last.recordId);
  expect(removed).not.toContainEqual(versions.first.recordId);
  expect((await found(doctors)).words).not.toContain(`zqerased${given}`);
});

it('leaves the doctor’s versions when the correction’s erasure is repeated', async () => {
  const { correction } = await changeAfterErasure('zqrepeated');
  expect((await own.erase(correction)).erased).toEqual([]);
});

it.each(['first', 'last', 'before'] as const)('withholds both versions: %s', async (given) => {
  const versions = await changeAfterErasure(`zqwithheld${given}`, given === 'before');
  if (given !== 'before') await own.withhold(versions[given]);
  expect(await everyWord(shared)).not.toContain(`zqwithheld${given}`);
});

it('takes only the correction after a later import, and nothing when repeated', async () => {
  const sent = (year: number) =>
    bundle(medicine('zqsent', { ...version('m', year), dosage: [{ text: `${year}` }] }));
  await doctors.import(sent(2024));
  const correction = (await own.stopMedication(await scene.entry('zqsent')))[0]!;
  await doctors.import(sent(2025));
  expect((await own.erase(correction)).erased).toMatchObject([{ id: correction.recordId }]);
  expect((await own.erase(correction)).erased).toEqual([]);
});

it('refuses to erase what was read as a correction, once it is answered', async () => {
  await own.update(await doctors.create(medicine('zqanswered')), medicine('zqmine'));
  const seen = await scene.entry('zqmine');
  await doctors.rejectCorrection(seen);
  await expect(own.erase(seen)).rejects.toMatchObject({ reason: 'entry-outdated' });
});

it('leaves the report and the message of a corrected result', async () => {
  await doctors.import(message(1, SODIUM));
  const result = (await own.search({ type: 'Observation' })).entries[0]!;
  const correction = await own.update(result, { ...result.resource, status: 'entered-in-error' });
  expect(await own.erase(correction)).toMatchObject({ erased: [{ id: correction.recordId }], kept: [] });
});

it.each([
  ['acceptCorrection', undefined, 'stopped'],
  ['rejectCorrection', '7b0c1c52-5d0e-4a55-9f3e-0a1b2c3d4e50', 'active'],
] as const)('lists a second correction as a task, which %s closes', async (answer, id, status) => {
  const text = `zqagain${status}`;
  const first = await doctors.create(medicine(text, { id }));
  await own.erase(await own.update(first, medicine(text, { id, status: 'on-hold' })));
  const stale = await scene.entry(text);
  const second = await own.update(first, medicine(text, { id, status: 'completed' }));
  const last = await own.update(id ? first : second, medicine(text, { id, status: 'stopped' }));
  expect(await tasks()).toHaveLength(1);
  await expect(doctors.update(stale, medicine(text))).rejects.toMatchObject({ code: 'refused' });
  await doctors[answer](last);
  expect(await tasks()).toEqual([]);
  for (const chart of [own, shared])
    expect((await chart.search({ text })).entries).toMatchObject([{ resource: { status } }]);
});
