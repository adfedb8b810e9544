/** Collects the nodes' answers to a committed key request, and removes the network's lock with them (SCHEME 12). */
import {
  combineUnlockAnswers,
  equalBytes,
  openUnlockAnswer,
  toHex,
  verifyUnlockAnswer,
  type OpenedUnlockAnswer,
} from '#crypto';
import {
  EMERGENCY_READER,
  epochAt,
  readKeyRequest,
  readNetworkKey,
  stateKeys,
  unlockContextOf,
  type EpochMember,
  type KeyRequest,
  type NetworkKey,
} from '#consensus/ledger';
import { ClientError } from '#node/api';
import type { Connection } from '../../network/connection.ts';
import { throwIfAborted, type CallOptions } from '../../network/transport/call-options.ts';
import {
  askCurrentHolders,
  assertThresholdMet,
  collectShares,
  type CollectedShares,
} from './collect-shares.ts';
import { withoutView } from '../../network/ledger/proven-view.ts';

/**
 * Tries to open an item's box with r*K and, for a box of the emergency service, with w. Either may be false, so it must test
 * the secret against its commitment, and return undefined if that fails.
 */
type OpenItem = (item: number, point: Uint8Array, innerKey: Uint8Array | undefined) => Uint8Array | undefined;

type Answer = OpenedUnlockAnswer & { readonly node: Uint8Array };

interface Unlocking {
  readonly request: KeyRequest;
  /** The network key, with those of its holders who are still members. */
  readonly sharing: NetworkKey & {
    readonly shares: readonly (EpochMember & { readonly node: Uint8Array })[];
  };
}

/**
 * Returns the result of `open` for each item of the request. Undefined means that the box is bad or missing,
 * although t answers are proven. Proofs are checked only if an item does not open; a node that lied is then
 * replaced and reported.
 * @param prepare work that `open` depends on, done while the nodes compute their answers
 * @throws ClientError `not-enough-conversions`, `not-found`
 */
export async function unlock(
  connection: Connection,
  requestId: Uint8Array,
  open: OpenItem,
  options: CallOptions,
  prepare?: () => Promise<void>,
): Promise<(Uint8Array | undefined)[]> {
  const { get } = await connection.state.read([stateKeys.keyRequest(requestId)], options);
  const request = readKeyRequest(get, requestId);
  if (request === undefined) throw new ClientError('not-found');
  const readAgain = (): Promise<Unlocking> => readHolders(connection, request, withoutView(options));
  return await askCurrentHolders(await readHolders(connection, request, options), readAgain, (unlocking) =>
    unlockWith(connection, unlocking, { open, prepare }, options),
  );
}

async function readHolders(
  { state }: Connection,
  request: KeyRequest,
  options: CallOptions,
): Promise<Unlocking> {
  const { get, height } = await state.read(
    [stateKeys.networkKey(request.networkKey), stateKeys.schedule()],
    options,
  );
  const key = readNetworkKey(get, request.networkKey);
  if (key === undefined) throw new ClientError('not-found');
  const shares = epochAt(get, height + 1)
    .members.filter(({ id }) => key.holders.some((holder) => equalBytes(holder, id)))
    .map((member) => ({ ...member, node: member.id }));
  return { request, sharing: { ...key, shares } };
}

async function unlockWith(
  connection: Connection,
  unlocking: Unlocking,
  { open, prepare }: { open: OpenItem; prepare: (() => Promise<void>) | undefined },
  options: CallOptions,
): Promise<(Uint8Array | undefined)[]> {
  const { backend, chainId } = connection;
  const { request, sharing } = unlocking;
  const context = unlockContextOf(chainId, request, sharing);
  const isProven = (answer: Answer): boolean =>
    verifyUnlockAnswer(backend, context, sharing.commitments, answer);
  const openItem = (answers: readonly Answer[], item: number): Uint8Array | undefined => {
    const point = combineUnlockAnswers(backend, answers, item);
    if (point === undefined) return undefined;
    for (const innerKey of innerKeysOf(request, answers, item)) {
      const secret = open(item, point, innerKey);
      if (secret !== undefined) return secret;
    }
    return undefined;
  };

  const [unchecked] = await Promise.all([
    collectAnswers(connection, unlocking, () => true, options),
    prepare?.(),
  ]);
  assertThresholdMet(sharing, unchecked);
  const secrets = request.items.map((_, item) => openItem(unchecked.honest, item));
  const falseAnswers = secrets.includes(undefined)
    ? unchecked.honest.filter((answer) => !isProven(answer))
    : [];
  if (falseAnswers.length === 0) return secrets;

  const proven = await collectAnswers(connection, unlocking, isProven, options);
  await reportFalseAnswers(connection, request, [...falseAnswers, ...proven.lies], options);
  assertThresholdMet(sharing, proven);
  return secrets.map((secret, item) => secret ?? openItem(proven.honest, item));
}

/**
 * Returns the distinct candidates for w. No proof covers w, but at least one of the t answers comes from an
 * honest node.
 */
function innerKeysOf(
  { items }: KeyRequest,
  answers: readonly Answer[],
  item: number,
): Iterable<Uint8Array | undefined> {
  const reader = items[item]?.reader;
  if (reader === undefined || !equalBytes(reader, EMERGENCY_READER)) return [undefined];
  const keys = answers.flatMap(({ innerKeys }) => innerKeys[item] ?? []);
  return new Map(keys.map((key) => [toHex(key), key])).values();
}

function collectAnswers(
  connection: Connection,
  { request, sharing }: Unlocking,
  isAccepted: (answer: Answer) => boolean,
  options: CallOptions,
): Promise<CollectedShares<Answer, Answer>> {
  const { backend, chainId, keys } = connection;
  const context = unlockContextOf(chainId, request, sharing);
  const judge = (bytes: Uint8Array) => {
    const node = bytes.slice(0, 32);
    const holder = sharing.shares.find(({ id }) => equalBytes(id, node));
    const opened = holder && openUnlockAnswer(backend, context, holder, keys.seal, bytes.subarray(32));
    if (opened === undefined) return undefined;
    const answer = { ...opened, node };
    return isAccepted(answer) ? { node, index: answer.index, honest: answer } : { node, lie: answer };
  };
  return collectShares<Answer, Answer>(
    connection,
    { path: '/key-answers', json: { request: toHex(request.id) }, shared: sharing, judge },
    options,
  );
}

/**
 * Reports a node's first false answer on the ledger. A failed report must not block a carer's access to the
 * record.
 */
async function reportFalseAnswers(
  { evidence, submission }: Connection,
  { id: request }: KeyRequest,
  falseAnswers: readonly Answer[],
  options: CallOptions,
): Promise<void> {
  for (const { node, answer, signature } of falseAnswers) {
    if (!evidence.isNew(node)) continue;
    try {
      await submission.submit('evidence.unlock', { request, node, answer, signature }, options);
    } catch (error) {
      throwIfAborted(options);
      if (!(error instanceof ClientError)) throw error;
    }
  }
}
