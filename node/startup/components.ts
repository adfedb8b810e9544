import { join } from 'node:path';
import { DOMAIN, signTagged, verifyTagged, type CID } from '#crypto';
import { decodeBlock, quorum } from '#consensus';
import { hashTransaction, storedHashOf } from '#consensus/ledger';
import type { PeerBackup } from '../backup/peer-backup.ts';
import type { ReplicaRepair } from '../replication/replica-repair.ts';
import type { Scrub } from '../replication/scrub.ts';
import { createNetwork } from '../network/create-network.ts';
import { createReplication, type Replication } from '../replication/replication.ts';
import { summarizeRecordHeader, type RecordDag } from '../replication/record-dag.ts';
import type { Network } from '../network/network.ts';
import { ReencryptionProxy } from '../proxy/reencryption-proxy.ts';
import { Resharer } from '../proxy/resharer.ts';
import { AttachmentFetcher } from '../replication/attachment-fetcher.ts';
import { BlockReferences } from '../retention/block-references.ts';
import { createConsensusDriver } from '../consensus/driver.ts';
import { createTimeSlicer, type Clock } from '../runtime/clock.ts';
import { errorCode } from '../runtime/logger.ts';
import { LedgerApplication } from '../ledger/ledger-application.ts';
import { PendingUploads } from '../retention/pending-uploads.ts';
import { RestartableDriver } from '../consensus/restartable-driver.ts';
import { ServingGate } from '../retention/serving-gate.ts';
import { TRANSACTIONS_TOPIC, type TransactionRelay } from '../mempool/transaction-relay.ts';
import { withBlockSource } from '../ledger/block-cache.ts';
import { withTimeSlicedValidation } from '../ledger/time-sliced-validation.ts';
import type { BlockRetention } from '../retention/block-retention.ts';
import type { ConsensusDriver, ConsensusPorts } from '../consensus/ports.ts';
import type { DirectoryLists } from '../indexes/directory-lists.ts';
import type { RecordLog } from '../indexes/record-log.ts';
import { IdentityOracle } from '../services/identity-oracle.ts';
import { PassphraseHardener } from '../services/passphrase-hardening.ts';
import type { DirectoryService } from '../services/directory-service.ts';
import {
  DiskSpace,
  openBlockstore,
  openJournal,
  openLedgerStore,
  type DurableBlockstore,
  type LedgerStore,
} from '#storage';
import { EVIDENCE_TOPIC, EvidenceRelay } from '../evidence/evidence-relay.ts';
import type { NodeContext } from './node-context.ts';
import { openMaintenance, openReplicaRepair, openRetention } from './replication-components.ts';
import { openSync, type SyncComponents } from './sync-components.ts';
import { openIndexes } from './index-components.ts';
import { openBatchLinger, openTransactionRelay } from './mempool-components.ts';
import { findById, PeerRoster } from '../network/roster.ts';
import { VersionExchange } from '../network/version-exchange.ts';
import { nodeVersion } from '../version.ts';

/** The parts of a node, made but not started. */
export interface NodeComponents extends SyncComponents {
  readonly store: LedgerStore;
  readonly application: LedgerApplication;
  readonly network: Network;
  readonly driver: ConsensusDriver;
  readonly relay: TransactionRelay;
  readonly replication: Replication;
  readonly attachments: AttachmentFetcher;
  readonly retention: BlockRetention;
  readonly recordLog: RecordLog;
  readonly directory: DirectoryService;
  readonly directoryLists: DirectoryLists;
  readonly unfinished: PendingUploads;
  readonly copies: ReplicaRepair;
  readonly scrub: Scrub;
  readonly safekeeping: PeerBackup;
  readonly disk: DiskSpace;
  readonly proxy: ReencryptionProxy;
  readonly oracle: IdentityOracle;
  readonly hardener: PassphraseHardener;
  readonly evidence: EvidenceRelay;
  readonly resharer: Resharer;
  readonly roster: PeerRoster;
  readonly rules: VersionExchange;
  /** Closes what is open on disk, after writes under way. */
  readonly files: AsyncDisposableStack;
}

