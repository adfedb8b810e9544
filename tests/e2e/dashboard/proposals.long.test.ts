import { afterAll, beforeAll, expect, it } from 'vitest';
import { toHex } from '#crypto';
import { DashboardFixture, signInWithForm } from './support/dashboard-fixture.ts';
import { JOURNEY_PASSPHRASE, press } from './support/journey-steps.ts';
import { uiText } from './support/ui-text.ts';

let site: DashboardFixture;
beforeAll(async () => {
  site = await DashboardFixture.open('proposals', 26_500);
});
afterAll(() => site.close());

it('an administrator votes only with the right fingerprint, and stops a proposal about her institution', async () => {
  const [own, other, { keys }] = await Promise.all([
    site.client('north-admin-1'),
    site.client('east-admin-1'),
    site.client('successor'),
  ]);
  await own.account.addPassphrase({ name: 'ada', passphrase: JOURNEY_PASSPHRASE });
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
