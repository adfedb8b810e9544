/**
 * Seeds a hospital on the in-memory network with fully enrolled patients. Progress is saved, so a later run
 * reuses it.
 */
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { deserialize, serialize } from 'node:v8';
import { cardIdOf, deriveCardKeys, toHex } from '#crypto';
import { createNativeBackend } from '#crypto/native';
import { readCount } from '#consensus/ledger';
import { emptyProfile, ownerResource, resourceRecord } from '#client/sdk';
import { Connection } from '../../../client/sdk/network/connection.ts';
import { Keyrings } from '../../../client/sdk/keys/keyring/keyring.ts';
import { Uploader } from '../../../client/sdk/records/store/seal-and-upload.ts';
import { registerAndApprove } from '../../unit/sdk/support/clinic.ts';
import { FakeNetwork } from '../../unit/sdk/support/fake-network.ts';
import { createNetworkKey } from '../../unit/sdk/support/network-key.ts';
import { createTeam } from '../../unit/sdk/support/region.ts';

const SAVE_EVERY = 1_000;
/**
 * Patients enrolled per client. A client caches every patient's keys and slows down once it has thousands.
 */
const PATIENTS_PER_CLIENT = 50;

export function saveHospital(directory: string, network: FakeNetwork): void {
  const file = join(directory, 'network');
  writeFileSync(`${file}.new`, serialize(network.save()));
  renameSync(`${file}.new`, file);
}

/**
 * Returns a function that enrols a patient like `cards.enrol`, but skips the expensive parts that the server
 * never reads: the administrators' profile, the card's key boxes, and the desk's check of its own boxes.
 */
function openDesk(network: FakeNetwork, team: Uint8Array): (i: number) => Promise<void> {
  const { backend, genesisBytes: genesis } = network;
  const connection = new Connection({
    baseUrl: 'http://node.test',
    nodeId: toHex(network.nodes[0]!.id),
    fetch: network.fetchOf(),
    keys: network.person('doctor'),
    clock: { now: () => network.timeMs },
    backend,
    genesis,
  });
  const keyrings = new Keyrings(connection);
  const uploader = new Uploader(connection, keyrings);
  const { seal } = deriveCardKeys(backend, backend.random(32)).publicKeys;
  return async (i) => {
    const card = { sign: backend.signatures.keyPair(backend.random(32)).publicKey, seal };
    const patient = cardIdOf(card);
    const body = { patient, card, seal, profile: null, identifiers: [], team, emergency: false };
    await connection.submission.submit('person.enrol', body, {});
    await connection.submission.submit('card.block', { patient, card: patient }, {});
    await keyrings.loadToSeal(patient);
    const profile = {
      ...emptyProfile,
      family: `Vogel ${i}`,
      given: 'Erna',
      birthDate: '1941-03-02',
      number: `MRN-${i}`,
    };
    await uploader.upload({ patient, records: [resourceRecord(ownerResource(patient, profile))] });
  };
}

/** Patient `i` has the number `MRN-i`. The server's account is `network.person('server')`. */
export async function seedHospital(directory: string, patients: number): Promise<FakeNetwork> {
  mkdirSync(directory, { recursive: true });
  const file = join(directory, 'network');
  const network = new FakeNetwork(await createNativeBackend(), 4);
  if (existsSync(file)) network.load(deserialize(readFileSync(file)));
  else {
    await createNetworkKey(network);
    await createTeam(network, 'Medicine', 0, [
      await registerAndApprove(network, 'doctor', 'doctor', 0),
      await registerAndApprove(network, 'server', 'staff', 0),
    ]);
  }
  const team = (await network.client(network.person('doctor')).teams.mine())[0]!.id;
  let enrol = openDesk(network, team);
  const enrolled = readCount((key) => network.state.get(key), 'team-patients', team);
  for (let i = enrolled + 1; i <= patients; i += 1) {
    await enrol(i);
    if (i % SAVE_EVERY === 0 || i === patients) saveHospital(directory, network);
    if (i % PATIENTS_PER_CLIENT !== 0) continue;
    enrol = openDesk(network, team);
    network.requests.length = 0;
    process.stderr.write(`enrolled ${i} of ${patients}\n`);
  }
  return network;
}