/** Opens what lies on disk and wires it to the network. @throws StartRefused, StorageError */
export async function openComponents(member: NodeContext): Promise<NodeComponents> {
  const { dataDir } = member.config;
  await using files = new AsyncDisposableStack();
  const store = files.adopt(openLedgerStore(join(dataDir, 'ledger')), (it) => it.close());
  const links = new BlockReferences(store);
  const isErased = (digest: Uint8Array): boolean => links.isErased(digest);
  const blockstore = await openBlockstore(join(dataDir, 'blocks'), { isErased });
  files.defer(() => blockstore.close());
  const journal = files.adopt(openJournal(join(dataDir, 'journal')), (it) => it.close());
  const { clock, logger } = member;
  const rulesKnownBy = (node: Uint8Array): number | undefined => rules.heard(node)?.rules;
  const application = new LedgerApplication({ ...member, store, now: () => clock.now(), rulesKnownBy });
  const roster = new PeerRoster(member, application);
  const gate = new ServingGate(() => driver.freshness().statements >= quorum(roster.members().length));
  const network = await openNetwork(member, roster, blockstore, gate);
  const rules = openVersionExchange(member, { application, network, roster });
  const walkers = () => [retention, copies, lists.recordLog, lists.directoryLists];
  const disk = new DiskSpace(dataDir);
  const later = { driver: () => driver, walkers };
  const joining = openSync(member, { application, store, network, roster, gate, disk, ...later });
  const gathering = openBatchLinger(member, { application, files }, () => driver.notifyWork());
  const hasWork = (): boolean => application.hasWork() && !gathering.isOn();
  const judging = { ...withTimeSlicedValidation(application, joining.changes), hasWork };
  const driver = openDriver(member, { application: judging, network, journal });
  const relay = openTransactionRelay(member, {
    files,
    store,
    application,
    network,
    driver,
    roster,
    gathering,
  });
  const attachments = openAttachments(member, { store, network, isErased });
  // The same that lets this node serve: it has seen what a quorum has, and has gone through all of it.
  const isSettled = (): boolean => gate.isOpen() && retention.settled();
  const remove = (cid: CID): Promise<void> => blockstore.delete(cid);
  const unfinished = new PendingUploads({ store, links, clock, logger, isSettled, delete: remove });
  const signed = (records: RecordDag['records']) =>
    recordSignedReceipt({ copies, retention }, records, clock);
  const replication = openReplication(member, { roster, blockstore, network, unfinished, disk, signed });
  const evidence = openEvidence(member, { application, store, network, driver });
  const proxy = openProxy(member, { roster, application, network, driver, evidence, store });
  const oracle = new IdentityOracle({ ...member, state: () => application.state, rows: store });
  const hardener = new PassphraseHardener(member);
  const { past } = joining;
  // Two long walks: what people read comes first.
  const blockAt = (at: number) => (past.isWhole ? application.blockAt(at) : undefined);
  const kept = { store: withBlockSource(store, blockAt), links, blockstore };
  const copies = openReplicaRepair(member, { ...kept, roster, application, network, replication, gate });
  const upkeep = openMaintenance(member, { ...kept, attachments, copies, roster, network, disk });
  const retention = openRetention({ ...kept, application, proxy, attachments, copies, unfinished }, member);
  gate.watch(retention);
  const lists = openIndexes(member, { application, store, network });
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
async function recordSignedReceipt(
  { copies, retention }: Pick<NodeComponents, 'copies' | 'retention'>,
  records: RecordDag['records'],
  clock: Clock,
): Promise<void> {
  const step = createTimeSlicer(clock);
  for (const { recordId, header } of records) {
    await step();
    await copies.stored(recordId);
    await retention.seen(header);
  }
}

function openEvidence(
  member: NodeContext,
  parts: Pick<NodeComponents, 'application' | 'store' | 'network' | 'driver'>,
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
  { clock, logger }: NodeContext,
  {
    store,
    network: { blocks },
    isErased,
  }: Pick<NodeComponents, 'store' | 'network'> & { isErased: (digest: Uint8Array) => boolean },
): AttachmentFetcher {
  return new AttachmentFetcher({
    store,
    clock,
    logger,
    has: (cid) => blocks.has(cid),
    isErased: (cid) => isErased(cid.multihash.digest),
    fetch: async (cid, signal) => blocks.put(cid, await blocks.get(cid, { signal })),
  });
}

function openVersionExchange(
  { keys, clock }: NodeContext,
  { application, network, roster }: Pick<NodeComponents, 'application' | 'network' | 'roster'>,
): VersionExchange {
  const own = { rules: application.rules.known, release: nodeVersion };
  return new VersionExchange({ self: keys.id, own, network, peers: () => roster.members(), clock });
}

function openNetwork(
  member: NodeContext,
  roster: PeerRoster,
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
    authorizeBlock: (node) => gate.isOpen() && findById(roster.peers(), node) !== undefined,
    limits: { requestTimeoutMs: config.limits.peerRequestTimeoutMs },
  });
}

function openDriver(
  member: NodeContext,
  parts: Pick<ConsensusPorts, 'application' | 'journal'> & Pick<NodeComponents, 'network'>,
): RestartableDriver {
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
  return new RestartableDriver(() => createConsensusDriver(ports));
}

function openReplication(
  member: NodeContext,
  {
    roster,
    blockstore,
    network,
    unfinished,
    disk,
    signed,
  }: Pick<NodeComponents, 'roster' | 'network' | 'unfinished' | 'disk'> & {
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
    recordOf: summarizeRecordHeader,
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
      const key = findById(roster.members(), node)?.validatorKey;
      return key !== undefined && verifyTagged(backend, DOMAIN.receipt, storedHash, signature, key);
    },
    logger,
  });
}

function openProxy(
  member: NodeContext,
  {
    roster,
    application,
    network,
    driver,
    evidence,
    store,
  }: Pick<NodeComponents, 'roster' | 'application' | 'network' | 'driver' | 'evidence' | 'store'>,
): ReencryptionProxy {
  const { backend, keys, chainId, clock, genesis } = member;
  return new ReencryptionProxy({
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
  member: NodeContext,
  {
    application,
    network,
    replication,
    relay,
  }: Pick<NodeComponents, 'application' | 'network' | 'replication' | 'relay'>,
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
