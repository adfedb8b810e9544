import { expect, test } from 'vitest';
import { ConsensusPeers, type ConsensusPeersInit } from '../../../../node/consensus/peers.ts';

/** Peers whose transport fails with this code. `send` uses none of their other dependencies. */
function failing(code: string): ConsensusPeers {
  const send = (): never => {
    throw Object.assign(new Error(code), { code });
  };
  const parts: unknown = {
    ports: { transport: { send, broadcast: () => undefined } },
    validatorIndex: { idOf: () => new Uint8Array(32) },
  };
  return new ConsensusPeers(parts as ConsensusPeersInit);
}

test('a message to a validator that has just left is dropped, and any other failure is thrown', () => {
  const answer = { kind: 'sync', from: 1 } as const;
  expect(() => failing('unknown-peer').send(2, answer)).not.toThrow();
  expect(() => failing('not-started').send(2, answer)).toThrow('not-started');
});
