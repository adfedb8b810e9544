import { expect, it } from 'vitest';
import { CLIENT_ERROR_REASONS, errorFor } from '#node/api';
import { CallError } from '../../../dashboard/app/worker/rpc/call-error.ts';
import { serializeError } from '../../../dashboard/app/worker/rpc/serialize-error.ts';
import texts from '../../../dashboard/app/i18n/en/errors.json' with { type: 'json' };

it('keeps the released code, facts and message beside a reason', () => {
  expect(errorFor('card-blocked')).toMatchObject({
    reason: 'card-blocked',
    code: 'no-access',
    facts: { what: 'card blocked' },
    message: 'no-access: card blocked',
  });
});

it('explains an error on the pages by its reason, whatever its text', () => {
  const explained = Object.entries(CLIENT_ERROR_REASONS).filter(
    ([reason, [code]]) => texts[`error.${code}.${reason}.message`],
  );
  expect(explained.length).toBeGreaterThan(10);
  for (const [reason, [code]] of explained)
    expect(new CallError(serializeError(errorFor(reason, { what: 'reworded' }))).what).toBe(
      texts[`error.${code}.${reason}.message`],
    );
});
