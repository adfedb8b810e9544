import { expect, it } from 'vitest';
import { utf8 } from '#crypto';
import { markStaffEntry } from '#client/clinical';

const marked = (members: string): string =>
  new TextDecoder().decode(
    markStaffEntry(utf8(`\uFEFF {"resourceType":"MedicationRequest","dose":2.50,${members}}\n`)),
  );

it.each([
  '"meta":null,"reportedBoolean":false',
  '"meta":{"tag":"x"},"meta":{},"reportedBoolean":true,"reportedBoolean":false',
  String.raw`"m\u0065ta":[]`,
  `"meta":{},"deep":${'['.repeat(200)}${']'.repeat(200)}`,
])('marks every staff entry whatever the writer sends, and preserves decimals (%#)', (members) => {
  expect(JSON.parse(marked(members))).toMatchObject({
    meta: { tag: [{ code: 'staff' }] },
    reportedBoolean: true,
  });
  expect(marked(members)).toContain('2.50');
});

it('the staff mark is added only once, and does not mark a proposal as reported', () => {
  const once = marked('"intent":"proposal"');
  expect(once).not.toContain('reported');
  expect(markStaffEntry(utf8(once))).toEqual(utf8(once));
});
