import { afterEach, expect, it, vi } from 'vitest';
import { DAY_MS, HOUR_MS } from '#base';
import { everyNth } from '../../../tier.ts';
import { failureCode, openClinic } from '../support/clinic.ts';
import { wait } from '../support/region.ts';

const ZONES = ['America/Los_Angeles', 'Pacific/Auckland', 'Pacific/Kiritimati', 'UTC'];

afterEach(() => {
  vi.unstubAllEnvs();
  vi.useRealTimers();
});

/** A clinic at 03:00 UTC, when it is still `day` only in Los Angeles. The pneumonia ends on that day. */
async function openAtNight(zone: string) {
  vi.stubEnv('TZ', zone);
  const clinic = await openClinic();
  const { network, maria, alice } = clinic;
  wait(network, 2 * DAY_MS - (network.timeMs % DAY_MS) + 3 * HOUR_MS);
  vi.setSystemTime(network.timeMs);
  const day = new Date(network.timeMs - DAY_MS).toISOString().slice(0, 10);
  const chart = alice.chart({ patient: maria.keys.id });
  const condition = (text: string, abatementDateTime: string) =>
    chart.create({
      resourceType: 'Condition',
      code: { text },
      onsetDateTime: '2019-01-05',
      abatementDateTime,
    });
  await condition('Gout', '2019-03-01');
  return { ...clinic, chart, pneumonia: await condition('Pneumonia', day) };
}

it.each(everyNth(2, ZONES))(
  'a share given in %s opens the same entries, and ends at the same time, in every zone',
  async (given) => {
    const { network, chart, bob } = await openAtNight(given);
    const expiresAtMs = network.timeMs + HOUR_MS;
    const months = [new Date(network.timeMs).toISOString().slice(0, 7)];
    const terms = { categories: ['condition'], months, includeCurrent: true, expiresAtMs };
    const { grant } = await chart.share({ ...terms, delegate: bob.keys.id });
    const shared = () => network.client(bob.keys, { node: 1 }).chart({ grant });
    for (const zone of ZONES) {
      vi.stubEnv('TZ', zone);
      const exported = JSON.stringify(await (await shared().export()).bundle());
      expect(exported.match(/Pneumonia|Gout/g)).toEqual(['Pneumonia']);
      const { sections } = await shared().keyInformation();
      const current = sections.find(({ id }) => id === 'conditions')?.entries;
      expect(current).toHaveLength(zone === 'America/Los_Angeles' ? 1 : 0);
    }
    wait(network, HOUR_MS);
    vi.setSystemTime(network.timeMs);
    for (const zone of ZONES) {
      vi.stubEnv('TZ', zone);
      expect(await failureCode(shared().search({}))).toBe('no-access');
    }
  },
);

it('lets a doctor resolve a condition for as long as her chart shows it', async () => {
  const { chart, pneumonia } = await openAtNight('Pacific/Auckland');
  expect(await failureCode(chart.resolve(pneumonia))).toBe('input-invalid');
  vi.stubEnv('TZ', 'America/Los_Angeles');
  expect(await chart.resolve(pneumonia)).toHaveLength(1);
});
