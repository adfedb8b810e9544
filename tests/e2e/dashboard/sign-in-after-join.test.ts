import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { MEMBERS_TRUST_MS } from '../../../client/sdk/network/ledger/member-history.ts';
import { addNode } from '../../../scripts/devnet/commands/add-node.ts';
import { DashboardFixture, signInWithForm } from './support/dashboard-fixture.ts';
import { applyAsPatient, JOURNEY_PASSPHRASE, press, signInToHome } from './support/journey-steps.ts';
import { uiText } from './support/ui-text.ts';

let fixture: DashboardFixture;

beforeAll(async () => {
  fixture = await DashboardFixture.open('dashboard after a join', 21_300);
});
afterAll(async () => fixture.close());

/**
 * Corrupts the membership hash that this browser has stored. Resolves to false if the browser has not stored
 * a membership change yet.
 */
const alterStoredMembers = (page: Page): Promise<boolean> =>
  page.evaluate(
    () =>
      new Promise<boolean>((resolve) => {
        const opening = indexedDB.open('phr-mesh');
        opening.addEventListener('success', () => {
          const transaction = opening.result.transaction('heights', 'readwrite');
          const heights = transaction.objectStore('heights');
          const all = heights.getAll();
          let isAltered = false;
          all.addEventListener('success', () => {
            const [kept] = all.result as { trust?: { fromHeight: number } }[];
            isAltered = (kept?.trust?.fromHeight ?? 0) > 1;
            // Store a very large height, so that the page does not overwrite the entry with the real
            // membership.
            const trust = { ...kept?.trust, hash: new Uint8Array(32) };
            if (isAltered) heights.put({ ...kept, height: 1_000_000, trust });
          });
          transaction.addEventListener('complete', () => {
            opening.result.close();
            resolve(isAltered);
          });
        });
      }),
  );

it('users can sign in, recover accounts and register after a member joins a network older than 30 days', async () => {
  const name = fixture.node().administrators[0]!;
  const { account, genesis } = await fixture.client(name);
  expect(Date.now() - genesis.timeMs).toBeGreaterThan(MEMBERS_TRUST_MS);
  await account.addPassphrase({ name, passphrase: JOURNEY_PASSPHRASE });
  const { page: returning } = await fixture.window();
  await signInToHome(returning, name, 'administrator');
  await returning.goto('about:blank');

  await addNode(fixture.dataDir, { io: { out: () => undefined, signal: new AbortController().signal } });

  await signInToHome(returning, name, 'administrator');

  const { page: fresh } = await fixture.window();
  await signInToHome(fresh, name, 'administrator');
  await fresh.context().close();

  const { page: recovering } = await fixture.window();
  await recovering.goto('/recover/code');
  await recovering.getByLabel(uiText('account.recovery.title'), { exact: true }).fill(account.recoveryCode());
  await press(recovering, uiText('public.recover.action'));
  await recovering.getByLabel(uiText('public.passphrase.again')).waitFor();
  await recovering.context().close();

  const { page: applicant } = await fixture.window();
  const { id } = await applyAsPatient(applicant, { account: 'maria', family: 'Keller', given: 'Maria' });
  expect(id).toMatch(/^[0-9a-f]{64}$/);
  await applicant.context().close();

  // A browser that has verified a different membership rejects this node's history.
  await expect.poll(() => alterStoredMembers(returning)).toBe(true);
  await signInWithForm(returning, name, JOURNEY_PASSPHRASE);
  await returning.getByText(uiText('error.proof-invalid.another-history.message')).waitFor();
  expect(fixture.complaints).toEqual([]);
});
