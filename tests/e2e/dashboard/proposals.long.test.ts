import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { toHex } from '#crypto';
import { RULES_KNOWN } from '#consensus/ledger';
import { genesisFile } from '../../../scripts/devnet/prepare.ts';
import { phr } from '../../unit/cli/run-phr.ts';
import { DashboardFixture, signInWithForm } from './support/dashboard-fixture.ts';
import { JOURNEY_PASSPHRASE, press } from './support/journey-steps.ts';
import { uiText } from './support/ui-text.ts';

let site: DashboardFixture;
beforeAll(async () => {
  site = await DashboardFixture.open('proposals', 26_500, 3);
  await (
    await site.client('north-admin-1')
  ).account.addPassphrase({ name: 'ada', passphrase: JOURNEY_PASSPHRASE });
});
afterAll(() => site.close());

it('the command line proposes new rules, the dashboard shows that, and a vote adopts them', async () => {
  const proposer = await site.client('east-admin-1');
  const genesis = genesisFile(site.dataDir);
  const code = join(site.dataDir, 'code');
  writeFileSync(code, proposer.account.recoveryCode());
  const signIn = ['--node', site.node().apiUrl, '--genesis', genesis, '--recovery-code-file', code];
  const soon = String((await proposer.status()).height + 5);
  expect(await phr(['member', 'adopt', '--from-height', soon, ...signIn])).toMatchObject({ code: 0 });

  const { page, context } = await site.window();
  await signInWithForm(page, 'ada', JOURNEY_PASSPHRASE);
  await page.getByRole('link', { name: uiText('proposals.waiting') }).click();
  await page.getByRole('button', { name: uiText('proposals.vote') }).waitFor();
  await context.close();

  const [proposal] = await proposer.consortium.openProposals();
  for (const name of ['east-admin-2', 'north-admin-1', 'north-admin-2', 'west-admin-1', 'west-admin-2'])
    await (await site.client(name)).consortium.vote(proposal!.id);
  await expect.poll(async () => (await proposer.status()).rules?.inForce).toBe(RULES_KNOWN);
});

it('an administrator can vote only with the right fingerprint, and can stop a proposal about her own institution', async () => {
  const [own, other, { keys }] = await Promise.all([
    site.client('north-admin-1'),
    site.client('east-admin-1'),
    site.client('successor'),
  ]);
  await other.consortium.update({
    institution: own.nodeId,
    change: { kind: 'administrators', appoint: [keys.publicKeys], suspend: [own.keys.id] },
  });
  const missing = async () => (await own.consortium.openProposals()).map((proposal) => proposal.missing);

  const { page } = await site.window();
  await signInWithForm(page, 'ada', JOURNEY_PASSPHRASE);
  await page.getByRole('link', { name: uiText('proposals.waiting') }).click();
  await page.getByText(uiText('proposals.ours')).waitFor();
  await press(page, uiText('proposals.vote'));
  const dialog = page.getByRole('dialog');
  const submit = async (fingerprint: string): Promise<void> => {
    await dialog.getByLabel(uiText('proposals.fingerprint')).fill(fingerprint);
    await dialog.getByRole('button', { name: uiText('proposals.vote') }).click();
  };
  await submit('0123456789abcdef');
  await dialog.getByText(uiText('proposals.fingerprint.wrong')).waitFor();
  expect(await missing()).toEqual([4]);
  await submit(toHex(keys.id).slice(0, 16).toUpperCase());
  await page.getByText(uiText('proposals.voted')).waitFor();
  expect(await missing()).toEqual([3]);

  await press(page, uiText('proposals.object'));
  await dialog.getByRole('button', { name: uiText('proposals.object') }).click();
  await page.getByText(uiText('proposals.none')).waitFor();
  expect(await missing()).toEqual([]);
  expect(site.complaints).toEqual([]);
});
