/**
 * A large share omits the empty compartments of earlier key generations, and must not omit any other
 * compartment.
 */
import { describe, expect, it } from 'vitest';
import { utf8 } from '#crypto';
import { monthsBetween } from '#client/clinical';
import { deviceAnswer, type PhrClient } from '#client/sdk';
import { DEVICE_RECORDS_MAX } from '../../../../client/sdk/network/ledger/long-lane.ts';
import { compartmentText } from '../../../../client/sdk/records/search/search-compartments.ts';
import { NOVEMBER, openClinic } from '../support/clinic.ts';
import { DAY_MS } from '../support/region.ts';
import { withoutExtensions } from '../support/without-extensions.ts';

const MONTHS = monthsBetween('2023-12', NOVEMBER);

const entry = (category: string, month: string, more = {}) => ({
  resource: utf8(`${category} in ${month}`),
  category,
  month,
  keywords: ['entry'],
  ...more,
});

async function setUp(rules?: number) {
  const clinic = await openClinic(rules);
  const { network, maria, bob } = clinic;
  const patient = maria.keys.id;
  const share = async (issuer: PhrClient, categories: string[]) => {
    const terms = { patient, delegate: bob.keys.id, categories, months: MONTHS };
    return (await issuer.sharing.grant({ ...terms, expiresAtMs: network.timeMs + DAY_MS })).grant;
  };
  /** The compartments of a grant that are older than the generation `newest`. */
  const formerIn = async (grant: Uint8Array, newest: number) =>
    (await bob.sharing.open(grant)).terms.compartments
      .map(({ compartment }) => compartment.name)
      .filter(({ generation }) => generation < newest)
      .map(compartmentText)
      .toSorted();
  const enrolWatch = async () => {
    const watch = network.client(network.person('watch'));
    const answer = deviceAnswer(network.backend, { chainId: network.chainId, patient }, watch.keys);
    await maria.care.enrolDevice({ ...answer, categories: ['vital-signs'], months: [NOVEMBER] });
    return watch;
  };
  const write = (writer: PhrClient, ...records: ReturnType<typeof entry>[]) =>
    writer.records.upload({ patient, records });
  const renew = () => maria.care.startGeneration(patient);
  return { ...clinic, patient, share, formerIn, enrolWatch, write, renew };
}

describe('a share with more compartments than one grant holds', () => {
  it('covers every compartment that holds a record, whether they are listed from the log or from the index', async () => {
    const { network, maria, alice, patient, share, formerIn, write, renew } = await setUp();
    const [erased] = await write(maria, entry('laboratory', '2024-02'));
    await write(maria, entry('laboratory', '2025-01', { labels: ['study-heart'] }));
    await renew();
    const alsoIn = { categories: ['condition'], months: ['2024-06'] };
    await write(alice, entry('laboratory', NOVEMBER, { alsoIn }));
    await maria.erasure.erase(patient, [erased.recordId]);
    await renew();
    const expected = [
      'condition/1/2024-06',
      'condition/1/2026-11',
      'laboratory/0/2024-02',
      'laboratory/0/2025-01',
      'laboratory/1/2024-06',
      'laboratory/1/2026-11',
    ];
    const listWith = async (options = {}) => {
      network.requests.length = 0;
      const grant = await share(network.client(alice.keys, options), ['laboratory', 'condition']);
      const keysMax = Math.max(...network.requests.map(({ keys }) => keys));
      return { former: await formerIn(grant, 2), provesEach: keysMax > 2 * MONTHS.length };
    };
    expect(await listWith()).toEqual({ former: expected, provesEach: false });
    expect(await listWith({ matching: 'questions' })).toEqual({ former: expected, provesEach: true });
    network.tampering = { isWithoutLog: true };
    expect(await listWith()).toEqual({ former: expected, provesEach: true });
    network.tampering = {};
    const study = await share(maria, ['study-heart', 'laboratory']);
    expect(await formerIn(study, 2)).toContain('study-heart/0/2025-01');
  });

  it('covers the compartments of a device whose lane is too long for the log', async () => {
    const { network, alice, share, formerIn, enrolWatch, write, renew } = await setUp();
    const readings = Array.from({ length: DEVICE_RECORDS_MAX + 1 }, () => entry('vital-signs', NOVEMBER));
    await write(await enrolWatch(), ...readings);
    await renew();
    const grant = await share(network.client(alice.keys), ['vital-signs']);
    expect(await formerIn(grant, 1)).toEqual(['vital-signs/0/2026-11']);
  });

  it('stays complete if a record is erased between the creation of two of its parts', async () => {
    const { network, maria, alice, bob, patient, share, write, renew } = await setUp();
    const records = await write(maria, ...MONTHS.map((month) => entry('laboratory', month)));
    await renew();
    const grant = await share(withoutExtensions(network, alice.keys), ['laboratory']);
    const search = () => bob.sharing.search({ grant, keywords: '*' });
    expect(await search()).toMatchObject({ complete: false });
    await maria.erasure.erase(patient, [records[0].recordId]);
    await write(network.client(maria.keys), entry('condition', NOVEMBER));
    expect(await search()).toMatchObject({ complete: true, hits: { length: MONTHS.length - 1 } });
  });

  it('is reported as incomplete if a compartment becomes empty between the creation of two of its parts', async () => {
    const { network, maria, alice, bob, patient, share, enrolWatch, write, renew } = await setUp();
    const watch = await enrolWatch();
    const reading = { patient, records: [entry('vital-signs', NOVEMBER)] };
    await watch.records.upload({ ...reading, isProvisional: true });
    await write(maria, ...MONTHS.map((month) => entry('laboratory', month)));
    await renew();
    const grant = await share(withoutExtensions(network, alice.keys), ['vital-signs', 'laboratory']);
    await watch.care.fetchKeys(patient);
    await watch.records.upload({ ...reading, isReplacing: true });
    await write(network.client(maria.keys), entry('condition', NOVEMBER));
    // The second part was taken from a shorter list, so one compartment is missing from both parts.
    const { terms, parts } = await bob.sharing.open(grant);
    expect([parts.length, terms.compartments.length]).toEqual([2, 3 * MONTHS.length]);
    expect(await bob.sharing.search({ grant, keywords: '*' })).toMatchObject({ gap: 'share-outdated' });
  });
});
