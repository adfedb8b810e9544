import { DAY_MS } from '#base';
import { monthsUntil } from '#client/sdk';
import { identifyProcess, processState } from '../processes/process-table.ts';
import { assertEqual, assertSameItems, assertThat, type DemoStep } from './step.ts';
import { assertRefused } from './context.ts';

/** Long enough to reach the next month from any date. */
const DAYS = 45;
export const GRANTED_CATEGORY = 'vital-signs';
export const GRANTED_MONTH = '2026-11';
export const GRANT_THRESHOLD = 3;

/**
 * Alice shares one category of one month and its new records through three of four proxies, and then goes
 * offline.
 */
export const grantStep: DemoStep = {
  number: 5,
  title: "Alice shares Maria's vital signs with Bob, and goes offline.",
  needs: [3, 4],
  async run(demo) {
    const [alice, bob] = [demo.actor('alice'), demo.actor('bob')];
    const patient = demo.actor('maria').person;
    const request = await bob.call('requestAccess', {
      patient,
      to: alice.person,
      message: 'second opinion on the heart rate',
    });
    const nowMs = Date.now();
    const terms = {
      patient,
      delegate: bob.person,
      categories: [GRANTED_CATEGORY],
      months: [GRANTED_MONTH],
      purpose: 'TREAT',
      expiresAtMs: nowMs + DAYS * DAY_MS,
      includeNew: true,
    };
    await assertRefused(
      bob.call('grant', { ...terms, threshold: GRANT_THRESHOLD }),
      ['no-access', 'not-permitted'],
      'Bob granting to himself',
    );
    await assertRefused(
      alice.call('grant', { ...terms, threshold: GRANT_THRESHOLD - 1, request }),
      ['threshold-wrong'],
      'a grant with fewer proxies than the quorum',
    );
    const { grant, height } = await alice.call('grant', { ...terms, threshold: GRANT_THRESHOLD, request });
    demo.results.grant = grant;
    const pid = alice.pid ?? 0;
    const id = identifyProcess(pid);
    const { vaultBytes } = await alice.leave();
    assertThat(processState(id) === 'gone', `Alice's process (pid ${pid}) to have exited`, processState(id));

    const opened = await bob.call('readGrant', grant);
    assertSameItems(opened.categories, [GRANTED_CATEGORY], 'categories that Bob was given');
    const months = [...new Set([GRANTED_MONTH, ...monthsUntil(nowMs, terms.expiresAtMs)])];
    assertSameItems(opened.months, months, 'months that Bob was given');
    demo.results.granted = demo.results.marias.filter(
      ({ category, month }) => category === GRANTED_CATEGORY && months.includes(month),
    );
    assertEqual(opened.purpose, 'TREAT', 'purpose');
    return {
      evidence: [
        `Bob asked for access, and Alice granted it in block ${height}.`,
        `The share covers ${GRANTED_MONTH} and every month from now until it ends in ${DAYS} days.`,
        `Opening a record takes ${GRANT_THRESHOLD} of the ${demo.plan.nodes.length} nodes.`,
        `Alice's process (pid ${pid}) has ended, leaving an encrypted vault of ${vaultBytes} bytes.`,
      ],
    };
  },
};
