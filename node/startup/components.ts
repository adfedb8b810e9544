import { join } from 'node:path';
import { DOMAIN, signTagged, verifyTagged } from '#crypto';
import type { CID } from '#crypto';
import { decodeBlock, quorum } from '#consensus';
import { hashTransaction, storedHashOf } from '#consensus/ledger';
import type { CopyKeeper, Safekeeping, Scrub } from '#node/replication';
import { createNetwork, createReplication, namedRecord } from '#node/network';
import type { Network, RecordDag, Replication } from '#node/network';
import { Proxy, Resharer } from '#node/proxy';
import {
  AttachmentKeeper,
  BlockLinks,
  createConsensusDriver,
  judgingInParts,
  errorCode,
  inSlices,
  LedgerApplication,
  RestingDriver,
  ServingGate,
  TRANSACTIONS_TOPIC,
  UnfinishedBlocks,
  withBlocks,
} from '#node/runtime';
import type {
  BlockRetention,
  Clock,
  ConsensusDriver,
  ConsensusPorts,
  DirectoryLists,
  RecordLog,
  TransactionRelay,
} from '#node/runtime';
import { Hardener, IdentityOracle } from '#node/services';
import type { DirectoryService } from '#node/services';
import { DiskSpace, openBlockstore, openJournal, openLedgerStore } from '#storage';
import type { DurableBlockstore, LedgerStore } from '#storage';
import { EVIDENCE_TOPIC, EvidenceRelay } from '../evidence/evidence-relay.ts';
import type { Member } from './node-context.ts';
import { openCopies, openRetention, openUpkeep } from './replication-components.ts';
import { openJoining } from './sync-components.ts';
import type { JoiningParts } from './sync-components.ts';
import { openLists } from './index-components.ts';
import { openGathering, openRelay } from './mempool-components.ts';
import { Roster, withId } from '../network/roster.ts';
import { RulesTalk } from '../network/version-exchange.ts';
import { nodeVersion } from '../version.ts';

/** The parts of a node, made but not started. */
export interface Parts extends JoiningParts {
  readonly store: LedgerStore;
  readonly application: LedgerApplication;
  readonly network: Network;
  readonly driver: ConsensusDriver;
  readonly relay: TransactionRelay;
  readonly replication: Replication;
  readonly attachments: AttachmentKeeper;
  readonly retention: BlockRetention;
  readonly recordLog: RecordLog;
  readonly directory: DirectoryService;
  readonly directoryLists: DirectoryLists;
  readonly unfinished: UnfinishedBlocks;
  readonly copies: CopyKeeper;
  readonly scrub: Scrub;
  readonly safekeeping: Safekeeping;
  readonly disk: DiskSpace;
  readonly proxy: Proxy;
  readonly oracle: IdentityOracle;
  readonly hardener: Hardener;
  readonly evidence: EvidenceRelay;
  readonly resharer: Resharer;
  readonly roster: Roster;
  readonly rules: RulesTalk;
  /** Closes what is open on disk, after writes under way. */
  readonly files: AsyncDisposableStack;
}

