import { describe, expect, it } from 'vitest';
import { DASHBOARD_ERROR_CODES } from '#dashboard';
import { REFUSAL_CODES } from '#consensus/ledger';
import { ERROR_GROUPS } from '#cli';
import { errorSchema } from '#client/sdk';
import { RECORDS_ERROR_CODES } from '#client/clinical';
import { API_ERROR_CODES, ERROR_TEXTS, SERVICE_ERROR_CODES, ServiceError } from '#node/services';
import { CLIENT_ERROR_CODES } from '../../../../node/api/client-error.ts';
import { describeFailure, HttpError, toErrorResponse } from '../../../../dashboard/api/errors.ts';

describe('the error guide', () => {
  it.each([
    ['Ledger', REFUSAL_CODES],
    ['Client', CLIENT_ERROR_CODES],
    ['Dashboard', DASHBOARD_ERROR_CODES],
    ['Records', RECORDS_ERROR_CODES],
  ] as [string, readonly string[]][])('%s: documents exactly the codes that exist', (name, codes) => {
    const texts = ERROR_GROUPS.find((room) => room.name === name)?.texts ?? {};
    expect(Object.keys(texts).toSorted()).toEqual(codes.toSorted());
  });
});

describe('an error response', () => {
  it.each(API_ERROR_CODES)('has a readable text and an error status for %s', (code) => {
    const text = ERROR_TEXTS[code];
    expect(text.status).toBeGreaterThanOrEqual(400);
    for (const part of [text.message, text.safe, text.action]) expect(part).toMatch(/^[A-Z“`].*\.$/);
  });

  it.each(SERVICE_ERROR_CODES)('carries the code, text and facts of the service error %s', (code) => {
    const answer = toErrorResponse(new ServiceError(code, { reachable: 2 }));
    expect(errorSchema.parse(answer.body).error).toMatchObject({ code, facts: { reachable: 2 } });
    expect(answer.status).toBe(ERROR_TEXTS[code].status);
  });

  it('carries the headers of a refusal', () => {
    expect(toErrorResponse(new HttpError('method-refused', {}, { Allow: 'GET' }))).toMatchObject({
      status: 405,
      headers: { Allow: 'GET' },
    });
    expect(toErrorResponse(new ServiceError('rate-limited', { retryAfterMs: 1_001 })).headers).toEqual({
      'Retry-After': '2',
    });
  });

  it.each([new Error('secret'), 'secret', { code: 'not-found', message: 'secret' }, undefined])(
    'returns a generic internal error for an unexpected error (%#)',
    (thrown) => {
      const answer = toErrorResponse(thrown);
      expect(answer.status).toBe(500);
      expect(JSON.stringify([answer, describeFailure(thrown)])).not.toContain('secret');
    },
  );
});
