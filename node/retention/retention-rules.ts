import { grantIdOf, sharingIdOf, type CID } from '#crypto';
import {
  anchoredIn,
  attachmentsOf,
  isGrant,
  personConcerned,
  readCount,
  readDeal,
  readEndedWith,
  readGrant,
  readGrantIds,
  readHeld,
  readItem,
  readRecord,
  readRecoverySharing,
  readSharing,
  type Held,
  type LedgerState,
  type Transaction,
} from '#consensus/ledger';

/** The effect of a committed transaction on the blocks that nodes keep. Ids are 32 bytes. */
export type RetentionEffect =
  /** `owner` keeps these blocks, on behalf of `person`. */
  | {
      readonly kind: 'keep';
      readonly owner: Uint8Array;
      readonly person: Uint8Array;
      readonly cids: CID[];
    }
  /** Keeps a record's header, and its body once the header has arrived and been read. */
  | { readonly kind: 'record'; readonly owner: Uint8Array; readonly person: Uint8Array; readonly header: CID }
  /**
   * Replaces the owner in a person's `slot` (a deposit or checkpoint), with its deals. Null empties the slot.
   */
  | {
      readonly kind: 'newest';
      readonly slot: string;
      readonly person: Uint8Array;
      readonly owner: Uint8Array | null;
    }
  /** Deletes the blocks that only `owner` kept. */
  | { readonly kind: 'release'; readonly owner: Uint8Array; readonly person: Uint8Array }
  /** Deletes everything that is kept for a person. */
  | { readonly kind: 'forget'; readonly person: Uint8Array };

/** The effects of one transaction; `hash` is its id. `state` is that of its block or any later one. */
export function retentionEffects(
  transaction: Transaction,
  hash: Uint8Array,
  state: LedgerState,
): RetentionEffect[] {
  const { sender } = transaction;
  const get = (key: Uint8Array): Uint8Array | undefined => state.get(key);
  switch (transaction.kind) {
    case 'record.anchor': {
      const { patient, replaces = [] } = transaction.body;
      return [
        ...anchoredIn(transaction).map(({ recordId, header }): RetentionEffect => ({
          kind: 'record',
          owner: recordId,
          person: patient,
          header,
        })),
        // A replaced record that has been amended stays in the state, so its blocks are kept.
        ...replaces
          .filter(({ record }) => readRecord(get, record) === undefined)
          .map(({ record }): RetentionEffect => ({ kind: 'release', owner: record, person: patient })),
      ];
    }
    case 'record.erase': {
      const { patient, records } = transaction.body;
      const released = records.map((owner): RetentionEffect => ({ kind: 'release', owner, person: patient }));
      return [...released, newestCheckpoint(patient, null)];
    }
    case 'checkpoint.set': {
      const { patient: person, block } = transaction.body;
      return [{ kind: 'keep', owner: hash, person, cids: [block] }, newestCheckpoint(person, hash)];
    }
    case 'person.erase':
      return [transaction.body.patient, ...readEndedWith(get, hash).patients].map((person) => ({
        kind: 'forget',
        person,
      }));
    case 'care.end':
      return readEndedWith(get, hash).grants.flatMap((grant) => revocationOf(grant, state));
    case 'person.close': {
      const { patient } = transaction.body;
      const deposits = [
        ['emergency.share', readSharing(get, patient)],
        ['recovery.share', readRecoverySharing(get, patient)],
      ] as const;
      return deposits.flatMap(([kind, deposit]) =>
        deposit && deposit.endedHeight !== null ? newestOf(kind, patient, { boxes: null, sealed: null }) : [],
      );
    }
    case 'grant.create':
    case 'grant.extend': {
      const { patient, nonce, shares, terms } = transaction.body;
      const running = transaction.kind === 'grant.create' ? transaction.body.running : undefined;
      const owner = grantIdOf(sender, patient, nonce);
      return [
        { kind: 'keep', owner, person: patient, cids: shares.map(({ box }) => box) },
        { kind: 'keep', owner: hash, person: patient, cids: running ? [terms, running.condition] : [terms] },
      ];
    }
    case 'reshare.deal': {
      const { owner: id, boxes } = transaction.body;
      const held = readHeld(get, id);
      if (held === undefined || isObsolete(held, hash, state)) return [];
      return [{ kind: 'keep', owner: hash, person: held.patient, cids: boxes.map(({ box }) => box) }];
    }
    case 'reshare.confirm': {
      const held = readHeld(get, transaction.body.owner);
      return held === undefined ? [] : obsoleteOf(held, state);
    }
    case 'grant.revoke':
      return revocationOf(transaction.body.grant, state);
    case 'emergency.share':
    case 'recovery.share': {
      const { patient: person, nonce, shares, sealed } = transaction.body;
      const owner = sharingIdOf(sender, person, nonce);
      return [
        { kind: 'keep', owner, person, cids: shares.map(({ box }) => box) },
        // The sealed block has its own owner, so that it is kept when a re-sharing replaces the boxes.
        { kind: 'keep', owner: hash, person, cids: [sealed] },
        ...newestOf(transaction.kind, person, { boxes: owner, sealed: hash }),
      ];
    }
    case 'emergency.allow': {
      const person = transaction.body.patient;
      return [
        { kind: 'keep', owner: hash, person, cids: attachmentsOf(transaction) },
        ...newestOf('emergency.share', person, { boxes: null, sealed: null }),
      ];
    }
    case 'emergency.unshare':
      return newestOf('emergency.share', transaction.body.patient, { boxes: null, sealed: null });
    case 'recovery.unshare':
      return newestOf('recovery.share', sender, { boxes: null, sealed: null });
    default: {
      const cids = attachmentsOf(transaction);
      if (cids.length === 0) return [];
      const person = personConcerned(transaction, get);
      return [{ kind: 'keep', owner: hash, person, cids }];
    }
  }
}

