import { describe, expect, it } from 'vitest';
import { encode } from '#crypto';
import { DirectoryService } from '#node/services';
import { openClinic } from '../support/clinic.ts';
import type { FakeNetwork } from '../support/fake-network.ts';

function pass(network: FakeNetwork, blocks: number): void {
  for (let i = 0; i < blocks; i += 1) network.commit([]);
}

describe('when other people commit blocks quickly', () => {
  it.each([
    ['signed again if it expired on its way', false, 'committed'],
    ['not signed again if it was committed before it expired', true, 'refused'],
  ])('a transaction is %s', async (_, isDelivered, outcome) => {
    const { network, maria, alice } = await openClinic();
    const [patient, direct] = [maria.keys.id, network.fetchOf()];
    let posts = 0;
    const delayed = network.clientOver(alice.keys, async (url: string, init) => {
      if (url.endsWith('/transactions') && (posts += 1) === 1) {
        if (isDelivered) await direct(url, init);
        pass(network, 1_000);
      }
      return await direct(url, init);
    });
    const lines = async () => (await maria.audit.whoHasSeen(patient)).lines.length;
    const before = await lines();
    const sent = delayed.submit('access.report', { patient, records: [], action: 'search' });
    expect(
      await sent.then(
        () => 'committed',
        () => 'refused',
      ),
    ).toBe(outcome);
    expect(await lines()).toBe(before + 1);
  });

  it('a member confirms the directory for a node that is several blocks ahead or behind', async () => {
    const { network } = await openClinic();
    const { backend, nodes, directory } = network;
    let nowMs = 0;
    const clock = {
      now: () => nowMs,
      setTimeout(run: () => void, ms: number) {
        nowMs += ms;
        pass(network, 1);
        queueMicrotask(run);
        return () => undefined;
      },
    };
    const member = new DirectoryService({ backend, keys: nodes[1], clock, lists: directory.lists });
    const confirms = async (ahead: number) =>
      (await member.answer(encode(network.height + ahead), new AbortController().signal)).length > 0;
    while (directory.lists.newest() === undefined);
    expect([await confirms(50), await confirms(-50), await confirms(5_000)]).toEqual([true, true, false]);
  });
});
