import { describe, expect, it } from 'vitest';
import { readGenerations } from '#consensus/ledger';
import { CATEGORIES, monthsBetween } from '#client/clinical';
import { deviceAnswer } from '#client/sdk';
import { everyNth } from '../../../tier.ts';
import { NOVEMBER, openClinic, registerAndApprove, wearableReadings } from '../support/clinic.ts';
import { DAY_MS, wait } from '../support/region.ts';

const LONG_AGO = '2024-03';

async function setUp(rules = 4) {
  const clinic = await openClinic(rules);
  const { network, maria } = clinic;
  const patient = maria.keys.id;
  const watch = network.client(network.person('watch'));
  const answer = deviceAnswer(network.backend, { chainId: network.chainId, patient }, watch.keys);
  await maria.care.enrolDevice({ ...answer, categories: ['vital-signs'], months: [LONG_AGO, NOVEMBER] });
  const send = (device = watch, month = NOVEMBER) =>
    device.records.upload({
      patient,
      records: wearableReadings(1, Date.parse(`${month}-22`) + network.height * 1000),
    });
  /** The generation of each reading that Maria finds, newest reading first. */
  const generations = async (query = {}) => {
    const { records } = network.client(maria.keys);
    const found = await records.search({ patient, categories: ['vital-signs'], keywords: '*', ...query });
    expect(found.complete).toBe(true);
    return found.hits.map(({ compartment }) => compartment.generation);
  };
  return { ...clinic, patient, watch, send, generations };
}

const doctor = async ({ alice }) => alice;

async function cover({ network, patient, alice, bob }) {
  await alice.guardians.cover({ patient, doctors: [bob.keys.id], untilMs: network.timeMs + DAY_MS });
  return bob;
}

async function guardian({ network, patient, alice, administrators }) {
  const gwen = await registerAndApprove(network, 'gwen', 'patient');
  await administrators[0].guardians.propose({
    patient,
    guardian: gwen.keys.id,
    untilMs: network.timeMs + DAY_MS,
  });
  await administrators[1].guardians.confirm(patient, gwen.keys.id);
  await alice.guardians.vouch(patient, gwen.keys.id);
  return gwen;
}

const dismissAlice = ({ administrators, patient, alice }) =>
  administrators[0].care.endAssignment(patient, alice.keys.id);
const expire = ({ network }) => wait(network, 2 * DAY_MS);

/**
 * Simulates a device of release 0.3.0 after the last doctor who sealed keys to it has left. It writes with
 * the patient's older kits, but reports the newest serial.
 */
async function earlierGateway({ network, patient, watch }) {
  const gateway = network.client(watch.keys);
  await gateway.care.fetchKeys(patient);
  const [keyring] = gateway.vault.keyrings;
  const { kits } = keyring;
  Object.defineProperty(keyring, 'kits', { get: () => kits, set: () => {} });
  return gateway;
}

describe.each([3, 4])('under rules %i', (rules) => {
  it.each(
    everyNth(2, [
      ['assignment is ended', doctor, dismissAlice],
      ['cover expires', cover, expire],
      [
        'cover is ended by the covering doctor',
        cover,
        ({ patient, bob }) => bob.guardians.endCover(patient, bob.keys.id),
      ],
      ['cover ends because the doctor who arranged it is dismissed', cover, dismissAlice],
      ['guardianship expires', guardian, expire],
      [
        'guardianship is ended by the guardian',
        guardian,
        ({ patient }, gwen) => gwen.guardians.end(patient, gwen.keys.id),
      ],
      [
        'account is suspended',
        doctor,
        ({ administrators }, { keys }) => administrators[0].people.suspend(keys.id),
      ],
    ]),
  )('a device keeps the newest keys when their sealer’s %s', async (_, begin, end) => {
    const world = await setUp(rules);
    const { network, patient, watch, send, generations } = world;
    const sealer = await begin(world);
    await sealer.care.startGeneration(patient);
    await send();
    await end(world, sealer);
    await send();
    await send(network.client(watch.keys));
    expect(await generations()).toEqual([1, 1, 1]);
  });

  it('a reader finds readings that a device sealed under an older key generation than their anchors state', async () => {
    const world = await setUp(rules);
    const { patient, alice, send, generations } = world;
    const gateway = await earlierGateway(world);
    await alice.care.startGeneration(patient);
    await send();
    await send(gateway);
    await send(gateway, LONG_AGO);
    for (const query of [{}, { sinceMs: 1 }]) expect(await generations(query)).toEqual([0, 0, 1]);
  });
});

it.each([
  [
    'finds a misfiled reading',
    { categories: CATEGORIES, months: monthsBetween('2026-01', NOVEMBER), includeNew: true },
    { complete: true, hits: { length: 1 } },
  ],
  [
    'reports a possible gap if it had no room for older keys',
    { categories: ['vital-signs'], months: monthsBetween('2021-08', NOVEMBER) },
    { complete: false, gap: 'share-outdated' },
  ],
  [
    'of other categories stays complete',
    { categories: ['allergy'], months: monthsBetween('2021-08', NOVEMBER) },
    { complete: true, hits: [] },
  ],
])('a wide share %s', async (_, terms, expected) => {
  const world = await setUp();
  const { network, patient, alice, bob, send } = world;
  const gateway = await earlierGateway(world);
  await alice.care.startGeneration(patient);
  const expiresAtMs = Math.max(network.timeMs, Date.now()) + DAY_MS;
  const { grant } = await alice.sharing.grant({
    patient,
    delegate: bob.keys.id,
    expiresAtMs,
    includeNew: false,
    ...terms,
  });
  expect(await bob.sharing.search({ grant, keywords: '*' })).toMatchObject({ complete: true });
  await dismissAlice(world);
  await send(gateway);
  expect(await bob.sharing.search({ grant, keywords: '*' })).toMatchObject(expected);
});

it('a device keeps its keys for the months that a doctor added before she left', async () => {
  const world = await setUp();
  const { patient, alice, watch, send, generations } = world;
  await alice.care.giveKits(patient, {
    device: watch.keys.id,
    categories: ['vital-signs'],
    months: ['2026-10'],
  });
  await dismissAlice(world);
  await send(watch, '2026-10');
  expect(await generations()).toEqual([0]);
});

it('a device gets the keys of a generation that began while its plan was unavailable', async () => {
  const { network, patient, alice, send, generations } = await setUp();
  const link = String(readGenerations((key) => network.state.get(key), patient).supplements[0].block);
  const block = network.blocks.get(link);
  network.blocks.delete(link);
  await alice.care.startGeneration(patient);
  network.blocks.set(link, block);
  await alice.care.renewKeys(patient);
  await send();
  expect(await generations()).toEqual([1]);
});