/** Opens what lies on disk and wires it to the network. @throws StartRefused, StorageError */
export async function openParts(member: Member): Promise<Parts> {
  const { dataDir } = member.config;
  await using files = new AsyncDisposableStack();
  const store = files.adopt(openLedgerStore(join(dataDir, 'ledger')), (it) => it.close());
  const links = new BlockLinks(store);
  const isErased = (digest: Uint8Array): boolean => links.isErased(digest);
  const blockstore = await openBlockstore(join(dataDir, 'blocks'), { isErased });
  files.defer(() => blockstore.close());
  const journal = files.adopt(openJournal(join(dataDir, 'journal')), (it) => it.close());
  const { clock, logger } = member;
  const rulesKnownBy = (node: Uint8Array): number | undefined => rules.heard(node)?.rules;
  const application = new LedgerApplication({ ...member, store, now: () => clock.now(), rulesKnownBy });
  const roster = new Roster(member, application);
  const gate = new ServingGate(() => driver.freshness().statements >= quorum(roster.members().length));
  const network = await openNetwork(member, roster, blockstore, gate);
  const rules = openRules(member, { application, network, roster });
  const walkers = () => [retention, copies, lists.recordLog, lists.directoryLists];
  const disk = new DiskSpace(dataDir);
  const later = { driver: () => driver, walkers };
  const joining = openJoining(member, { application, store, network, roster, gate, disk, ...later });
  const gathering = openGathering(member, { application, files }, () => driver.notifyWork());
  const hasWork = (): boolean => application.hasWork() && !gathering.isOn();
  const judging = { ...judgingInParts(application, joining.changes), hasWork };
  const driver = openDriver(member, { application: judging, network, journal });
  const relay = openRelay(member, { files, store, application, network, driver, roster, gathering });
  const attachments = openAttachments(member, { store, network, isErased });
  // The same that lets this node serve: it has seen what a quorum has, and has gone through all of it.
  const isSettled = (): boolean => gate.isOpen() && retention.settled();
  const remove = (cid: CID): Promise<void> => blockstore.delete(cid);
  const unfinished = new UnfinishedBlocks({ store, links, clock, logger, isSettled, delete: remove });
  const signed = (records: RecordDag['records']) => noteSigned({ copies, retention }, records, clock);
  const replication = openReplication(member, { roster, blockstore, network, unfinished, disk, signed });
  const evidence = openEvidence(member, { application, store, network, driver });
  const proxy = openProxy(member, { roster, application, network, driver, evidence, store });
  const oracle = new IdentityOracle({ ...member, state: () => application.state, rows: store });
  const hardener = new Hardener(member);
  const { past } = joining;
  // Two long walks: what people read comes first.
  const blockAt = (at: number) => (past.isWhole ? application.blockAt(at) : undefined);
  const kept = { store: withBlocks(store, blockAt), links, blockstore };
  const copies = openCopies(member, { ...kept, roster, application, network, replication, gate });
  const upkeep = openUpkeep(member, { ...kept, attachments, copies, roster, network, disk });
  const retention = openRetention({ ...kept, application, proxy, attachments, copies, unfinished }, member);
  gate.watch(retention);
  const lists = openLists(member, { application, store, network });
  const resharer = openResharer(member, { application, network, replication, relay });
  return {
    store,
    application,
    network,
    driver,
    relay,
    replication,
    attachments,
    retention,
    ...lists,
    ...joining,
    unfinished,
    copies,
    ...upkeep,
    disk,
    proxy,
    oracle,
    hardener,
    evidence,
    resharer,
    roster,
    rules,
    files: files.move(),
  };
}

/** A receipt is out: its records count as held here, and their bodies belong to them, also when they were committed long ago. */
async function noteSigned(
  { copies, retention }: Pick<Parts, 'copies' | 'retention'>,
  records: RecordDag['records'],
  clock: Clock,
): Promise<void> {
  const step = inSlices(clock);
  for (const { recordId, header } of records) {
    await step();
    await copies.stored(recordId);
    await retention.seen(header);
  }
}

function openEvidence(
  member: Member,
  parts: Pick<Parts, 'application' | 'store' | 'network' | 'driver'>,
): EvidenceRelay {
  const { application, store, network, driver } = parts;
  const evidence = new EvidenceRelay({
    ...member,
    application,
    store,
    publish: (bytes) => network.gossip.publish(EVIDENCE_TOPIC, bytes),
    notifyWork: () => driver.notifyWork(),
  });
  driver.onEvidence((votes) => evidence.equivocation(votes));
  driver.onFork((fork) => evidence.forked(fork));
  return evidence;
}

function openAttachments(
  { clock, logger }: Member,
  {
    store,
    network: { blocks },
    isErased,
  }: Pick<Parts, 'store' | 'network'> & { isErased: (digest: Uint8Array) => boolean },
): AttachmentKeeper {
  return new AttachmentKeeper({
    store,
    clock,
    logger,
    has: (cid) => blocks.has(cid),
    isErased: (cid) => isErased(cid.multihash.digest),
    fetch: async (cid, signal) => blocks.put(cid, await blocks.get(cid, { signal })),
  });
}

function openRules(
  { keys, clock }: Member,
  { application, network, roster }: Pick<Parts, 'application' | 'network' | 'roster'>,
): RulesTalk {
  const own = { rules: application.rules.known, release: nodeVersion };
  return new RulesTalk({ self: keys.id, own, network, peers: () => roster.members(), clock });
}

function openNetwork(
  member: Member,
  roster: Roster,
  blockstore: DurableBlockstore,
  gate: ServingGate,
): Promise<Network> {
  const { config, keys, logger } = member;
  return createNetwork({
    peerSeed: keys.peerSeed,
    listen: config.listen,
    members: () => roster.peers(),
    self: keys.id,
    blockstore,
    topics: [TRANSACTIONS_TOPIC, EVIDENCE_TOPIC],
    logger,
    // Ciphertext is for every member: any of them may have to serve, search or convert it. Strangers never get here.
    // Nothing goes out before this node has caught up: it may hold what the others have erased while it was away.
    authorizeBlock: (node) => gate.isOpen() && withId(roster.peers(), node) !== undefined,
    limits: { requestTimeoutMs: config.limits.peerRequestTimeoutMs },
  });
}

