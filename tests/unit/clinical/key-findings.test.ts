/** Which results the stored emergency summary holds. */
import { expect, it } from 'vitest';
import { buildKeyInformation, createRecordContext, encodeSummary } from '#client/clinical';

const urlOf = (i: number) => `urn:uuid:00000000-0000-4000-8000-00000000000${i}`;
const entryAt = (i: number) => [{ reference: urlOf(i) }];
const result = (text: string, members: object) => ({
  resourceType: 'Observation',
  status: 'final',
  category: [{ coding: [{ code: 'laboratory' }] }],
  code: { text },
  effectiveDateTime: '2026-03-01',
  ...members,
});
const report = (text: string, members: object) => ({
  ...result(text, members),
  resourceType: 'DiagnosticReport',
});
const HIV = result('HIV 1+2 Ab', { valueString: 'Reactive' });

function summaryOf(resources, isStored = true): string {
  const bytes = encodeSummary({
    documentId: urlOf(7),
    compositionId: urlOf(8),
    patient: { fullUrl: urlOf(9), resource: { resourceType: 'Patient' } },
    author: urlOf(9),
    timeMs: Date.parse('2026-03-13'),
    isStored,
    entries: resources.map((resource, i) => ({ fullUrl: urlOf(i), resource })),
  });
  return new TextDecoder().decode(bytes);
}

it.each([
  [
    'Known anti-K',
    report('Blood group and antibody screen', { result: entryAt(1), conclusion: 'Known anti-K' }),
  ],
  [
    'Jka found',
    report('Antibody identification', {
      contained: [result('Interpretation', { id: 'a', valueString: 'Jka found' })],
      result: [{ reference: '#a' }],
    }),
  ],
  [
    'O negative',
    result('Transfusion panel', { component: [{ code: { text: 'ABO and Rh' }, valueString: 'O negative' }] }),
  ],
  ['Anti-K, Anti-E', result('Antibodies', { valueString: 'Anti-K, Anti-E' })],
  ['Unknown location', report('Ultrasound in pregnancy', { conclusion: 'Unknown location' })],
])('keeps "%s"', (text, resource) => {
  expect(summaryOf([resource, result('Screen', { valueString: 'Negative' })])).toContain(text);
});

it.each([
  ['Group', 'O Rh negative', true],
  ['Blood grp', 'A POS', true],
  ['BG', 'AB Rh(D) positive', true],
  ['BG', '5.4 mmol/L', false],
  ['DAT (IgG)', 'Positive', true],
  ['DAT', 'Positive (2+)', true],
  ['DAT', 'Positive for cannabis', false],
  ['Rh(D) antigen', 'Negative', true],
  ['Direct antiglobulin test', 'Positive', true],
  ['Direct Coombs test', 'Negative', false],
  ['Heparin-induced platelet antibody', 'Positive', true],
  ['Partner', 'AB Rh positive', false],
  ['Unit label', 'O Rh negative', false],
  ['Streptococcus group', 'B positive', false],
  ['Partner group', 'AB Rh positive', false],
  ['Cord blood grp', 'O POS', false],
  ['HIV (heparin plasma) antibody', 'Positive', false],
  ['hCG', 'Positive', false],
])('decides whether "%s: %s" is listed with the blood group', (name, valueString, isListed) => {
  const context = createRecordContext([result(name, { valueString })], { nowMs: Date.parse('2026-03-13') });
  const group = buildKeyInformation(context).find(({ section }) => section === 'blood-group');
  expect(group?.items.length ?? 0).toBe(Number(isListed));
});

it.each([
  ['a pregnancy panel', [HIV, result('Pregnancy booking bloods', { hasMember: entryAt(0) })]],
  [
    'an inner panel',
    [
      HIV,
      result('Serology', { hasMember: entryAt(0) }),
      result('Blood group and more', { hasMember: entryAt(1) }),
    ],
  ],
  [
    'a blood bank’s report',
    [HIV, report('Blood group and more', { result: entryAt(0), conclusion: 'Seen' })],
  ],
  [
    'the report around a comment',
    [
      { resourceType: 'Observation', status: 'final', code: { text: 'Comment' } },
      report('HIV antibody', { result: entryAt(0), conclusion: 'Reactive' }),
    ],
  ],
])('repeats no other result through %s', (_, resources) => {
  expect(summaryOf(resources)).not.toMatch(/HIV|Reactive/);
  expect(summaryOf(resources, false)).toMatch(/HIV/);
});

it.each([
  result('Pregnancy test', { effectiveDateTime: '2015-01-01', valueString: 'Positive' }),
  report('Ultrasound in pregnancy', { effectiveDateTime: '2015-01-01', conclusion: 'Eight weeks' }),
])('leaves out the $resourceType of a pregnancy long ago', (resource) => {
  expect(summaryOf([resource])).not.toContain(resource.code.text);
  expect(summaryOf([resource], false)).toContain(resource.code.text);
});
