import { faultBound } from '#consensus';
import type { Network, ProtocolId } from '#node/network';
import {
  answerChanges,
  answerPast,
  CHANGES_ANSWER_BYTES_MAX,
  CHANGES_REQUEST_BYTES_MAX,
  ChangesAhead,
  Joining,
  PAST_PROTOCOL,
  PAST_REQUEST_BYTES_MAX,
  PastBlocks,
  Returning,
  STATE_ANSWER_BYTES_MAX,
  STATE_PROTOCOL,
  STATE_REQUEST_BYTES_MAX,
  StateOffers,
  WIRE_BYTES_MAX,
} from '#node/runtime';
import type { LedgerApplication, RestingDriver, ServingGate } from '#node/runtime';
import type { DiskSpace, LedgerStore } from '#storage';
import type { Member } from './node-context.ts';
import type { Roster } from '../network/roster.ts';

const CHANGES_PROTOCOL = '/phr/changes/1.0.0';
/** Each answer is up to some megabytes that come from the disk. */
const CONCURRENT_MAX = 8;
const ASK_TIMEOUT_MS = 20_000;
/** A node that catches up executes blocks by itself rather than wait for long. */
const CHANGES_TIMEOUT_MS = 5_000;

interface Init {
  readonly application: LedgerApplication;
  readonly store: LedgerStore;
  readonly network: Network;
  readonly roster: Roster;
  readonly gate: ServingGate;
  readonly disk: DiskSpace;
  readonly driver: () => RestingDriver;
  /** Who goes through the chain, and waits for older blocks. */
  readonly walkers: () => readonly { wake(): void }[];
}

export interface JoiningParts {
  readonly joining: Joining;
  readonly returning: Returning;
  readonly past: PastBlocks;
  readonly offers: StateOffers;
  readonly changes: ChangesAhead;
}

/** Lets members that lack the ledger, or the end of it, have it from this node, and makes what takes it from them. */
export function openJoining(member: Member, init: Init): JoiningParts {
  const { application, store, network, roster, gate, disk, driver, walkers } = init;
  const onBlocks = (): void => walkers().forEach((one) => one.wake());
  const offers = new StateOffers({ application, clock: member.clock });
  serve(network, STATE_PROTOCOL, (request) => offers.answer(request), {
    requestBytesMax: STATE_REQUEST_BYTES_MAX,
    responseBytesMax: STATE_ANSWER_BYTES_MAX,
  });
  serve(network, PAST_PROTOCOL, (request) => answerPast(application, request), {
    requestBytesMax: PAST_REQUEST_BYTES_MAX,
    responseBytesMax: WIRE_BYTES_MAX,
  });
  const parts = { ...member, application, store, peers: () => network.connected() };
  const past = new PastBlocks({ ...parts, ask: asking(network, PAST_PROTOCOL, WIRE_BYTES_MAX), onBlocks });
  const blocksFrom = (peer: Uint8Array, height: number) => past.blocksFrom(peer, height);
  const joining = new Joining({
    ...parts,
    needed: () => Math.min(roster.peers().length - 1, faultBound(roster.members().length) + 1),
    ask: asking(network, STATE_PROTOCOL, STATE_ANSWER_BYTES_MAX),
    blocksFrom,
  });
  const returning = new Returning({
    ...parts,
    joining,
    blocksFrom,
    newest: () => newestOf(init),
    requireDisk: (bytes) => disk.require(bytes),
    resting: (work) =>
      driver().rest(async () => {
        gate.close();
        await past.stop();
        await work();
        past.start();
      }),
  });
  return { joining, returning, past, offers, changes: openChanges(member, init) };
}

/** The height that the network has surely reached. */
function newestOf({ driver, roster }: Init): number {
  const heights = driver()
    .status()
    .lastSeen.map(({ height }) => height)
    .toSorted((a, b) => b - a);
  // One of so many is honest.
  return heights[faultBound(roster.members().length)] ?? 0;
}

function openChanges({ clock, logger }: Member, init: Init): ChangesAhead {
  const { application, store, network } = init;
  serve(network, CHANGES_PROTOCOL, (request) => answerChanges(store.stateRows, request), {
    requestBytesMax: CHANGES_REQUEST_BYTES_MAX,
    responseBytesMax: CHANGES_ANSWER_BYTES_MAX,
  });
  return new ChangesAhead({
    application,
    clock,
    logger,
    newest: () => newestOf(init),
    peers: () => network.connected(),
    ask: asking(network, CHANGES_PROTOCOL, CHANGES_ANSWER_BYTES_MAX, CHANGES_TIMEOUT_MS),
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

const asking =
  (network: Network, protocol: ProtocolId, bytesMax: number, timeoutMs = ASK_TIMEOUT_MS) =>
  (peer: Uint8Array, request: Uint8Array): Promise<Uint8Array> =>
    network.request(peer, protocol, request, { bytesMax, timeoutMs });
