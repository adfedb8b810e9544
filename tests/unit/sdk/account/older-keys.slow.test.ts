import { expect, it } from 'vitest';
import { readKeyring, readRecoverySharing, readRestartHeight } from '#consensus/ledger';
import { openClinic, registerAndApprove } from '../support/clinic.ts';
import { fetchUrl, refusalResponse } from '../support/fake-responses.ts';
import { recover } from '../support/region.ts';

const OUTDATED = { code: 'record-invalid', facts: { what: 'keys-outdated' } };

const write = (client, text) => client.createResource({ resourceType: 'Procedure', code: { text } });

/** Tom has one record and no doctor. */
async function setUp(rules = 4) {
  const clinic = await openClinic(rules);
  const { network } = clinic;
  const tom = await registerAndApprove(network, 'tom', 'patient');
  const patient = tom.keys.id;
  await write(tom, 'first');
  const read = async ({ keys }) => {
    const { resources, complete } = await network.client(keys).searchResources({ patient });
    return [...resources.map(({ code }) => code.text).toSorted(), ...(complete ? [] : ['…'])];
  };
  const loseKeys = () => recover(network, patient, `tom ${network.height}`);
  return { ...clinic, tom, patient, read, loseKeys, get: (key) => network.state.get(key) };
}

/** Tom writes a second record under new keys, and then loses those keys too. */
async function loseTwice({ tom, loseKeys }) {
  const second = await loseKeys();
  await second.recoveries.regainWith(tom.keys.root);
  await write(second, 'second');
  return { older: tom.keys.root, latest: second.keys.root, third: await loseKeys() };
}

it.each([3, 4])(
  'refuses an outdated recovery code, and then accepts the latest one, under rules %i',
  async (rules) => {
    const world = await setUp(rules);
    const { tom, alice, administrators, patient } = world;
    // A former doctor's box stays on the ledger, and the older code opens it.
    await administrators[0].care.assign(patient, alice.keys.id);
    await tom.care.acceptAssignment(alice.keys.id);
    await alice.care.startGeneration(patient);
    await tom.care.endAssignment(patient, alice.keys.id);
    const { older, latest, third } = await loseTwice(world);
    await expect(third.recoveries.regainWith(older)).rejects.toMatchObject(OUTDATED);
    await third.recoveries.regainWith(latest);
    await world.network.client(third.keys).recoveries.regainWith(older);
    expect(await world.read(third)).toEqual(['first', 'second']);
  },
);

it('starts a new record on request from the data that an outdated recovery code decrypts', async () => {
  const world = await setUp();
  const { older, latest, third } = await loseTwice(world);
  await third.recoveries.regainWith(older, { startAnew: true });
  await write(third, 'third');
  expect(await world.read(third)).toEqual(['first', 'third', '…']);
  await expect(third.recoveries.regainWith(latest)).rejects.toMatchObject({ code: 'record-invalid' });
});

it('does not start a new record from a device that still holds the former keys', async () => {
  const { network, tom, patient, loseKeys, get } = await setUp();
  const { keys } = await loseKeys();
  const device = network.client({ ...keys, seal: { ...keys.seal, former: [tom.keys.seal] } });
  await expect(write(device, 'second')).rejects.toMatchObject({ facts: { what: 'keyring-shut' } });
  expect(readRestartHeight(get, patient)).toBe(0);
});

it('lets a recovered patient who never had a record write her first entry', async () => {
  const { network } = await setUp();
  const { keys } = await registerAndApprove(network, 'ute', 'patient');
  const ute = await recover(network, keys.id, 'ute 2');
  await write(ute, 'first');
  expect((await ute.searchResources({ patient: keys.id })).resources).toHaveLength(1);
});

it('waits for an unavailable key box instead of restoring only part of the record', async () => {
  const { network, tom, patient, loseKeys, read, get } = await setUp();
  await tom.care.startGeneration(patient);
  await write(tom, 'second');
  const again = await loseKeys();
  const link = String(readKeyring(get, patient, patient, 'own').box);
  const box = network.blocks.get(link);
  network.blocks.delete(link);
  await expect(again.recoveries.regainWith(tom.keys.root)).rejects.toMatchObject({
    api: { code: 'block-unavailable' },
  });
  network.blocks.set(link, box);
  await again.recoveries.regainWith(tom.keys.root);
  expect(await read(again)).toEqual(['first', 'second']);
});

it('renews a used deposit, so that a second recovery is possible', async () => {
  const { tom, patient, loseKeys, read, get } = await setUp();
  await tom.recoveries.deposit({ passphrase: null, threshold: 4 });
  const second = await loseKeys();
  expect(await second.recoveries.isDeposited(patient)).toBe(true);
  await expect(second.recoveries.deposit({ passphrase: null })).rejects.toMatchObject({
    reason: 'record-sealed',
  });
  await second.recoveries.regain(null);
  await write(second, 'second');
  const third = await loseKeys();
  await third.recoveries.regain(null);
  expect(await read(third)).toEqual(['first', 'second']);
  expect(readRecoverySharing(get, patient).threshold).toBe(4);
});

it('reports that the deposit was not renewed, and keeps its threshold at the next attempt', async () => {
  const { network, tom, patient, loseKeys, get } = await setUp();
  await tom.recoveries.deposit({ passphrase: null, threshold: 4 });
  let failures = 1;
  const second = network.clientOver((await loseKeys()).keys, async (url, init) => {
    const { transaction = '' } = fetchUrl(url).endsWith('/transactions') ? JSON.parse(init.body) : {};
    const fails = Buffer.from(transaction, 'base64url').includes('recovery.share') && failures-- > 0;
    return fails ? refusalResponse(507, 'storage-full') : await network.fetchOf(0)(url, init);
  });
  await expect(second.recoveries.regain(null)).rejects.toMatchObject({ api: { code: 'storage-full' } });
  await second.recoveries.regain(null);
  expect(readRecoverySharing(get, patient)).toMatchObject({ threshold: 4, endedHeight: null });
});

it('withdraws a deposit of the former keys when a recovery code restores the record', async () => {
  const { tom, patient, loseKeys, get } = await setUp();
  await tom.recoveries.deposit({ passphrase: null });
  await (await loseKeys()).recoveries.regainWith(tom.keys.root);
  expect(readRecoverySharing(get, patient).endedHeight).not.toBeNull();
});

it('ignores a recovery deposit that was made before a doctor restored access to the record', async () => {
  const { network, maria, alice } = await setUp();
  const patient = maria.keys.id;
  await maria.recoveries.deposit({ passphrase: null });
  await recover(network, patient, 'maria 2');
  await alice.care.giveKeys(patient, patient);
  expect(await alice.recoveries.isDeposited(patient)).toBe(false);
  const third = await recover(network, patient, 'maria 3');
  await expect(third.recoveries.regain(null)).rejects.toMatchObject(OUTDATED);
});
