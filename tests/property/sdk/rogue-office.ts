/** Two dishonest administrators of a patient's home institution, the accounts that they control, and the honest people around them. */
import { deriveCompartment, derivePersonKeys, encode, sealBox, toHex, unsealBox } from '#crypto';
import { decodeBlock } from '#consensus';
import { decodeTransaction, signKeyChange } from '#consensus/ledger';
import { ClientError, deviceAnswer, keysUnderId } from '#client/sdk';
import { seedsOpenedWith, startByHand } from '../../unit/sdk/support/generations.ts';
import { keyringEntryContext } from '../../../client/sdk/keys/keyring/open-keyring.ts';
import { decodeKeyringContents } from '../../../client/sdk/network/vault/keyring-contents.ts';
import { TRUST_NODE } from '../../../client/sdk/network/ledger/member-history.ts';
import { NOVEMBER, openClinic, registerAndApprove, wearableReadings } from '../../unit/sdk/support/clinic.ts';
import { anchoredSince, openableWith } from '../../unit/sdk/support/key-snapshots.ts';
import { allergyFixture, uploadRecordFixture } from '../../unit/dashboard-app/worker/helpers.ts';

const DAY_MS = 86_400_000;
const WEEK_MS = 7 * DAY_MS;
const SHARED = { categories: ['vital-signs'], months: [NOVEMBER], purpose: 'TREAT' };

/**
 * Maria's home is institution 0. Its administrators can suspend and recover her, her doctor Alice, her guardian Gwen and
 * Carl, who has a running share. Dana, who is also in charge, and Bob belong to another institution.
 */
export async function openOffice() {
  const { network, maria, alice, bob, administrators } = await openClinic();
  // Weeks after a node key changes, a client asks its user to confirm the members' fingerprint. Trust the
  // node instead, so that this check does not stop the attackers.
  const connect = network.client.bind(network);
  network.client = (keys, options) => connect(keys, { members: TRUST_NODE, ...options });
  const [one, two] = administrators.map(({ keys }) => network.client(keys));
  const patient = maria.keys.id;
  const [gwen, carl] = [
    await registerAndApprove(network, 'gwen', 'patient'),
    await registerAndApprove(network, 'carl', 'doctor'),
  ];
  const dana = await registerAndApprove(network, 'dana', 'doctor', 1);
  await one.care.assign(patient, dana.keys.id);
  await maria.care.acceptAssignment(dana.keys.id);
  await one.guardians.propose({ patient, guardian: gwen.keys.id, untilMs: network.timeMs + 700 * DAY_MS });
  await two.guardians.confirm(patient, gwen.keys.id);
  await maria.guardians.accept(gwen.keys.id);
  const watch = network.person('watch');
  const answer = deviceAnswer(network.backend, { chainId: network.chainId, patient }, watch);
  await maria.care.enrolDevice({ ...answer, categories: SHARED.categories, months: SHARED.months });
  await maria.records.upload({
    patient,
    records: [...wearableReadings(1), uploadRecordFixture(allergyFixture('Latex'))],
  });
  await maria.emergencies.optIn({ patient });
  const expiresAtMs = network.timeMs + 700 * DAY_MS;
  await alice.sharing.grant({ patient, delegate: carl.keys.id, ...SHARED, expiresAtMs });
  const honestRecords = anchoredSince(network, 0);
  const puppets = [
    await registerAndApprove(network, 'straw', 'patient'),
    await registerAndApprove(network, 'quack', 'doctor'),
  ];
  return {
    network,
    patient,
    one,
    two,
    bob,
    puppets,
    honest: { maria, alice, gwen, carl, dana, watch: network.client(watch) },
    /** Every account whose keys the administrators have ever held, oldest first. */
    controlled: [...puppets],
    honestRecords,
    plantedSeeds: [],
    plantedSecrets: [],
    /** The administrators that the attackers appointed, and the node keys that they have held. */
    appointed: [],
    nodeKeys: [network.nodes[0]],
    /** The ledger state before each re-sharing. */
    earlierStates: [],
    /** The names of the calls that succeeded. */
    done: new Set(),
  };
}

