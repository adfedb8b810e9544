import { decodeRecordHeader } from '#crypto';
import type { CID } from '#crypto';
import { quorum } from '#consensus';
import {
  COPIES_ANSWER_BYTES_MAX,
  COPIES_PROTOCOL,
  COPIES_REQUEST_BYTES_MAX,
  CopyKeeper,
  encodeCopies,
  encodeSafekeeping,
  RecordRegister,
  Safekeeping,
  SAFEKEEPING_BYTES_MAX,
  SAFEKEEPING_PROTOCOL,
  Scrub,
} from '#node/replication';
import { bodyBlocks } from '#node/network';
import type { Network, Replication } from '#node/network';
import { BlockRetention } from '#node/runtime';
import type {
  AttachmentKeeper,
  BlockLinks,
  ChainReaderStore,
  LedgerApplication,
  ServingGate,
} from '#node/runtime';
import type { DiskSpace, DurableBlockstore } from '#storage';
import type { Member } from './node-context.ts';
import type { Parts } from './components.ts';
import type { Roster } from '../network/roster.ts';

/** Requests of the others that are answered at a time. */
const COPIES_CONCURRENT_MAX = 32;
const SAFEKEEPING_CONCURRENT_MAX = 8;

/** Makes the keeper of copies and lets the other members ask it. */
export function openCopies(
  { keys, clock, logger }: Member,
  parts: {
    roster: Roster;
    application: LedgerApplication;
    network: Network;
    replication: Replication;
    store: ChainReaderStore;
    blockstore: DurableBlockstore;
    links: BlockLinks;
    gate: ServingGate;
  },
): CopyKeeper {
  const { roster, application, network, replication, store, blockstore, links, gate } = parts;
  const read = (cid: CID): Promise<Uint8Array | undefined> => blockstore.find(cid);
  const copies = new CopyKeeper({
    self: keys.id,
    members: () => roster.members().map(({ id }) => id),
    connected: () => network.connected(),
    register: new RecordRegister({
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
      network.request(node, COPIES_PROTOCOL, encodeCopies(request), {
        bytesMax: COPIES_ANSWER_BYTES_MAX,
        signal,
      }),
    lacking: (node, cids, signal) => replication.lacking(node, cids, { signal }),
    copy: (node, records, signal) => replication.copy(node, records, { signal }),
  });
  network.handle(COPIES_PROTOCOL, (_from, bytes) => copies.answer(bytes), {
    requestBytesMax: COPIES_REQUEST_BYTES_MAX,
    responseBytesMax: COPIES_ANSWER_BYTES_MAX,
    concurrentMax: COPIES_CONCURRENT_MAX,
  });
  network.onPeer(() => copies.wake());
  return copies;
}

/** Makes what looks after the disk of this node, and has others keep what lies on it alone. */
export function openUpkeep(
  member: Member,
  parts: Parameters<typeof openScrub>[1] & Parameters<typeof openSafekeeping>[1],
): { scrub: Scrub; safekeeping: Safekeeping } {
  return { scrub: openScrub(member, parts), safekeeping: openSafekeeping(member, parts) };
}

/** Makes what looks after the disk itself: records go back to the keeper of copies, the rest is fetched. */
function openScrub(
  { clock, logger }: Member,
  parts: {
    store: ChainReaderStore;
    blockstore: DurableBlockstore;
    links: BlockLinks;
    attachments: AttachmentKeeper;
    copies: CopyKeeper;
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
function openSafekeeping(
  { backend, keys, clock, logger }: Member,
  parts: { roster: Roster; network: Network; store: ChainReaderStore; disk: DiskSpace },
): Safekeeping {
  const { roster, network, store, disk } = parts;
  const safekeeping = new Safekeeping({
    backend,
    keys,
    clock,
    logger,
    rows: store,
    connected: () => network.connected(),
    othersNeeded: () => quorum(roster.members().length) - 1,
    require: (bytes) => disk.require(bytes),
    ask: (node, request, signal) =>
      network.request(node, SAFEKEEPING_PROTOCOL, encodeSafekeeping(request), {
        bytesMax: SAFEKEEPING_BYTES_MAX,
        signal,
      }),
  });
  network.handle(SAFEKEEPING_PROTOCOL, (from, bytes) => safekeeping.answer(from, bytes), {
    requestBytesMax: SAFEKEEPING_BYTES_MAX,
    responseBytesMax: SAFEKEEPING_BYTES_MAX,
    concurrentMax: SAFEKEEPING_CONCURRENT_MAX,
  });
  return safekeeping;
}

/** Makes what keeps the disk as the chain says. */
export function openRetention(
  parts: Pick<Parts, 'application' | 'proxy' | 'attachments' | 'copies' | 'unfinished'> & {
    store: ChainReaderStore;
    links: BlockLinks;
    blockstore: DurableBlockstore;
  },
  { clock, logger }: Member,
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
