import { expect, it } from 'vitest';
import { entriesInBanner } from '../../../../dashboard/app/worker/record/banner-allergies.ts';

const RISK = { word: 'high-risk' };
const banner = { allergies: [['Fish', [' (', [RISK, ': ', 'Urticaria'], ')']]], noAllergies: '' };
const line = {
  kind: 'entry',
  text: [['Fish', ': ', 'Urticaria'], ', ', RISK, ', ', { word: 'recorded', facts: { date: '2026' } }],
  record: 'a1',
  isItem: true,
  authors: [{ kind: 'doctor', writer: 'd1' }],
};
const inBanner = (...lines) => entriesInBanner(banner, { section: 'allergies', lines, gap: null });

it('lets the banner stand in for a card that repeats it', () => {
  expect(inBanner(line)).toEqual(['a1']);
});

it.each([
  ['a comment', [{ ...line, text: [line.text, ', ', 'Tolerates tuna'] }]],
  ['the patient’s own statement', [{ ...line, authors: [{ kind: 'patient' }] }]],
  ['an imported entry', [{ ...line, authors: [{ kind: 'doctor', isImported: true }] }]],
  ['several entries', [{ ...line, merged: ['a1', 'a2'] }]],
  ['a quote from a letter', [{ ...line, kind: 'quote' }]],
  ['a count of ended allergies', [line, { kind: 'omitted', text: '1 ended entry' }]],
])('keeps the card for %s', (_, lines) => {
  expect(inBanner(...lines)).toBeUndefined();
});