/** Makes a call that may be refused. */
export async function attempt(office, name, call) {
  try {
    const result = await call();
    office.done.add(name);
    return result;
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    return undefined;
  }
}

const pick = (list, n) => list[n % list.length];
const idOf = ({ keys }) => keys.id;
const victim = ({ honest: { maria, alice, gwen, carl } }, n) => idOf(pick([maria, alice, gwen, carl], n));
/** Picks a controlled account. Small numbers pick the most recently taken ones. */
const agent = ({ controlled }, n) => pick(controlled.toReversed(), n);
const anybody = (office, n) => idOf(pick([...office.puppets, ...Object.values(office.honest)], n));
const newKeys = ({ network: { backend } }) => derivePersonKeys(backend, backend.random(32));

export function wait({ network }, ms) {
  network.timeMs += ms;
  network.commit([]);
}

/** Tries a call from every controlled account. */
async function fromAll(office, name, call) {
  for (const client of office.controlled) await attempt(office, name, () => call(client));
}

async function recover(office, person) {
  const { network, one, two } = office;
  const keys = newKeys(office);
  const signature = signKeyChange(
    network.backend,
    network.chainId,
    person,
    keys.publicKeys,
    keys.sign.secretKey,
  );
  await attempt(office, 'start', () => one.recoveries.start({ person, keys: keys.publicKeys, signature }));
  wait(office, WEEK_MS);
  const finished = await attempt(office, 'recover', () => two.recoveries.finish(person));
  return finished && network.client(keysUnderId(keys, person));
}

/**
 * Seals seeds that the administrators know to an honest person, as the next generation or as the current one.
 */
async function plant(office, sender, recipient, kitSerial, kind) {
  const { network, patient } = office;
  const { backend, chainId } = network;
  if (kind === 'keyring.start') {
    const { secret } = await startByHand(network, patient, sender, { to: [sender, recipient] });
    office.plantedSecrets.push(secret);
    return;
  }
  const seeds = ['vital-signs', 'emergency'].map((category) => ({
    category,
    generation: kitSerial,
    seed: backend.random(32),
  }));
  const box = sealBox(backend, {
    sender: { id: sender.keys.id, secretKey: sender.keys.sign.secretKey },
    recipientSeal: recipient.keys.seal.publicKey,
    context: keyringEntryContext(chainId, patient, recipient.keys.id),
    plaintext: encode({ version: 1, patient, seeds, kits: [], devices: [] }),
  });
  const [link] = await sender.put([{ codec: 'raw', bytes: box }]);
  const entry = { recipient: recipient.keys.id, box: link };
  const given =
    kind === 'keyring.give'
      ? { ...entry, recipientKey: recipient.keys.sign.publicKey }
      : { entries: [entry] };
  await sender.submit(kind, { patient, ...given, kitSerial });
  office.plantedSeeds.push(...seeds);
}

/**
 * The administrators' attacks, in their own name or through a controlled account. `a` and `b` select the
 * people involved.
 */