/** Releases the shares of a grant, of its extensions, and of their re-sharings. */
function revocationOf(grantId: Uint8Array, state: LedgerState): RetentionEffect[] {
  const get = (key: Uint8Array): Uint8Array | undefined => state.get(key);
  const grant = readGrant(get, grantId);
  if (grant === undefined) return [];
  const owners = readGrantIds(get, grantId).flatMap((id) => [id, ...listResharingDeals(id, state)]);
  return owners.map((owner) => ({ kind: 'release', owner, person: grant.patient }));
}

const newestCheckpoint = (person: Uint8Array, owner: Uint8Array | null): RetentionEffect => ({
  kind: 'newest',
  slot: 'checkpoint',
  person,
  owner,
});

function newestOf(
  kind: 'emergency.share' | 'recovery.share',
  person: Uint8Array,
  owners: { readonly boxes: Uint8Array | null; readonly sealed: Uint8Array | null },
): RetentionEffect[] {
  return [
    { kind: 'newest', slot: kind, person, owner: owners.boxes },
    { kind: 'newest', slot: `${kind}/sealed`, person, owner: owners.sealed },
  ];
}

/** Releases the earlier shares and unused deals, which the current holders no longer need. */
function obsoleteOf(held: Held, state: LedgerState): RetentionEffect[] {
  const { id, patient: person } = held;
  if (held.dealers.length === 0) return [];
  const old = listResharingDeals(id, state).filter((deal) => isObsolete(held, deal, state));
  return [id, ...old].map((owner) => ({ kind: 'release', owner, person }));
}

function isObsolete(held: Held, deal: Uint8Array, state: LedgerState): boolean {
  if ((isGrant(held) ? held.revokedHeight : held.endedHeight) !== null) return true;
  const found = readDeal((key) => state.get(key), deal);
  // A deal is not obsolete if it is in use, in which case it still has its boxes, or if it is pending, in
  // which case its epoch is later than the current holders'.
  return (
    found === undefined ||
    (found.boxes.length === 0 && found.commitments.length === 0) ||
    found.epoch < held.epoch
  );
}

/** Every deal that was ever made for a grant or deposit, by the hashes of their transactions. */
export function listResharingDeals(owner: Uint8Array, state: LedgerState): Uint8Array[] {
  const get = (key: Uint8Array): Uint8Array | undefined => state.get(key);
  return Array.from({ length: readCount(get, 'deals-of', owner) }, (_, i) =>
    readItem(get, 'deals-of', owner, i),
  ).filter((deal) => deal !== undefined);
}
