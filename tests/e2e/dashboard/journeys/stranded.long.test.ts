/** An institution leaves the network while one of its patients is suspended. She finds another one in the pages. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { DAY_MS } from '#base';
import { toHex } from '#crypto';
import { voteUntilDecided } from '../../../../scripts/devnet/commands/add-node.ts';
import { pollUntilDefined } from '../../support/four-nodes.ts';
import { ClockFixture } from '../support/clock-fixture.ts';
import { fillIdentity, inspect, see } from '../support/desk-steps.ts';
import { navigateAndWait, press, signInToHome } from '../support/journey-steps.ts';
import { uiText } from '../support/ui-text.ts';

let time: ClockFixture;
beforeAll(async () => {
  time = await ClockFixture.open('journey stranded', 24_800, undefined, { size: 5 });
});
afterAll(() => time?.close());

async function removeNorth(): Promise<void> {
  const { nodes } = time;
  const voters = ['east', 'south', 'west', 'n5']
    .flatMap((name) => nodes.administrators(name))
    .map(({ keys }) => nodes.client(keys, 'east'));
  const removal = { institution: nodes.keysOf('north').id, fromHeight: nodes.status('east')!.height + 12 };
  const { hash } = await voters[0].consortium.remove(removal);
  await voteUntilDecided(voters, hash, new AbortController().signal);
  await pollUntilDefined(() => nodes.status('east')?.validators.length === 4 || undefined, 'four members');
  await nodes.stop('north');
}

it('lets a suspended patient of a former member move, and be reinstated there', async () => {
  const { nodes } = time;
  for (const { name } of nodes.plan.nodes) await nodes.administrators(name)[0].identities.ensureKey();
  const pia = await time.admit('pia', { role: 'patient', family: 'Keller', given: 'Pia', at: 'north' });
  await pia.chart().create({ resourceType: 'AllergyIntolerance', code: { text: 'Penicillin' } });
  await pia.account.addRecoveryCode();
  await nodes.administrators('north')[0].people.suspend(pia.keys.id);
  const official = await time.administrator('east', 0);
  await removeNorth();

  const hers = await time.window('east');
  await hers.goto('/recover/code');
  await hers.locator('#recovery-code').fill(pia.account.recoveryCode());
  await hers.keyboard.press('Enter');
  await see(hers, uiText('ties.moving.suspended'));
  await hers.getByRole('radio', { name: 'east' }).check();
  await press(hers, uiText('ties.moving.submit'));
  await see(hers, uiText('ties.moving.suspended.number'));
  await inspect(hers, 'stranded-asked');
  await hers.context().close();

  nodes.pass(3 * DAY_MS + 60_000);
  const office = await time.window('east');
  await signInToHome(office, official, 'administrator');
  await navigateAndWait(office, `/administrator/moves/${toHex(pia.keys.id)}`);
  await see(office, uiText('administrator.move.doubt'));
  await inspect(office, 'stranded-request');
  await fillIdentity(office, 'Keller');
  await press(office, uiText('administrator.move.look'));
  await see(office, uiText('administrator.move.clear'));
  await press(office, uiText('administrator.move.submit'));
  await see(office, uiText('administrator.move.done'));

  const atEast = ({ keys }: typeof pia) => nodes.client(keys, 'east', { members: 'trust-node' });
  const administrator = atEast(nodes.administrators('east')[0]);
  const home = nodes.keysOf('east').id;
  expect(await administrator.people.find(pia.keys.id)).toMatchObject({ status: 'suspended', home });
  await administrator.people.reinstate(pia.keys.id);
  const { entries } = await atEast(pia).chart().search({ type: 'AllergyIntolerance' });
  expect([entries.length, time.complaints]).toEqual([1, []]);
});
