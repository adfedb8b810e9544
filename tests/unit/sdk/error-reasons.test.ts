import { expect, it } from 'vitest';
import { RecordsError } from '#client/clinical';
import { CLIENT_ERROR_CODES, CLIENT_ERROR_REASONS, ClientError, errorFor, hasReason } from '#node/api';
import { ERROR_TEXTS } from '#node/api/error-texts.ts';
import { LEDGER_REFUSAL_TEXTS } from '#node/api/ledger-texts.ts';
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
  ['not-found', 'a device’s record', 'The device’s record was not found.'],
  ['not-found', 'grant', 'The grant was not found.'],
  ['not-found', 'personal details', 'The chart has no personal details to change.'],
  ['contended', 'grant', 'Another attempt created this share at the same time.'],
  [
    'contended',
    'export',
    'Records that were unavailable have come back, so the export must be started again.',
  ],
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

const refusal = (code: string, facts = {}) =>
  new ClientError('refused', {}, { api: { code, facts, message: 'Call 555-0100.', safe: '', action: '' } });

it('gives each refusal of the ledger and of the node its reason and its sentence', () => {
  for (const [reason, [sentence]] of Object.entries(LEDGER_REFUSAL_TEXTS))
    expect(refusal('refused-by-ledger', { refusal: reason })).toMatchObject({
      code: 'refused',
      reason,
      message: `refused: refused-by-ledger (${reason}): ${sentence}`,
    });
  for (const [reason, { message }] of Object.entries(ERROR_TEXTS))
    expect(refusal(reason)).toMatchObject({
      code: 'refused',
      reason,
      message: `refused: ${reason}: ${message}`,
    });
});

it('has a sentence for every code and every reason', () => {
  for (const reason of Object.keys(CLIENT_ERROR_REASONS))
    expect(errorFor(reason).message).toMatch(/^[a-z-]+: (?!The value of)\S+ \S+ \S/);
  for (const code of CLIENT_ERROR_CODES)
    expect(new ClientError(code).message).toMatch(/^[a-z-]+: [A-Z].+\.$/);
  expect(new RecordsError('not-json').message).toBe('not-json: The file is not UTF-8 or not JSON.');
});

it('passes on the reason of a later release, but no other text of a node', () => {
  expect(refusal('refused-by-ledger', { refusal: 'constructor' })).toMatchObject({
    reason: 'constructor',
    message: 'refused: refused-by-ledger (constructor): This release does not know the reason.',
  });
  expect(refusal('Call\n555-0100')).toMatchObject({
    reason: undefined,
    message: 'refused: This release does not know the reason.',
  });
});

it('does not take a node’s answer for a finding of the SDK', () => {
  expect(hasReason(errorFor('last-key-holder'), 'last-key-holder')).toBe(true);
  expect(hasReason(refusal('last-key-holder'), 'last-key-holder')).toBe(false);
  expect(serializeError(refusal('last-key-holder')).reason).toBeUndefined();
});