function openDriver(
  member: Member,
  parts: Pick<ConsensusPorts, 'application' | 'journal'> & Pick<Parts, 'network'>,
): RestingDriver {
  const { backend, keys, chainId, clock, logger } = member;
  const { application, journal, network } = parts;
  const ports: ConsensusPorts = {
    application,
    journal,
    backend,
    identity: { id: keys.id, publicKey: keys.validator.publicKey, secretKey: keys.validator.secretKey },
    chainId,
    clock,
    isNewKey: member.takeUnused(),
    transport: network.direct,
    logger,
  };
  return new RestingDriver(() => createConsensusDriver(ports));
}

function openReplication(
  member: Member,
  {
    roster,
    blockstore,
    network,
    unfinished,
    disk,
    signed,
  }: Pick<Parts, 'roster' | 'network' | 'unfinished' | 'disk'> & {
    blockstore: DurableBlockstore;
    signed: (records: RecordDag['records']) => Promise<void>;
  },
): Replication {
  const { backend, keys, chainId, logger } = member;
  return createReplication({
    network,
    self: keys.id,
    nodes: () => roster.members().map(({ id }) => id),
    chainId,
    blockstore,
    recordOf: namedRecord,
    storedHashOf,
    custody: {
      take: async (blocks) => {
        await disk.require(blocks.reduce((sum, { bytes }) => sum + bytes.length, 0));
        unfinished.stage(blocks);
      },
      promise: (cids) => unfinished.promise(cids),
      // The receipt is out; what fails here is found again when the disk is looked at next.
      signed: (records) => {
        signed(records).catch((error: unknown) =>
          logger.debug({ code: errorCode(error) }, 'copies-not-noted'),
        );
      },
      undisturbed: (run) => unfinished.undisturbed(run),
    },
    signReceipt: (storedHash) => signTagged(backend, DOMAIN.receipt, storedHash, keys.validator.secretKey),
    verifyReceipt: (node, storedHash, signature) => {
      const key = withId(roster.members(), node)?.validatorKey;
      return key !== undefined && verifyTagged(backend, DOMAIN.receipt, storedHash, signature, key);
    },
    logger,
  });
}

function openProxy(
  member: Member,
  {
    roster,
    application,
    network,
    driver,
    evidence,
    store,
  }: Pick<Parts, 'roster' | 'application' | 'network' | 'driver' | 'evidence' | 'store'>,
): Proxy {
  const { backend, keys, chainId, clock, genesis } = member;
  return new Proxy({
    backend,
    keys,
    chainId,
    clock,
    head: () => ({ ...headOf(application), state: application.state }),
    isForked: () => evidence.fork !== undefined,
    fresh: () => driver.freshness().statements >= quorum(roster.members().length),
    accessWindowHeights: genesis.parameters.accessWindowHeights,
    fetchBlock: (cid, signal) => network.blocks.get(cid, { signal }),
    refusalStore: store,
  });
}

/** A node's own transactions go the way of its people's: durable here until a block has them. */
function openResharer(
  member: Member,
  {
    application,
    network,
    replication,
    relay,
  }: Pick<Parts, 'application' | 'network' | 'replication' | 'relay'>,
): Resharer {
  return new Resharer({
    ...member,
    head: () => ({ ...headOf(application), state: application.state }),
    timeAt: (height) => {
      const known = application.blockAt(height);
      return known === undefined ? 0 : decodeBlock(known.block).header.time;
    },
    fetchBlock: (cid, signal) => network.blocks.get(cid, { signal }),
    spread: async (boxes, signal) => {
      for (const { cid, bytes } of boxes) await network.blocks.put(cid, bytes);
      if (boxes.length > 0)
        await replication.spread(
          boxes.map(({ cid }) => cid),
          { signal },
        );
    },
    submit: async (wire, signal) => {
      const settled = application.mempool.wait(hashTransaction(wire), signal);
      const { kind } = relay.submit(wire);
      if (kind === 'new' || kind === 'known') await settled;
    },
  });
}

function headOf(application: LedgerApplication): { height: number; timeMs: number; hash: Uint8Array } {
  const { height, time, hash } = application.head();
  return { height, timeMs: time, hash };
}
