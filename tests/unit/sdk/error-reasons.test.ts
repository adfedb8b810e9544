import { expect, it } from 'vitest';
import { CLIENT_ERROR_REASONS, ClientError, errorFor } from '#node/api';
import { CallError } from '../../../dashboard/app/worker/rpc/call-error.ts';
import { serializeError } from '../../../dashboard/app/worker/rpc/serialize-error.ts';
import texts from '../../../dashboard/app/i18n/en/errors.json' with { type: 'json' };

it('keeps the released error code and facts alongside a reason', () => {
  expect(errorFor('card-blocked')).toMatchObject({
    reason: 'card-blocked',
    code: 'no-access',
    facts: { what: 'card blocked' },
    message: 'no-access: The card has been blocked or replaced.',
  });
});

it('chooses a page’s error message by the reason, not by the error’s text', () => {
  const explained = Object.entries(CLIENT_ERROR_REASONS).filter(
    ([reason, [code]]) => texts[`error.${code}.${reason}.message`],
  );
  expect(explained.length).toBeGreaterThan(10);
  for (const [reason, [code]] of explained)
    expect(new CallError(serializeError(errorFor(reason, { what: 'reworded' }))).what).toBe(
      texts[`error.${code}.${reason}.message`],
    );
});

it.each([
  ['no-access', 'no seeds of this patient', 'This account does not have the keys for this patient.'],
  ['not-found', 'grant', 'The grant was not found.'],
  ['input-invalid', 'profile.given', 'The value of "profile.given" is not valid.'],
  ['input-invalid', 'constructor', 'The value of "constructor" is not valid.'],
  ['input-invalid', 'limit must be a positive integer', 'limit must be a positive integer'],
] as const)(
  'explains %s for "%s" in the error message, and leaves the error’s facts unchanged',
  (code, what, sentence) => {
    expect(new ClientError(code, { what })).toMatchObject({
      message: `${code}: ${sentence}`,
      facts: { what },
    });
  },
);
