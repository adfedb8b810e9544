// @vitest-environment happy-dom
import { afterEach, expect, it } from 'vitest';
import { Page } from '../../../../dashboard/app/pages/doctor/recall.tsx';
import { lastRecall } from '../../../../dashboard/app/state/last-recall.ts';
import { button, field, fill, screen, show, submit, tableRows, textOf, worker } from './dom.ts';

afterEach(() => void (lastRecall.value = undefined));

it('asks for a recall, and shows who is due, who is doubtful and who was not checked', async () => {
  const person = { name: 'HOLM, Maria', born: '1961-04-12' };
  const result = { text: '8.5 %', value: 69.4, unit: 'mmol/mol', date: '2026-12-01' };
  const row = { id: 'a', person, phone: '555 0100', condition: { name: 'T2DM' }, reasons: ['above'], result };
  worker.answer('doctor.listRecall', {
    rows: [row, { ...row, id: 'b', condition: { name: 'Diabetes?', doubt: 'wording' }, isDoubtful: true }],
    unchecked: [{ id: 'c', person: { name: 'LUND, Ida', born: '' }, reason: 'failed' }],
    done: 9,
    total: 9,
    csv: '',
  });
  await show(Page);
  await fill(/^Older than/, '1.5');
  await submit();
  expect(textOf()).toContain('Enter a whole number of months');
  await fill(/^Older than/, '12');
  await submit();

  expect(worker.inputs('doctor.listRecall')).toMatchObject([
    { test: 'HbA1c', above: 64, unit: 'mmol/mol', olderThanMonths: 12 },
  ]);
  const [due, unchecked] = screen.getAllByRole('table').map((table) => tableRows(table).join('\n'));
  expect(due).toMatch(
    /HOLM, Maria.*69\.4.mmol\/mol \(8\.5.%\).*01-Dec-2026.*Above the limit.*555 0100\n.*Check first.*only resembles/,
  );
  expect(unchecked).toContain('LUND, Ida');
  expect(textOf()).toContain('Records checked: 8 of 9. Due: 1. Doubtful: 1.');
  expect(button('Download as CSV')).toBeDefined();

  await fill('Unit', '%');
  expect(field(/^Result above/).value).toBe('');
});

it('shows the first rows without a total, or a download, while the list of patients loads', async () => {
  const person = { name: 'HOLM, Maria', born: '' };
  const row = { id: 'a', person, phone: '', condition: { name: 'T2DM' }, reasons: ['no-result'] };
  worker.answer('doctor.listRecall', { rows: [row], unchecked: [], done: 8, total: undefined });
  await show(Page);
  await submit();
  expect(textOf()).toMatch(/checked so far: 8\. The list is not complete yet.*HOLM, Maria/s);
  expect(textOf()).not.toContain('Download as CSV');
});
