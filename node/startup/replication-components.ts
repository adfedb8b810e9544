import { decodeRecordHeader, type CID } from '#crypto';
import { quorum } from '#consensus';
import {
  encodePeerBackupMessage,
  PEER_BACKUP_MESSAGE_BYTES_MAX,
  PEER_BACKUP_PROTOCOL,
} from '../backup/peer-backup-messages.ts';
import {
  encodeRepairMessage,
  REPAIR_PROTOCOL,
  REPAIR_REQUEST_BYTES_MAX,
  REPAIR_RESPONSE_BYTES_MAX,
} from '../replication/repair-messages.ts';
import { PeerBackup } from '../backup/peer-backup.ts';
import { RecordNumbering } from '../replication/record-numbering.ts';
import { ReplicaRepair } from '../replication/replica-repair.ts';
import { Scrub } from '../replication/scrub.ts';
import { bodyBlocks } from '../replication/record-dag.ts';
import type { Network } from '../network/network.ts';
import type { Replication } from '../replication/replication.ts';
import { BlockRetention } from '../retention/block-retention.ts';
import type { AttachmentFetcher } from '../replication/attachment-fetcher.ts';
import type { BlockReferences } from '../retention/block-references.ts';
import type { ChainReaderStore } from '../ledger/block-cache.ts';
import type { LedgerApplication } from '../ledger/ledger-application.ts';
import type { ServingGate } from '../retention/serving-gate.ts';
import type { DiskSpace, DurableBlockstore } from '#storage';
import type { NodeContext } from './node-context.ts';
import type { NodeComponents } from './components.ts';
import type { PeerRoster } from '../network/roster.ts';

/** Requests of the others that are answered at a time. */
const REPAIR_CONCURRENT_MAX = 32;
const PEER_BACKUP_CONCURRENT_MAX = 8;

/** Makes the keeper of copies and lets the other members ask it. */
export function openReplicaRepair(
  { keys, clock, logger }: NodeContext,
  parts: {
    roster: PeerRoster;
    application: LedgerApplication;
    network: Network;
    replication: Replication;
    store: ChainReaderStore;
    blockstore: DurableBlockstore;
    links: BlockReferences;
    gate: ServingGate;
  },
): ReplicaRepair {
  const { roster, application, network, replication, store, blockstore, links, gate } = parts;
  const read = (cid: CID): Promise<Uint8Array | undefined> => blockstore.find(cid);
  const copies = new ReplicaRepair({
    self: keys.id,
    members: () => roster.members().map(({ id }) => id),
    connected: () => network.connected(),
    register: new RecordNumbering({
      store,
      height: () => application.height,
      state: () => application.state,
      decode: application.decode,
      isErased: (digest) => links.isErased(digest),
    }),
    rows: store,
    clock,
    logger,
    isReady: () => gate.isOpen(),
    has: (cid) => blockstore.has(cid),
    read,
    blocksOf: async (header) => {
      const body = await bodyBlocks(header, read);
      return body && [header, ...body];
    },
    bodyBytesOf: async (header) => {
      const bytes = await read(header);
      return bytes && decodeRecordHeader(bytes).bodyLength;
    },
    ask: (node, request, signal) =>
      network.request(node, REPAIR_PROTOCOL, encodeRepairMessage(request), {
        bytesMax: REPAIR_RESPONSE_BYTES_MAX,
        signal,
      }),
    lacking: (node, cids, signal) => replication.lacking(node, cids, { signal }),
    copy: (node, records, signal) => replication.copy(node, records, { signal }),
  });
  network.handle(REPAIR_PROTOCOL, (_from, bytes) => copies.answer(bytes), {
    requestBytesMax: REPAIR_REQUEST_BYTES_MAX,
    responseBytesMax: REPAIR_RESPONSE_BYTES_MAX,
    concurrentMax: REPAIR_CONCURRENT_MAX,
  });
  network.onPeer(() => copies.wake());
  return copies;
}

/** Makes what looks after the disk of this node, and has others keep what lies on it alone. */
export function openMaintenance(
  member: NodeContext,
  parts: Parameters<typeof openScrub>[1] & Parameters<typeof openPeerBackup>[1],
): { scrub: Scrub; safekeeping: PeerBackup } {
  return { scrub: openScrub(member, parts), safekeeping: openPeerBackup(member, parts) };
}

/** Makes what looks after the disk itself: records go back to the keeper of copies, the rest is fetched. */
function openScrub(
  { clock, logger }: NodeContext,
  parts: {
    store: ChainReaderStore;
    blockstore: DurableBlockstore;
    links: BlockReferences;
    attachments: AttachmentFetcher;
    copies: ReplicaRepair;
  },
): Scrub {
  const { store, blockstore, links, attachments, copies } = parts;
  return new Scrub({
    rows: store,
    clock,
    logger,
    has: (cid) => blockstore.has(cid),
    read: (cid) => blockstore.find(cid),
    attachments: (from, rows) => links.attachments(from, rows),
    want: (cids) => attachments.want(cids),
    reread: (number) => copies.reread(number),
  });
}

/** Makes what has others keep this node's accounts, and lets them have theirs kept here. */
function openPeerBackup(
  { backend, keys, clock, logger }: NodeContext,
  parts: { roster: PeerRoster; network: Network; store: ChainReaderStore; disk: DiskSpace },
): PeerBackup {
  const { roster, network, store, disk } = parts;
  const safekeeping = new PeerBackup({
    backend,
    keys,
    clock,
    logger,
    rows: store,
    connected: () => network.connected(),
    othersNeeded: () => quorum(roster.members().length) - 1,
    require: (bytes) => disk.require(bytes),
    ask: (node, request, signal) =>
      network.request(node, PEER_BACKUP_PROTOCOL, encodePeerBackupMessage(request), {
        bytesMax: PEER_BACKUP_MESSAGE_BYTES_MAX,
        signal,
      }),
  });
  network.handle(PEER_BACKUP_PROTOCOL, (from, bytes) => safekeeping.answer(from, bytes), {
    requestBytesMax: PEER_BACKUP_MESSAGE_BYTES_MAX,
    responseBytesMax: PEER_BACKUP_MESSAGE_BYTES_MAX,
    concurrentMax: PEER_BACKUP_CONCURRENT_MAX,
  });
  return safekeeping;
}

/** Makes what keeps the disk as the chain says. */
export function openRetention(
  parts: Pick<NodeComponents, 'application' | 'proxy' | 'attachments' | 'copies' | 'unfinished'> & {
    store: ChainReaderStore;
    links: BlockReferences;
    blockstore: DurableBlockstore;
  },
  { clock, logger }: NodeContext,
): BlockRetention {
  const { store, links, application, blockstore, proxy, attachments, copies, unfinished } = parts;
  return new BlockRetention({
    store,
    links,
    clock,
    logger,
    state: () => application.state,
    height: () => application.height,
    decode: application.decode,
    bodyOf: (header) => bodyBlocks(header, (cid) => blockstore.findEvenErased(cid)),
    delete: (cid) => blockstore.delete(cid),
    want: (cids) => attachments.want(cids),
    linked: (digests) => unfinished.finished(digests),
    onRelease: (owner) => {
      proxy.released(owner);
      copies.released(owner);
    },
  });
}
