import { expect, it } from 'vitest';
import { toHex } from '#crypto';
import { GatewayRelay } from '../../../node/services/gateway-relay.ts';

const [GATEWAY, MARIA, TOM] = [1, 2, 3].map((byte) => new Uint8Array(32).fill(byte));
const openRelay = () => new GatewayRelay(toHex(GATEWAY), { now: () => 0, setTimeout: () => () => undefined });

it('hands requests only to the gateway, and takes answers only from it', async () => {
  const relay = openRelay();
  const asked = relay.ask(MARIA, 'question');
  await expect(relay.exchange(TOM, [])).rejects.toMatchObject({ code: 'not-found' });
  const [{ id, ...request }] = await relay.exchange(GATEWAY, []);
  expect(request).toEqual({ from: toHex(MARIA), box: 'question' });
  const done = AbortSignal.abort();
  await expect(relay.exchange(TOM, [{ id, box: 'forged' }], done)).rejects.toMatchObject({
    code: 'not-found',
  });
  await relay.exchange(GATEWAY, [{ id, box: 'answer' }], done);
  expect(await asked).toBe('answer');
});

it('limits the waiting requests of each sender', async () => {
  const relay = openRelay();
  for (let count = 0; count < 4; count += 1) void relay.ask(MARIA, 'question');
  await expect(relay.ask(MARIA, 'question', AbortSignal.abort())).rejects.toMatchObject({
    code: 'rate-limited',
  });
  void relay.ask(TOM, 'question');
  expect(await relay.exchange(GATEWAY, [])).toHaveLength(5);
});
