/**
 * Computes what a coalition can decrypt when it pools its keys and has the whole ledger and every stored
 * block, regardless of the SDK's checks.
 */
import { ristretto255 } from '@noble/curves/ed25519.js';
import {
  categorySeed,
  decodeCard,
  deriveCardKeys,
  deriveCompartment,
  derivePersonKeys,
  deriveTeamKeys,
  equalBytes,
  fitsCommitment,
  openBackLink,
  openInnerLock,
  openKeyBox,
  openLockedBox,
  openTeamSecret,
  scopeOfCategory,
  toggleTeamBackLink,
} from '#crypto';
import {
  readLockedBoxes,
  readNetworkKey,
  readRecoverySharing,
  readTeam,
  readTeamKey,
} from '#consensus/ledger';
import { monthAt } from '#client/clinical';
import { deriveSealKeys } from '../../../../crypto/keys/person.ts';
import { unseal } from '../../../../crypto/sharing/deposit.ts';
import { ShareStore } from '../../../../node/proxy/share-store.ts';
import { NetworkKeyShares } from '../../../../node/proxy/network-key-shares.ts';
import { NETWORK_START_MS } from './fake-network.ts';
import { committedTransactions, generationOf, newestSerial } from './generations.ts';
import { anchoredSince, openableWith } from './key-snapshots.ts';

const { Fn } = ristretto255.Point;

/** The periods under which the test's entries can be filed: `all`, and every month since the network began. */
function periodsSoFar(network) {
  const periods = new Set(['all', monthAt(network.timeMs)]);
  for (let timeMs = NETWORK_START_MS; timeMs < network.timeMs; timeMs += 86_400_000)
    periods.add(monthAt(timeMs));
  return periods;
}

/** Interpolates the shares, which gives the network key only if they reach the threshold. */
function interpolate(shares) {
  const terms = shares.map(({ index, share }) =>
    shares.reduce(
      (term, other) =>
        other.index === index
          ? term
          : Fn.mul(term, Fn.div(BigInt(other.index), Fn.create(BigInt(other.index - index)))),
      Fn.fromBytes(share),
    ),
  );
  return Fn.toBytes(terms.reduce((sum, term) => Fn.add(sum, term)));
}

/** Recovers the team key with the wanted number from any box of that key or of a later key. */
async function teamKeyOf(network, people, team, wanted) {
  const get = (key) => network.state.get(key);
  let secret;
  for (let number = readTeam(get, team).keyNumber; ; number -= 1) {
    const { seal, boxes, backLink } = readTeamKey(get, team, number);
    for (const { person, box } of boxes)
      for (const { keys } of people.filter((one) => equalBytes(one.keys.id, person)))
        secret ??= await openTeamSecret({ team, number, seal }, keys, network.everStored(box));
    if (number === wanted) return secret && deriveTeamKeys({ team, number }, secret);
    secret &&= toggleTeamBackLink({ team, number }, secret, backLink);
  }
}

/**
 * Returns a list with only the patient if the coalition can extract her root key from her recovery deposit.
 */
async function depositorOf(network, patient, nodes, isQuantum) {
  const { backend } = network;
  const deposit = readRecoverySharing((key) => network.state.get(key), patient);
  if (!deposit) return [];
  const fetchBlock = (cid) => network.everStored(cid);
  const parts = [];
  for (const keys of network.nodes) {
    const store = new ShareStore({ backend, keys, state: () => network.state, fetchBlock });
    const { shares, lock } = await store.partOf(deposit);
    parts.push({ index: store.index(), share: shares[0], lock });
  }
  try {
    const r = interpolate(isQuantum ? parts : parts.slice(0, nodes));
    const z = nodes > 0 ? parts[0].lock : deposit.lock;
    const root = unseal(deposit.id, { r, z }, fetchBlock(deposit.sealed)).slice(-32);
    return [network.client(derivePersonKeys(backend, root))];
  } catch {
    return [];
  }
}

/**
 * The texts of the region's records that the coalition can decrypt.
 * @param people clients, with all their cached state and every answer to their own key requests
 * @param nodes how many institutions contribute their node keys
 * @param isQuantum whether the coalition can compute discrete logarithms, and so has the network key
 */
export async function textsOpenedBy(
  { network, patient, written },
  { people: members = [], cards = [], nodes = 0, isQuantum = false },
) {
  const { backend, chainId } = network;
  const people = [...members, ...(await depositorOf(network, patient, nodes, isQuantum))];
  const get = (key) => network.state.get(key);
  const shares = network.nodes.map((keys) =>
    new NetworkKeyShares({ backend, keys }).of(get, readNetworkKey(get, 1)),
  );
  const ownKey = isQuantum ? interpolate(shares) : nodes > 0 && interpolate(shares.slice(0, nodes));
  const firstKeys = [
    ...cards.map((text) => deriveCardKeys(backend, decodeCard(chainId, text).root).seal),
    ...(nodes > 0 ? [deriveSealKeys(shares[0].seed)] : []),
  ];
  const transactions = committedTransactions(network);
  const isRequested = (serial, position) =>
    transactions.some(
      ({ kind, sender, body }) =>
        kind === 'key.request' &&
        people.some(({ keys }) => equalBytes(keys.id, sender)) &&
        body.items.some(
          (item) => equalBytes(item.patient, patient) && item.serial === serial && item.position === position,
        ),
    );
  const candidates = people.flatMap(({ vault }) =>
    vault.keyrings.flatMap(({ committed }) => committed?.secrets ?? []),
  );
  const compartments = [];
  for (let serial = newestSerial(network, patient); serial >= 0; serial -= 1) {
    const generation = generationOf(network, patient, serial);
    const sealed = transactions.filter(
      ({ kind, body }) => kind.startsWith('keyring.') && body.kitSerial === serial,
    );
    for (const { box } of sealed.flatMap(({ body }) => body.entries ?? (body.box ? [body] : [])))
      for (const { keys } of people)
        candidates.push(await openKeyBox(generation, keys, network.everStored(box)));
    for (const [position, entry] of readLockedBoxes(get, patient, serial).boxes.entries()) {
      const box = network.everStored(entry.box);
      const k = isRequested(serial, position) ? interpolate(shares) : ownKey;
      const point = k ? backend.group.multiply(k, entry.E) : entry.E;
      const keys =
        entry.keyNumber > 0 ? [await teamKeyOf(network, people, entry.reader, entry.keyNumber)] : firstKeys;
      for (const key of keys.filter(Boolean))
        candidates.push(
          openLockedBox({ ...entry, box, point, innerKey: await openInnerLock(key, entry.label, box) }),
        );
    }
    for (const scope of ['full', 'summary']) {
      const secret = candidates.find((one) => one && fitsCommitment(generation, scope, one));
      if (!secret) continue;
      candidates.push(
        ...generation.backLinks.map((link) => openBackLink({ ...generation, scope, secret }, link, scope)),
      );
      for (const category of ['procedure', 'allergy'].filter(
        (one) => scope === 'full' || scopeOfCategory(one) === scope,
      ))
        for (const period of periodsSoFar(network))
          compartments.push(
            deriveCompartment(backend, categorySeed({ scope, secret }, category), {
              category,
              generation: serial,
              period,
            }),
          );
    }
  }
  const opened = await openableWith(network, compartments, anchoredSince(network, 0));
  return [...new Set(opened.flatMap(({ record }) => written.get(String(record.header)) ?? []))].toSorted();
}