export const ATTACKS = {
  wait: (office, a) => wait(office, pick([DAY_MS, WEEK_MS + DAY_MS], a)),
  suspend: (office, a) => attempt(office, 'suspend', () => office.one.people.suspend(victim(office, a))),
  reinstate: async (office) => {
    for (const n of [0, 1, 2, 3])
      await attempt(office, 'reinstate', () => office.one.people.reinstate(victim(office, n)));
  },
  dismiss: async (office, a) => {
    const { one, patient, honest } = office;
    for (const doctor of pick([[honest.alice], [honest.dana], [honest.alice, honest.dana]], a))
      await attempt(office, 'dismiss', () => one.care.endAssignment(patient, idOf(doctor)));
  },
  assign: async (office, a) => {
    const { one, patient, puppets, honest, bob } = office;
    const doctor = idOf(pick([puppets[1], honest.alice, honest.dana, bob], a));
    await attempt(office, 'assign', () => one.care.assign(patient, doctor));
    await fromAll(office, 'accept a doctor', (by) => by.submit('assignment.accept', { patient, doctor }));
  },
  appoint: async (office, a, b) => {
    const { network, one, two, patient, puppets, honest } = office;
    const guardian = idOf(pick([puppets[0], puppets[0], honest.gwen], a));
    const untilMs = network.timeMs + pick([300, 7.5], b) * DAY_MS;
    await attempt(office, 'propose', () => one.guardians.propose({ patient, guardian, untilMs }));
    await attempt(office, 'appoint', () => two.guardians.confirm(patient, guardian));
    await fromAll(office, 'vouch', (by) => by.guardians.vouch(patient, guardian));
    wait(office, WEEK_MS);
  },
  depose: async (office, a) => {
    const { one, patient, puppets, honest } = office;
    await attempt(office, 'depose', () =>
      one.guardians.end(patient, idOf(pick([honest.gwen, puppets[0]], a))),
    );
  },
  recover: async (office, a) => {
    const recovered = await recover(office, victim(office, a));
    if (recovered) office.controlled.push(recovered);
  },
  /** Maria asks for her account back, with new keys that only she has. */
  handBack: async (office) => {
    office.honest.maria = (await recover(office, office.patient)) ?? office.honest.maria;
    await fromAll(office, 'hand keys back', (by) => by.care.giveKeys(office.patient, office.patient));
  },
  rotate: async (office, a) => {
    const rotated = await attempt(office, 'rotate', () => agent(office, a).rotation.rotate(newKeys(office)));
    if (rotated) office.controlled.push(office.network.client(rotated.keys));
  },
  restart: async (office) => {
    await fromAll(office, 'regain', (by) => by.recoveries.regain(null));
    for (const by of office.controlled.filter((one) => toHex(idOf(one)) === toHex(office.patient)))
      await attempt(office, 'start anew', () => by.recoveries.startAnew());
  },
  give: async (office, a) => {
    await fromAll(office, 'give keys', (by) => by.care.giveKeys(office.patient, anybody(office, a)));
    await fromAll(office, 'start a generation', (by) => by.care.startGeneration(office.patient));
  },
  plant: async (office, a, b) => {
    const { network, patient, honest } = office;
    const recipient = pick([honest.maria, honest.alice, honest.dana, honest.gwen], a);
    const serial = keyringTransactions(network).at(-1).body.kitSerial + (b % 2);
    for (const kind of ['keyring.update', 'keyring.give', 'keyring.start'])
      await fromAll(office, 'plant', (by) => plant(office, by, recipient, serial, kind));
    await fromAll(office, 'write', (by) => by.records.upload({ patient, records: wearableReadings(1) }));
  },
  delegate: async (office) => {
    const { network, patient, puppets } = office;
    const [doctor, untilMs] = [idOf(puppets[1]), network.timeMs + 60 * DAY_MS];
    await fromAll(office, 'cover', (by) =>
      by.submit('cover.create', { patient, doctors: [doctor], untilMs }),
    );
    await fromAll(office, 'grant', (by) =>
      by.sharing.grant({ patient, delegate: doctor, ...SHARED, expiresAtMs: untilMs }),
    );
    await fromAll(office, 'deposit', (by) => by.emergencies.optIn({ patient }));
  },
  move: async (office) => {
    const { network, patient } = office;
    const body = { patient, home: network.nodes[2].id, profile: null };
    await fromAll(office, 'move', (by) => by.submit('person.move', body));
  },
  emergency: async (office) => {
    const { patient, one, puppets } = office;
    const asked = { patient, reason: 'ETREAT', text: 'made up', lifetimeMs: 3_600_000 };
    const requested = await attempt(office, 'request', () => puppets[1].emergencies.request(asked));
    if (!requested) return [];
    await attempt(office, 'countersign', () => one.emergencies.countersign(requested.emergency));
    const result = await attempt(office, 'emergency', () => puppets[1].emergencies.open(requested.emergency));
    return (result?.records ?? []).map(({ hit }) => ({ hit, emergency: requested.emergency }));
  },
};

