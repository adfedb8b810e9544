/**
 * How long a nurse on a new device waits for names and allergies: `node tests/bench/dashboard/ward-list.ts [--rounds 3]`.
 * The time runs from opening the ward list, after sign-in, to the last of 30 rows. No patient has chosen about alerts, so the
 * worklist has unlocked none of them beforehand. Watching requests slows the browser, so an extra last round counts them.
 */
import { loadavg } from 'node:os';
import { parseArgs } from 'node:util';
import { fromHex, toHex } from '#crypto';
import { readNewestNetworkKey } from '#consensus/ledger';
import { emptyProfile, followState, mapConcurrently, type PhrClient } from '#client/sdk';
import { foundTeam } from '../../../scripts/devnet/found-team.ts';
import { DashboardFixture, navigateInApp } from '../../e2e/dashboard/support/dashboard-fixture.ts';
import { JOURNEY_PASSPHRASE, signInToHome } from '../../e2e/dashboard/support/journey-steps.ts';
import { uiText } from '../../e2e/dashboard/support/ui-text.ts';
import { pollUntilDefined } from '../../e2e/support/four-nodes.ts';

const PATIENTS = 30;
const { values } = parseArgs({ options: { rounds: { type: 'string', default: '3' } } });
const fixture = await DashboardFixture.open('ward list', 27_700);

async function hire(name: string, role: 'doctor' | 'staff'): Promise<PhrClient> {
  const client = await fixture.client(name);
  await client.people.register({
    role,
    home: fromHex(await fixture.nodeId()),
    profile: { ...emptyProfile, family: 'Lind', given: name },
  });
  await fixture.approve(toHex(client.keys.id));
  return client;
}

async function fillWard(doctor: PhrClient, nurse: PhrClient): Promise<void> {
  await pollUntilDefined(() => followState(doctor, readNewestNetworkKey, {}), 'network key');
  const team = await foundTeam(
    'Ward 4',
    [await fixture.client('north-admin-1'), await fixture.client('north-admin-2')],
    [doctor, nurse],
    {},
  );
  const profiles = Array.from({ length: PATIENTS }, (_, i) => ({
    family: 'Vogel',
    given: `Erna ${i}`,
    birthDate: '1941-03-02',
  }));
  await mapConcurrently(
    profiles,
    async (profile) => {
      const { patient } = await doctor.cards.enrol({ profile, team, emergency: false });
      await doctor.createResource(
        { resourceType: 'AllergyIntolerance', code: { text: 'Penicillin' } },
        { patient },
      );
    },
    6,
  );
}

async function measure(isCounting: boolean): Promise<void> {
  const { page, context } = await fixture.window();
  await signInToHome(page, 'nurse', 'doctor');
  await page.getByText(uiText('urgent.partly-checked')).waitFor();
  const requests: Record<string, number> = {};
  if (isCounting)
    context.on('request', (request) => {
      const route = /\/api\/v1\/([a-z-]+)/.exec(request.url())?.[1];
      if (route !== undefined) requests[route] = (requests[route] ?? 0) + 1;
    });
  const startMs = performance.now();
  await navigateInApp(page, '/doctor/ward');
  await page.waitForFunction(
    (count) =>
      [...document.querySelectorAll('tbody tr')].filter((row) => /VOGEL.*Penicillin/.test(row.textContent))
        .length === count,
    PATIENTS,
    // The default renders a frame for each look.
    { polling: 20 },
  );
  console.log(
    JSON.stringify({
      ms: Math.round(performance.now() - startMs),
      load: loadavg()[0],
      ...(isCounting && { requests }),
    }),
  );
  await context.close();
}

try {
  const [doctor, nurse] = await Promise.all([hire('doctor', 'doctor'), hire('nurse', 'staff')]);
  await nurse.account.addPassphrase({ name: 'nurse', passphrase: JOURNEY_PASSPHRASE });
  await fillWard(doctor, nurse);
  for (let round = 0; round < Number(values.rounds); round += 1) await measure(false);
  await measure(true);
} finally {
  await fixture.close();
}
