import { faultBound, type Block } from '#consensus';
import type { Network, ProtocolId } from '../network/network.ts';
import { Backfill, BACKFILL_PROTOCOL, BACKFILL_REQUEST_BYTES_MAX, serveBackfill } from '../sync/backfill.ts';
import { LagDetector } from '../sync/lag-detector.ts';
import { PEER_MESSAGE_BYTES_MAX, RANGE_BYTES_MAX } from '../consensus/messages.ts';
import {
  serveStateDiffs,
  STATE_DIFF_REQUEST_BYTES_MAX,
  STATE_DIFF_RESPONSE_BYTES_MAX,
  StateDiffSync,
} from '../sync/state-diff-sync.ts';
import {
  SNAPSHOT_PROTOCOL,
  SNAPSHOT_REQUEST_BYTES_MAX,
  SNAPSHOT_RESPONSE_BYTES_MAX,
  transferMsMax,
} from '../sync/snapshot-protocol.ts';
import { SnapshotServer } from '../sync/snapshot-server.ts';
import { SnapshotSync } from '../sync/snapshot-sync.ts';
import type { LedgerApplication } from '../ledger/ledger-application.ts';
import type { RestartableDriver } from '../consensus/restartable-driver.ts';
import type { ServingGate } from '../retention/serving-gate.ts';
import type { DiskSpace, LedgerStore } from '#storage';
import type { NodeContext } from './node-context.ts';
import type { PeerRoster } from '../network/roster.ts';

const STATE_DIFF_PROTOCOL = '/phr/changes/1.0.0';
/**
 * Maximum concurrent requests. It is low because each response reads up to several megabytes from the disk.
 */
const CONCURRENT_MAX = 8;
const ASK_TIMEOUT_MS = 20_000;
/** Progress does not postpone this timeout, because a node that is catching up can execute the blocks itself. */
const STATE_DIFF_TIMEOUT_MS = 5_000;

interface Init {
  readonly application: LedgerApplication;
  readonly store: LedgerStore;
  readonly network: Network;
  readonly roster: PeerRoster;
  readonly gate: ServingGate;
  readonly disk: DiskSpace;
  readonly driver: () => RestartableDriver;
  /** Components that walk the chain and wait for backfilled blocks. */
  readonly walkers: () => readonly { wake(): void }[];
  readonly onBackfilled: (block: Block) => void;
}

export interface SyncComponents {
  readonly snapshotSync: SnapshotSync;
  readonly lagDetector: LagDetector;
  readonly backfill: Backfill;
  readonly snapshotServer: SnapshotServer;
  readonly stateDiffSync: StateDiffSync;
}

/** Creates both sides of catching up: serving snapshots, state differences and old blocks, and fetching them. */
export function openSync(context: NodeContext, init: Init): SyncComponents {
  const { application, store, network, roster, gate, disk, driver, walkers } = init;
  const onBlocks = (): void => walkers().forEach((one) => one.wake());
  const snapshotServer = new SnapshotServer({ application, clock: context.clock });
  serve(network, SNAPSHOT_PROTOCOL, (request) => snapshotServer.answer(request), {
    requestBytesMax: SNAPSHOT_REQUEST_BYTES_MAX,
    responseBytesMax: SNAPSHOT_RESPONSE_BYTES_MAX,
  });
  serve(network, BACKFILL_PROTOCOL, (request) => serveBackfill(application, request), {
    requestBytesMax: BACKFILL_REQUEST_BYTES_MAX,
    responseBytesMax: PEER_MESSAGE_BYTES_MAX,
  });
  const parts = { ...context, application, store, peers: () => network.connected() };
  const backfill = new Backfill({
    ...parts,
    ask: createRequester(network, BACKFILL_PROTOCOL, PEER_MESSAGE_BYTES_MAX),
    onVerified: init.onBackfilled,
    onBlocks,
  });
  // A node does not vote while it waits for these blocks, so they must arrive as fast as a snapshot.
  const blocksFrom = (peer: Uint8Array, height: number) =>
    backfill.blocksFrom(peer, height, AbortSignal.timeout(transferMsMax(RANGE_BYTES_MAX)));
  const snapshotSync = new SnapshotSync({
    ...parts,
    needed: () => Math.min(roster.peers().length - 1, faultBound(roster.members().length) + 1),
    ask: createRequester(network, SNAPSHOT_PROTOCOL, SNAPSHOT_RESPONSE_BYTES_MAX),
    blocksFrom,
  });
  const lagDetector = new LagDetector({
    ...parts,
    snapshotSync,
    blocksFrom,
    newest: () => newestOf(init),
    requireDisk: (bytes) => disk.require(bytes),
    whilePaused: (work) =>
      driver().pauseWhile(async () => {
        gate.close();
        await backfill.stop();
        await work();
        backfill.start();
      }),
  });
  return {
    snapshotSync,
    lagDetector,
    backfill,
    snapshotServer,
    stateDiffSync: openStateDiffSync(context, init),
  };
}

/** A height that the network is known to have reached. */
function newestOf({ driver, roster }: Init): number {
  const heights = driver()
    .status()
    .lastSeen.map(({ height }) => height)
    .toSorted((a, b) => b - a);
  // At least one of the f+1 highest claims is honest.
  return heights[faultBound(roster.members().length)] ?? 0;
}

function openStateDiffSync({ clock, logger }: NodeContext, init: Init): StateDiffSync {
  const { application, store, network } = init;
  serve(network, STATE_DIFF_PROTOCOL, (request) => serveStateDiffs(store.stateRows, request), {
    requestBytesMax: STATE_DIFF_REQUEST_BYTES_MAX,
    responseBytesMax: STATE_DIFF_RESPONSE_BYTES_MAX,
  });
  const ask = createRequester(network, STATE_DIFF_PROTOCOL, STATE_DIFF_RESPONSE_BYTES_MAX);
  return new StateDiffSync({
    application,
    clock,
    logger,
    newest: () => newestOf(init),
    peers: () => network.connected(),
    ask: (peer, request) => ask(peer, request, AbortSignal.timeout(STATE_DIFF_TIMEOUT_MS)),
  });
}

function serve(
  network: Network,
  protocol: ProtocolId,
  answer: (request: Uint8Array) => Uint8Array,
  limits: { requestBytesMax: number; responseBytesMax: number },
): void {
  const options = { ...limits, concurrentMax: CONCURRENT_MAX };
  network.handle(protocol, async (_from, request) => answer(request), options);
}

const createRequester =
  (network: Network, protocol: ProtocolId, bytesMax: number) =>
  (peer: Uint8Array, request: Uint8Array, signal?: AbortSignal): Promise<Uint8Array> =>
    network.request(peer, protocol, request, {
      bytesMax,
      timeoutMs: ASK_TIMEOUT_MS,
      ...(signal && { signal }),
    });