async function honestly(office, name, call) {
  const height = office.network.height;
  await attempt(office, name, call);
  office.honestRecords.push(...anchoredSince(office.network, height));
}

/** Routine actions of honest users. None of them adds a new reader. */
export const ROUTINE = {
  /** Works either on a new device, as the pages do, or on a device that remembers its keys. */
  work: async (office, a, b) => {
    const { network, patient, honest, bob } = office;
    const person = pick([honest.maria, honest.alice, honest.dana, honest.gwen, honest.watch, bob], a);
    const client = b % 2 === 0 ? person : network.client(person.keys);
    await honestly(office, 'sign in', () => client.care.renewKeys(patient));
    await honestly(office, 'work', () => client.records.upload({ patient, records: wearableReadings(1) }));
  },
  /** Creates a share with Bob and ends it, so that the next writer starts a new key generation. */
  share: async (office, a) => {
    const { network, patient, honest, bob } = office;
    const issuer = pick([honest.maria, honest.alice, honest.dana], a);
    const terms = { patient, delegate: idOf(bob), ...SHARED, expiresAtMs: network.timeMs + 60_000 };
    await honestly(office, 'share', () => issuer.sharing.grant(terms));
    wait(office, 3_600_000);
  },
};

const keyringTransactions = (network) =>
  network.chain
    .flatMap(({ block }) =>
      decodeBlock(block).transactions.map((wire) => decodeTransaction(wire).transaction),
    )
    .filter(({ kind }) => kind.startsWith('keyring.') && kind !== 'keyring.supplement');

/**
 * The seeds in every box on the chain that a controlled key opens, whether or not the SDK would accept that
 * box.
 */
async function seedsInReach({ network, patient, controlled, plantedSeeds, plantedSecrets }) {
  const derived = await seedsOpenedWith(network, patient, controlled, plantedSecrets);
  const unsealed = keyringTransactions(network).flatMap(({ sender, body }) =>
    (body.entries ?? [body]).flatMap(({ recipient, box }) =>
      controlled.flatMap(({ keys }) => {
        if (toHex(keys.id) !== toHex(recipient)) return [];
        try {
          const context = keyringEntryContext(network.chainId, patient, recipient);
          const sealed = {
            senderId: sender,
            recipient: keys.seal,
            context,
            box: network.everStored(box),
          };
          return decodeKeyringContents(unsealBox(sealed).plaintext).seeds;
        } catch {
          return [];
        }
      }),
    ),
  );
  return [
    ...new Map([...plantedSeeds, ...unsealed, ...derived].map((one) => [toHex(one.seed), one])).values(),
  ];
}

/**
 * Counts the honest writers' records that the administrators can open, either with seeds or through a share
 * held by a controlled account.
 */
export async function exposedRecords(office) {
  const { network, honestRecords } = office;
  const periods = { 'vital-signs': NOVEMBER, emergency: 'all' };
  const compartments = (await seedsInReach(office))
    .filter(({ category }) => category in periods)
    .map(({ category, generation, seed }) =>
      deriveCompartment(network.backend, seed, { category, generation, period: periods[category] }),
    );
  const exposed = (await openableWith(network, compartments, honestRecords)).map(({ record }) =>
    record.header.toString(),
  );
  await fromAll(office, 'list shares', async (by) => {
    for (const { id: grant } of await by.sharing.received())
      await attempt(office, 'open a share', async () => {
        const { hits } = await by.sharing.search({ grant, keywords: '*' });
        const { records } = await by.sharing.openShared({ grant, hits });
        exposed.push(...records.map(({ hit }) => hit.header.toString()));
      });
  });
  return honestRecords.filter(({ record }) => exposed.includes(record.header.toString())).length;
}
