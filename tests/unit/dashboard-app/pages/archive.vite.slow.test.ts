// @vitest-environment happy-dom
import { expect, it } from 'vitest';
import { t } from '../../../../dashboard/app/i18n/translate.ts';
import { TeamArchive } from '../../../../dashboard/app/pages/team/archive.tsx';
import { press, screen, show, signIn, textOf, within, worker } from './dom.ts';

const OFFICE = { id: 'a'.repeat(64), name: 'Records office', home: 'North' };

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
