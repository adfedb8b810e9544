import { expect, it } from 'vitest';
import { HolderProbe } from '../../../../node/monitoring/holder-probe.ts';
import { NetworkError } from '../../../../node/network/network-error.ts';

const east = new Uint8Array(32).fill(1);
const remote = (remoteCode: string) => new NetworkError('remote-failed', { remoteCode });

function setUp(error?: Error) {
  const member = { error, asked: 0 };
  const holders = new HolderProbe({
    clock: { setTimeout: () => () => undefined },
    connected: () => [east],
    ask: () => {
      member.asked += 1;
      return member.error ? Promise.reject(member.error) : Promise.resolve();
    },
  });
  const probed = async (times = 1): Promise<string | undefined> => {
    for (let i = 0; i < times; i++) await holders.probe();
    return holders.refusalOf(east);
  };
  return { member, holders, probed };
}

it.each(['disk-full', 'write-failed'])(
  'reports a member that answers a write with %s as failing, until a write succeeds again',
  async (code) => {
    const { member, holders, probed } = setUp(remote(code));
    expect(await probed()).toBe(code);
    holders.observe(east, remote(code));
    member.error = undefined;
    expect(await probed()).toBeUndefined();
  },
);

it.each([
  ['does not know the protocol', new NetworkError('refused')],
  ['does not know the request', remote('malformed')],
  ['is busy', new NetworkError('busy')],
  ['answers slowly', new NetworkError('timeout')],
])('does not report a member that %s', async (_, error) => {
  expect(await setUp(error).probed()).toBeUndefined();
});

it("does not blame a member for a user's invalid request", () => {
  const { holders } = setUp();
  for (const error of [remote('block-erased'), remote('malformed'), new NetworkError('block-unavailable')])
    holders.observe(east, error);
  expect(holders.refusalOf(east)).toBeUndefined();
});

it('a refused real write stays reported for a while despite successful probes, but a successful real write clears it', async () => {
  const { holders, probed } = setUp();
  holders.observe(east, remote('write-failed'));
  expect(await probed(6)).toBe('write-failed');
  expect(await probed()).toBeUndefined();
  holders.observe(east, remote('write-failed'));
  holders.observe(east);
  expect(holders.refusalOf(east)).toBeUndefined();
});

it('does not probe a member that has just stored a record', async () => {
  const { member, holders, probed } = setUp();
  holders.observe(east);
  await probed(2);
  expect(member.asked).toBe(1);
});
