import { assertEqual, assertThat, type DemoStep } from './step.ts';
import { VITAL_SIGNS } from './records.ts';
import { assertRefused } from './context.ts';

/** An assignment takes effect once the patient has encrypted the seeds for the doctor. */
export const assignmentStep: DemoStep = {
  number: 2,
  title: 'Ove accepts Alice as his doctor. Only then does Alice get the keys to his record.',
  needs: [1],
  async run(demo) {
    const [ove, alice, bob] = [demo.actor('ove'), demo.actor('alice'), demo.actor('bob')];
    const patient = ove.person;
    const { height: assigned } = await demo
      .actor('north-admin-1')
      .call('assign', { patient, doctor: alice.person });
    assertEqual(
      await alice.call('fetchKeys', patient),
      0,
      'categories whose seeds Alice holds before acceptance',
    );
    const early = { patient, categories: [VITAL_SIGNS], months: [demo.month], keywords: '*' };
    await assertRefused(alice.call('search', early), ['no-access'], 'a search by Alice before acceptance');
    await assertRefused(bob.call('acceptAssignment', bob.person), ['not-found'], 'Bob appointing himself');
    const { height: accepted } = await ove.call('acceptAssignment', alice.person);
    assertThat(accepted > assigned, `acceptance after block ${assigned}`, accepted);
    const categories = await alice.call('fetchKeys', patient);
    assertThat(categories > 0, 'seeds that Alice can open', categories);
    assertEqual(await bob.call('fetchKeys', patient), 0, 'categories whose seeds Bob holds');
    return {
      evidence: [
        `Alice was assigned in block ${assigned}, and Ove had accepted by block ${accepted}.`,
        `Alice now has the keys of ${categories} categories. Bob has none.`,
      ],
    };
  },
};
