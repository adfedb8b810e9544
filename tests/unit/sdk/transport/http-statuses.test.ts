import { expect, it, vi } from 'vitest';
import { NodeHttpClient } from '../../../../client/sdk/network/transport/http-client.ts';

/** Sends a request to a node that answers with these statuses, and then with one byte. */
function request(statuses: number[], options = {}) {
  const fetch = vi.fn<typeof globalThis.fetch>(
    async () => new Response('x', { status: statuses.shift() ?? 200 }),
  );
  const client = new NodeHttpClient('http://127.0.0.1', fetch);
  return { fetch, answer: client.bytes({ method: 'GET', path: '/head' }, 1, options) };
}

it('sends a request again after a 408, but only once', async () => {
  expect(await request([408]).answer).toHaveLength(1);
  const { fetch, answer } = request([408, 408]);
  await expect(answer).rejects.toMatchObject({ facts: { status: 408 } });
  expect(fetch).toHaveBeenCalledTimes(2);
});

it.each([502, 503, 504])('retries a node whose reverse proxy answers %i', async (status) => {
  await expect(request([status]).answer).rejects.toMatchObject({ code: 'unreachable', facts: { status } });
  expect(await request([status], { patienceMs: 60_000 }).answer).toHaveLength(1);
});

it('does not retry a server that is not a node', async () => {
  await expect(request([404], { patienceMs: 60_000 }).answer).rejects.toMatchObject({
    code: 'answer-malformed',
  });
});

it.each([60_000.5, Number.MAX_SAFE_INTEGER, Infinity])('takes a timeout of %d ms', async (timeoutMs) => {
  expect(await request([], { timeoutMs }).answer).toHaveLength(1);
});
