import { assertEqual, assertSameItems, assertSameRecords, assertThat, type DemoStep } from './step.ts';
import { waitForAgreement } from './network-state.ts';
import { VITAL_SIGNS } from './records.ts';
import { GRANT_THRESHOLD } from './step-05-share.ts';
import { assertRefused, requireResult, type DemoContext } from './context.ts';

/**
 * Checks that, from the revocation's block on, every proxy refuses all requests, including ones that were
 * committed earlier.
 */
export const revokeStep: DemoStep = {
  number: 11,
  title: 'Ove stops the share with Bob, and every hospital refuses him from then on.',
  needs: [10],
  async run(demo) {
    const [ove, bob, monitor] = [demo.actor('ove'), demo.actor('bob'), demo.actor('monitor')];
    const grant = requireResult(demo.results.grant, 'the grant');
    const old = await bankRequest(demo, requireResult(demo.results.opened[0], 'a record that Bob opened'));
    const recent = await bankRequest(demo, requireResult(demo.results.newReading, 'the new reading'));

    const { height } = await ove.call('revoke', grant);
    await waitForAgreement(demo);
    for (const { access, records } of [old, recent]) {
      const after = await bob.call('convert', access);
      assertEqual(after.answers.length, 0, 'proxies that convert an earlier request after the revocation');
      assertSameItems(
        after.refusals.map(({ node }) => node),
        demo.nodeNames,
        'proxies that refuse',
      );
      for (const { node, code } of after.refusals)
        assertEqual(code, 'grant-revoked', `refusal reason of ${node}`);
      await assertRefused(
        bob.call('bankAccess', { grant, records }),
        ['grant-revoked'],
        'a new access request',
      );
    }

    const kept = await bob.call('searchShared', { grant, categories: [VITAL_SIGNS] });
    const newer = await monitor.call('uploadNote', {
      patient: ove.person,
      category: VITAL_SIGNS,
      month: demo.month,
      text: 'after the revocation',
      keywords: ['*', 'later'],
    });
    demo.results.oves.push(...newer.records);
    await waitForAgreement(demo);
    const seen = await bob.call('searchShared', { grant, categories: [VITAL_SIGNS] });
    assertSameRecords(seen.hits, kept.hits, 'records that Bob can list');
    const own = await ove.call('search', {
      patient: ove.person,
      categories: [VITAL_SIGNS],
      months: [demo.month],
      keywords: 'later',
    });
    assertSameRecords(own.hits, newer.records, 'records that Ove finds');
    const generation = own.hits[0]?.generation ?? 0;
    const reached = Math.max(...seen.hits.map((hit) => hit.generation));
    assertThat(generation > reached, `a generation after ${reached}`, generation);
    const { lines } = await ove.call('whoHasSeen', ove.person);
    const revocations = lines.filter((line) => line.kind === 'grant.revoke' && line.grant === grant);
    assertSameItems(
      revocations.map(({ actor }) => actor),
      [ove.person],
      'revocations in the audit log',
    );
    return {
      evidence: [
        `Ove revoked the share in block ${height}.`,
        `All ${demo.nodeNames.length} nodes refused Bob's earlier requests, for an old record and for the new reading.`,
        'The ledger refused his new requests.',
        `A later record is in key generation ${generation}, which Bob cannot list.`,
      ],
    };
  },
};

/** Commits two requests for a record: one shows that they work, and the other is kept for after the revocation. */
async function bankRequest(
  demo: DemoContext,
  record: string,
): Promise<{ access: string; records: string[] }> {
  const bob = demo.actor('bob');
  const request = { grant: requireResult(demo.results.grant, 'the grant'), records: [record] };
  const used = await bob.call('bankAccess', request);
  const banked = await bob.call('bankAccess', request);
  const { answers } = await bob.call('convert', used.access);
  assertThat(answers.length >= GRANT_THRESHOLD, 'proxies that convert before the revocation', answers.length);
  return { access: banked.access, records: request.records };
}
