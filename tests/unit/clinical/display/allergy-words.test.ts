import { expect, it } from 'vitest';
import {
  bannerLines,
  buildPatientBanner,
  createRecordContext,
  ENGLISH_DISPLAY_MESSAGES,
} from '#client/clinical';

const banner = (members: object): string => {
  const allergy = { resourceType: 'AllergyIntolerance', code: { text: 'Latex' }, ...members };
  const context = createRecordContext([allergy], { nowMs: 0 });
  return bannerLines(buildPatientBanner(context), ENGLISH_DISPLAY_MESSAGES).join('\n');
};

it("shows a severity in the sender's own word", () => {
  const reaction = [{ manifestation: [{ text: 'Hives' }], severity: 'high' }];
  expect(banner({ reaction })).toContain('Latex (Hives, high)');
});

it('keeps an allergy whose clinical status calls it an error, and says so', () => {
  expect(banner({ clinicalStatus: { coding: [{ code: 'entered-in-error' }] } })).toContain(
    'Latex (Entered in error)',
  );
});

const note = [{ text: 'Penicillin, as a child' }];
const text = { status: 'generated', div: '<div>Penicillin, as a child</div>' };

it.each([
  [{ code: { text: 'Drug allergy' }, note }, true],
  [{ code: { text: 'Allergy to substance' }, text }, true],
  [{ code: undefined, note }, true],
  [{ code: undefined, text }, true],
  [{ code: { text: 'Allergy to amoxicillin' }, note }, false],
])('shows the free text only if the name lacks the substance: %j', (members, isShown) => {
  expect(banner(members).includes('Penicillin, as a child')).toBe(isShown);
});
