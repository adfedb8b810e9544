/** Giving and opening a share take few round trips, and ended shares cost nothing. Every client is started, as in a browser. */
import { describe, expect, test } from 'vitest';
import { toHex } from '#crypto';
import { byTier } from '../../../tier.ts';
import { DAY_MS, wait } from '../support/region.ts';
import { MeteredBrowser, type WorkerCall } from './metered-browser.ts';
import { useNetworkDate } from './network-date.ts';
import { giveShare, showChart, showHome, showPatients, showShare, showShareForm } from './page-calls.ts';
import { clientOf, type Clinician, type RealisticWorld } from './realistic-world.ts';
import { openOrdinaryChart, openReadWard } from './saved-worlds.ts';
import { surround } from './surroundings.ts';

const FORM_ROUND_TRIPS_MAX = 11;
const FIRST_SCREEN_ROUND_TRIPS_MAX = 10;
const ENDED_SHARE_BYTES_MAX = 5_000;
const ENDED_SHARES = 10;

const ORDINARY = { '150 records': openOrdinaryChart };
const CHARTS = byTier(ORDINARY, { ...ORDINARY, 'ten years': () => openReadWard({ patients: 1, years: 10 }) });

const browserOf = ({ network }: RealisticWorld, user: Clinician) =>
  new MeteredBrowser(network, user, { isWatching: true });

describe('with a started watcher', { timeout: 3_600_000 }, () => {
  test.each(Object.keys(CHARTS))('a share of %s is given and opened in few round trips', async (size) => {
    const world = await surround(await CHARTS[size]());
    using _ = useNetworkDate(world.network);
    const [patient, delegate] = [world.patients[0], world.network.person('colleague').id].map(toHex);
    const choice = { patient, delegate, preset: 'opinion' } as const;
    const onScreen = async (browser: MeteredBrowser, show: (call: WorkerCall) => Promise<void>) =>
      await browser.measure((call, client) => {
        client.watch(world.patients[0]);
        return show(call);
      });

    const gp = browserOf(world, 'gp');
    const form = await onScreen(gp, (call) => showShareForm(call, choice));
    expect.soft(form.roundTrips, 'form').toBeLessThanOrEqual(FORM_ROUND_TRIPS_MAX);
    let grant = '';
    await gp.measure(async (call) => (grant = await giveShare(call, choice)));
    for (const when of ['before Home', 'after Home']) {
      const colleague = browserOf(world, 'colleague');
      if (when === 'after Home') await colleague.measure(showHome);
      const screen = await onScreen(colleague, (call) => showShare(call, { patient, grant }));
      expect.soft(screen.roundTrips, when).toBeLessThanOrEqual(FIRST_SCREEN_ROUND_TRIPS_MAX);
    }
  });

  test('ended shares add almost nothing to daily pages, even on a new device', async () => {
    const [few, many] = [await dailyBytes(1), await dailyBytes(1 + ENDED_SHARES)];
    for (const [page, bytes] of many)
      expect.soft((bytes - few.get(page)!) / ENDED_SHARES, page).toBeLessThanOrEqual(ENDED_SHARE_BYTES_MAX);
  });
});

/** The bytes of each page beside one running share, after both doctors have met the ended ones on another device. */
async function dailyBytes(ended: number): Promise<Map<string, number>> {
  const world = await openOrdinaryChart();
  const { network, patients } = world;
  using _ = useNetworkDate(network);
  const issuer = clientOf(network, 'gp');
  const scope = { delegate: network.person('colleague').id, categories: ['allergy', 'vital-signs'] };
  const inDays = (days: number): number => Date.now() + days * DAY_MS;
  // All end together, so that the chart's keys change once however many there are. Half of them are revoked.
  const grants: Uint8Array[] = [];
  for (let i = 0; i < ended; i += 1) {
    const init = { ...scope, patient: patients[0], months: ['all'], expiresAtMs: inDays(i % 2 ? 300 : 1) };
    grants.push((await issuer.sharing.grant(init)).grant);
  }
  for (const [i, grant] of grants.entries()) if (i % 2) await issuer.submit('grant.revoke', { grant });
  wait(network, 2 * DAY_MS);
  const { grant } = await issuer.chart({ patient: patients[0] }).share({ ...scope, expiresAtMs: inDays(30) });
  const chart = { patient: toHex(patients[0]), grant: toHex(grant) };
  const pages: [string, Clinician, (call: WorkerCall) => Promise<unknown>][] = [
    ['Home', 'colleague', showHome],
    ['Patients', 'colleague', showPatients],
    ['shared chart', 'colleague', (call) => showShare(call, chart)],
    ['own chart', 'gp', (call) => showChart(call, chart.patient)],
    ['dialog to stop a share', 'gp', (call) => call('share.listOtherShares', chart)],
  ];
  await browserOf(world, 'colleague').measure(showHome);
  await browserOf(world, 'gp').measure((call) => showChart(call, chart.patient));
  const bytes = new Map<string, number>();
  for (const [page, user, show] of pages) bytes.set(page, (await browserOf(world, user).measure(show)).bytes);
  return bytes;
}
