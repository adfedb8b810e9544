/**
 * Helpers for committed generations that bypass the SDK: dishonest generation starts, and checks of what
 * given keys can really open.
 */
import {
  categorySeed,
  commitGeneration,
  equalBytes,
  fitsCommitment,
  linkOf,
  openBackLink,
  openKeyBox,
  sealBackLink,
  sealKeyBox,
} from '#crypto';
import { decodeBlock } from '#consensus';
import { decodeTransaction, readGeneration, readGenerations, readKitSerial } from '#consensus/ledger';
import { CATEGORIES } from '#client/clinical';
import { decryptSupplement, encryptSupplement } from '../../../../client/sdk/keys/keyring/supplements.ts';

const getOf = (network) => (key) => network.state.get(key);

export const newestSerial = (network, patient) => readKitSerial(getOf(network), patient);

export function generationOf(network, patient, serial) {
  const entry = readGeneration(getOf(network), patient, serial);
  return entry && { ...entry, chainId: network.chainId, patient, serial };
}

export const committedTransactions = (network) =>
  network.chain.flatMap(({ block }) =>
    decodeBlock(block).transactions.map((wire) => decodeTransaction(wire).transaction),
  );

/**
 * Starts the next generation with boxes for `to`, linked to the sender's newest secret. `alter` may change the body,
 * `commit` the commitments, and `unstored` names a recipient whose box is linked and never uploaded.
 */
export async function startByHand(
  network,
  patient,
  sender,
  { to, alter = (body) => body, commit = (sound) => sound, unstored, supplement },
) {
  const { backend, chainId } = network;
  const serial = newestSerial(network, patient) + 1;
  const secret = backend.random(32);
  const name = { chainId, patient, serial };
  const generation = {
    ...name,
    starter: sender.keys.id,
    commitments: commit(commitGeneration(name, secret)),
    secret,
  };
  const store = async (bytes) => (await sender.put([{ codec: 'raw', bytes }]))[0];
  const entries = [];
  for (const reader of to) {
    const box = sealKeyBox(backend, generation, { id: reader.keys.id, seal: reader.keys.seal.publicKey });
    entries.push({
      recipient: reader.keys.id,
      box: reader === unstored ? linkOf('raw', box) : await store(box),
    });
  }
  const earlier = sender.vault.keyrings
    .find((one) => equalBytes(one.patient, patient))
    ?.committed?.secrets.at(-1);
  const after = readGenerations(getOf(network), patient)?.supplementCount ?? 0;
  await sender.submit(
    'keyring.start',
    alter({
      patient,
      kitSerial: serial,
      commitments: generation.commitments,
      backLinks: earlier ? [sealBackLink(generation, { serial: serial - 1, secret: earlier })] : [],
      entries,
      locked: [],
      supplement: supplement
        ? { block: await store(encryptSupplement(backend, generation, supplement)), after }
        : null,
    }),
  );
  return generation;
}

/**
 * Returns every seed that can be derived from the keys of `people` and from `secrets`, through any box, link
 * or supplement on the chain.
 */
export async function seedsOpenedWith(network, patient, people, secrets = []) {
  const bodies = committedTransactions(network)
    .filter(({ kind, body }) => kind.startsWith('keyring.') && equalBytes(body.patient, patient))
    .map(({ body }) => body);
  const candidates = [...secrets];
  const seeds = [];
  for (let serial = newestSerial(network, patient); serial >= 0; serial -= 1) {
    const generation = generationOf(network, patient, serial);
    if (!generation) break;
    const own = bodies.filter(({ kitSerial }) => kitSerial === serial);
    for (const { recipient, box } of own.flatMap((body) => body.entries ?? (body.box ? [body] : [])))
      for (const { keys } of people.filter((one) => equalBytes(one.keys.id, recipient)))
        candidates.push(await openKeyBox(generation, keys, network.everStored(box) ?? new Uint8Array()));
    const secret = candidates.find((one) => one && fitsCommitment(generation, 'full', one));
    if (!secret) continue;
    const opened = { ...generation, secret };
    candidates.push(...generation.backLinks.map((link) => openBackLink(opened, link, 'full')));
    seeds.push(
      ...CATEGORIES.map((category) => ({
        category,
        generation: serial,
        seed: categorySeed(opened, category),
      })),
    );
    for (const { supplement } of own.filter((body) => body.supplement))
      seeds.push(...(decryptSupplement(opened, network.everStored(supplement.block))?.seeds ?? []));
  }
  return seeds;
}
