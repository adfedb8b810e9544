import { DAY_MS } from '#base';
import { pidExists } from '../processes/process-table.ts';
import { waitForAgreement } from './network-state.ts';
import { OVE, VITAL_SIGNS } from './records.ts';
import { assertSameItems, assertThat, type DemoStep } from './step.ts';
import { assertRefused } from './context.ts';

/** Long enough to reach the next month from any date. */
const DAYS = 32;
export const SHARED_CATEGORIES = [VITAL_SIGNS, 'allergy', 'medication'];
export const GRANT_THRESHOLD = 3;

/** Alice shares three categories and their new records through three of four proxies, and her process ends. */
export const shareStep: DemoStep = {
  number: 5,
  title: "Alice shares part of Ove's record with Bob, allows him to treat, and goes offline.",
  needs: [4],
  async run(demo) {
    const [alice, bob] = [demo.actor('alice'), demo.actor('bob')];
    const patient = demo.actor('ove').person;
    const message = 'I will look after Ove while you are away.';
    const request = await bob.call('requestAccess', { patient, to: alice.person, message });
    await waitForAgreement(demo);
    const terms = {
      patient,
      delegate: bob.person,
      categories: SHARED_CATEGORIES,
      expiresAtMs: Date.now() + DAYS * DAY_MS,
      mayTreat: true,
      threshold: GRANT_THRESHOLD,
      request,
    };
    await assertRefused(bob.call('share', terms), ['no-access', 'not-permitted'], 'Bob sharing with himself');
    await assertRefused(
      alice.call('share', { ...terms, threshold: GRANT_THRESHOLD - 1 }),
      ['threshold-wrong'],
      'a share with fewer proxies than the quorum',
    );
    const { grant, height } = await alice.call('share', terms);
    demo.results.grant = grant;
    const pid = alice.process.pid ?? 0;
    const { vaultBytes } = await alice.leave();
    assertThat(!pidExists(pid), `Alice's process (pid ${pid}) to have exited`, 'running');

    await waitForAgreement(demo);
    const { patientName, treatment } = await bob.call('readShare', grant);
    assertThat(
      patientName.toLowerCase().includes(OVE.family.toLowerCase()),
      "Ove's name in the letter to Bob",
      patientName,
    );
    assertSameItems(treatment?.categories ?? [], SHARED_CATEGORIES, 'categories in which Bob may write');
    assertSameItems(treatment?.withheld ?? [], [], 'lists that Bob cannot see in full');
    return {
      evidence: [
        `Bob asked for access. In block ${height}, Alice shared the vital signs, allergies and medicines for ${DAYS} days.`,
        `Opening a record takes ${GRANT_THRESHOLD} of the ${demo.plan.nodes.length} nodes. A share that needed fewer was refused.`,
        `Alice's process (pid ${pid}) has ended, leaving an encrypted vault of ${vaultBytes} bytes.`,
      ],
    };
  },
};
