// @vitest-environment happy-dom
import { expect, it } from 'vitest';
import { t } from '../../../../dashboard/app/i18n/translate.ts';
import { TeamArchive } from '../../../../dashboard/app/pages/team/archive.tsx';
import { OwnEntries } from '../../../../dashboard/app/pages/team/own-entries.tsx';
import { press, screen, show, signIn, textOf, within, worker } from './dom.ts';

const OFFICE = { id: 'a'.repeat(64), name: 'Records office', home: 'North' };

it.each([
  ['has no archive', () => worker.answer('team.areArchived', false), true],
  ['cannot be checked', () => worker.fail('team.areArchived'), true],
  ['is still being checked', () => worker.hold('team.areArchived'), true],
  ['has an archive', () => worker.answer('team.areArchived', true), false],
])('warns of losing its own entries, or not, when a team %s', async (_, answer, isWarned) => {
  await signIn({ role: 'doctor' });
  answer();
  const { text } = await show(OwnEntries, { teams: ['ward'] });
  expect(text()).toBe(isWarned ? t('team.own-entries.lost') : '');
});

it('asks only a lead for consent, and says what the archive will read', async () => {
  await signIn({ role: 'doctor' });
  worker.answer('team.getArchive', ({ team }) => ({ archive: null, asked: OFFICE, isLead: team === 'led' }));
  const { update, text } = await show(TeamArchive, { team: 'other' });
  expect(text()).toContain(t('archive.team.asked.text'));
  expect(screen.queryByRole('button')).toBeNull();
  await update({ team: 'led' });
  await press(t('archive.agree'));
  const dialog = screen.getByRole('dialog');
  expect(textOf(dialog)).toMatch(/Records office \(aaaaaaaa\) will get a copy.*Patients don’t see/);
  await press(within(dialog).getByRole('button', { name: t('archive.agree') }));
  expect(worker.inputs('team.agreeToArchive')).toEqual([{ team: 'led', archive: OFFICE.id }]);
});
