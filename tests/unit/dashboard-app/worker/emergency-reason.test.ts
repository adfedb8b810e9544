import { describe, expect, it } from 'vitest';
import {
  decodeEmergencyReason,
  encodeEmergencyReason,
} from '../../../../dashboard/app/worker/emergency-reason.ts';

const TEXT = 'Fell (2026-11-02): found today.\nNobody can be asked.';

describe("the patient named in an emergency's reason", () => {
  it.each([
    { name: 'KELLER, Pia', born: '1990-07-23' },
    { name: 'WARSAME, Amina', born: '1950' },
    { name: 'Pia (the tall one)', born: '' },
  ])('is decoded separately from the reason: $name', (about) => {
    expect(decodeEmergencyReason(encodeEmergencyReason(about, TEXT))).toEqual({ about, text: TEXT });
  });

  it.each(['Stroke (2019): again.', TEXT])('is null if the doctor gave no patient name: %s', (text) => {
    expect(decodeEmergencyReason(encodeEmergencyReason({ name: ' ', born: '' }, text))).toEqual({
      about: null,
      text,
    });
  });

  it('is null if a reason from the command line only has a year in brackets', () => {
    expect(decodeEmergencyReason('Stroke (2019): again.').about).toBeNull();
  });

  it('is encoded as one line, short enough to fit beside the longest allowed reason', () => {
    const { about } = decodeEmergencyReason(
      encodeEmergencyReason({ name: `A\nB${'c'.repeat(500)}`, born: '1990' }, TEXT),
    );
    expect([about?.name.slice(0, 4), about?.name.length, about?.born]).toEqual(['A Bc', 120, '1990']);
  });
});
