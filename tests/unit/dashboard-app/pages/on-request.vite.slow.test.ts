// @vitest-environment happy-dom
/** The controls and details that the pages show only on request, or leave out. */
import { expect, it } from 'vitest';
import { press, screen, show, signIn, textOf, visit, worker } from './dom.ts';
import { Page as SecurityNotices } from '../../../../dashboard/app/pages/account/alerts.tsx';
import { AddMenu } from '../../../../dashboard/app/pages/entry/add-menu.tsx';
import { AccessRow } from '../../../../dashboard/app/pages/patient/access/access-row.tsx';
import { ChartKeyInformation } from '../../../../dashboard/app/pages/record/key-information.tsx';
import { ObservationTable } from '../../../../dashboard/app/pages/record/measurements/observation-table.tsx';
import { ProfileBanner, ProfileGuard } from '../../../../dashboard/app/shell/profile-banner.tsx';

const chartOf = (reader: string) => ({ reader, chartRef: { patient: 'aa' }, base: '/chart' });
const menu = () => screen.getAllByRole('menuitem').map((item) => textOf(item));

it.each([
  ['patient', 'patient', ['Vital signs', 'Medicine', 'Allergy', 'Condition', 'File or scan']],
  ['doctor', 'doctor', ['Note', 'Vital signs', 'Medicine', 'Allergy', 'Condition']],
  ['staff', 'doctor', ['Note', 'Vital signs', 'Allergy', 'Condition', 'File or scan']],
])(
  'Add starts with five entries for the role %s, and has the rest under More',
  async (role, reader, usual) => {
    await signIn({ role });
    await show(AddMenu, { chart: chartOf(reader) });
    await press('Add');
    expect(menu()).toEqual([...usual, 'More']);
    await press(screen.getByRole('menuitem', { name: 'More' }));
    expect(menu()).toContain('Vaccination');
    expect(document.activeElement).toBe(screen.getAllByRole('menuitem')[5]);
    await press('Add');
    await press('Add');
    expect(menu()).toHaveLength(6);
  },
);

it('a reader’s line opens when it needs attention, and does not close by itself', async () => {
  const row = { name: 'Bob', whoCanEnd: 'caller', end: null };
  const { container, update } = await show(AccessRow, row);
  const states = [container.querySelector('details').open];
  for (const needsAttention of [true, false]) {
    await update({ ...row, needsAttention });
    states.push(container.querySelector('details').open);
  }
  expect(states).toEqual([false, true, true]);
});

it.each([
  ['doctor', ['Penicillin: Rash', 'Resolve', 'Rule out']],
  ['patient', ['Penicillin: Rash']],
  ['guardian', ['Penicillin: Rash']],
])('an allergy has no time of recording, and these links for a %s', async (reader, links) => {
  const text = [
    ['Penicillin', ': ', 'Rash'],
    ', ',
    { word: 'recorded', facts: { date: { date: '2026-12-28' } } },
  ];
  const line = { kind: 'entry', text, record: 'bb', isItem: true, entryKind: 'problem', authors: [] };
  const sections = [{ section: 'allergies', lines: [line], gap: null }];
  const view = { sections, banner: { gap: null }, rights: { canCorrect: true } };
  await show(ChartKeyInformation, { chart: chartOf(reader), view });
  expect(screen.getAllByRole('link').map((link) => textOf(link))).toEqual(links);
});

it.each([
  ['are the latest', ['a', 'b'], false],
  ['have been followed by a device’s', ['a', 'c'], true],
])('observations that %s are shown: %j, %s', async (_, records, isShown) => {
  const values = [
    { record: 'a', code: '8867-4', numbers: [{ value: 70 }], flags: [] },
    { record: 'b', code: '29463-7', numbers: [{ value: 60 }], flags: [] },
  ];
  const latest = records.map((record) => ({ record }));
  await show(ObservationTable, { sets: [{ when: 0, values }], earlier: 0, latest, base: '' });
  expect(screen.queryByRole('table') !== null).toBe(isShown);
});

it('a security notice names a patient whose name cannot be read', async () => {
  await signIn({ role: 'doctor', state: 'suspended' });
  worker.answer('account.listAlerts', { alerts: [{ kind: 'suspension', person: 'c8b18e6623' }], names: {} });
  const { text } = await show(SecurityNotices);
  expect(text()).toContain('Patient c8b18e66’s account has been suspended');
});

it.each([
  ['sharing', true],
  ['account', true],
  ['records', false],
])('a guardian without keys is let into the ward’s %s: %s', async (page, isOpen) => {
  const wards = [{ patient: 'ab', patientName: 'Ida', state: 'active', hasKeys: false }];
  worker.answer('patient.listGuardians', { wards });
  await visit(`/patient/wards/ab/${page}`);
  await show(ProfileBanner, { ward: 'ab' });
  await show(ProfileGuard, { children: 'The page' });
  expect(textOf()).toContain('Ida');
  expect(textOf().includes('The page')).toBe(isOpen);
});
