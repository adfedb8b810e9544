// @vitest-environment happy-dom
import { expect, it } from 'vitest';
import { Merge } from '../../../../dashboard/app/pages/desk/merge.tsx';
import { UnreadableEntries } from '../../../../dashboard/app/pages/record/unreadable-entries.tsx';
import { press, screen, show, signIn, textOf, within, worker } from './dom.ts';

const entry = {
  id: 'a1',
  category: 'allergy',
  author: { kind: 'doctor', name: 'Bob Adeyemi' },
  timeMs: new Date(2026, 2, 14, 12).getTime(),
  replaced: { id: 'a0', title: 'Penicillin' },
};

async function showTo(reader: string, canReview: boolean, entries = [entry]): Promise<string[]> {
  worker.answer('record.listUnreadableEntries', { entries, rights: { canReview } });
  await show(UnreadableEntries, { chart: { reader, chartRef: { patient: 'p' }, base: '' }, ids: [entry.id] });
  expect(textOf()).toMatch(/An entry cannot be read.*Bob Adeyemi.*14-Mar-2026.*It replaced: Penicillin/);
  return screen.queryAllByRole('button').map((one) => textOf(one));
}

it('names the writer and the date to a colleague, who can do nothing about it', async () => {
  expect(await showTo('colleague', false)).toEqual([]);
});

it('tells a doctor what setting the entry aside restores', async () => {
  expect(await showTo('doctor', true)).toEqual(['Set aside']);
  worker.answer('record.setAside', { count: 1 });
  await press('Set aside');
  expect(textOf(screen.getByRole('dialog'))).toMatch(/entered again under your name.*Penicillin/);
  await press(within(screen.getByRole('dialog')).getByRole('button', { name: 'Set aside' }));
  expect(worker.inputs('record.setAside')).toEqual([{ patient: 'p', records: [entry.id] }]);
});

const WARFARIN = { id: 'm0', title: 'Warfarin', isMedicine: true };

it('warns that a medicine may have been stopped, before a merge brings it back', async () => {
  await signIn({ role: 'doctor' });
  const lists = { teams: [], people: [], bars: [], shares: [], studies: [] };
  const returning = [entry.replaced, WARFARIN];
  worker.answer('desk.getMerge', {
    ...lists,
    devices: 0,
    isFinished: false,
    obstacle: 'unreadable',
    returning,
  });
  await show(Merge, { duplicate: 'd', name: '' });
  await press('Finish without these entries');
  expect(textOf(screen.getByRole('dialog'))).toMatch(
    /will be copied.*Penicillin ?Warfarin.*may have stopped it/,
  );
});

it('tells the patient that erasing it erases the earlier versions too', async () => {
  expect(await showTo('patient', false)).toEqual(['Erase this entry']);
  worker.answer('patient.eraseEntry', {
    erased: ['version'],
    waiting: [],
    kept: [],
    otherReadings: 0,
    isComplete: true,
  });
  await press('Erase this entry');
  expect(textOf(screen.getByRole('dialog'))).toMatch(
    /Bob Adeyemi.*earlier versions of this entry are erased too/,
  );
});

it.each([
  ['doctor', 3],
  ['staff', 1],
])('offers to bring back a medicine only to a doctor: %s has %d buttons', async (role, count) => {
  await signIn({ role });
  const stop = { ...entry, id: 'm1', category: 'medication' };
  expect(await showTo('doctor', true, [entry, stop])).toHaveLength(count);
});
