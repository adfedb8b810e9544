import { decode, equalBytes, expectList, toHex } from '#crypto';
import type { Header } from '#consensus';
import { decodeTransaction, verifyTransactionInclusion, type Transaction } from '#consensus/ledger';
import {
  assertProof,
  ClientError,
  ERASURE_LANE,
  expectProofBytes,
  LOG_ANCHORS_MAX,
  LOG_ANSWER_BYTES_MAX,
  LOG_BYTES_MAX,
  parseCommittedTransaction,
  type CommittedTransaction,
  type LaneRange,
} from '#node/api';
import type { Connection } from '../../network/connection.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { LogBatcher } from './log-batcher.ts';

/** A rough size of one record in the log, which gives a long response more time on a slow connection. */
const RECORD_BYTES = 1024;

/** Fetches anchors from a patient's record log without verifying them; see `verifyLogTransaction`. */
export async function fetchAnchors(
  { api, state }: Connection,
  patient: Uint8Array,
  ranges: readonly LaneRange[],
  options: CallOptions,
  batcher?: LogBatcher,
): Promise<CommittedTransaction[]> {
  const lanes = ranges.map(({ writer, from, to }) => ({ writer: toHex(writer), from, to }));
  const json = { patient: toHex(patient), lanes };
  const records = ranges.reduce(
    (sum, { writer, from, to }) => sum + (equalBytes(writer, ERASURE_LANE) ? 0 : to - from),
    0,
  );
  const lineBytes = Math.min(LOG_BYTES_MAX, records * RECORD_BYTES);
  const askAlone = async (): Promise<unknown> => {
    const bytes = await api.bytes(
      { method: 'POST', path: '/log', json, lineBytes },
      LOG_ANSWER_BYTES_MAX,
      options,
    );
    return withProofErrors(() => decode(bytes, LOG_ANSWER_BYTES_MAX));
  };
  // Only a job that covers many patients waits to batch its queries.
  const answer = (options.known && (await batcher?.ask(json, options))) ?? (await askAlone());
  const anchors = withProofErrors(() =>
    expectList(answer, 0, LOG_ANCHORS_MAX, 'anchors').map((anchor) =>
      parseCommittedTransaction(decode(expectProofBytes(anchor), LOG_ANSWER_BYTES_MAX)),
    ),
  );
  await state.expect(anchors);
  return anchors;
}

/** The heads verified for one response. Many anchors share a head. */
export type VerifiedHeadCache = Map<string, Promise<Header>>;

/**
 * Verifies that a transaction is in a certified block, and decodes it.
 * @throws ClientError `proof-invalid`
 */
export async function verifyLogTransaction(
  { chainId, state }: Connection,
  { transaction: wire, header, certificate, place }: CommittedTransaction,
  heads: VerifiedHeadCache,
  options: CallOptions,
): Promise<{ readonly transaction: Transaction; readonly height: number; readonly timeMs: number }> {
  const name = `${toHex(header)}/${toHex(certificate)}`;
  const head = heads.get(name) ?? state.verifiedHead(header, certificate, options);
  heads.set(name, head);
  const { height, time: timeMs, txRoot } = await head;
  const { transaction } = withProofErrors(() => {
    verifyTransactionInclusion({ txRoot }, wire, place);
    return decodeTransaction(wire);
  });
  assertProof(equalBytes(transaction.chainId, chainId), 'another chain');
  return { transaction, height, timeMs };
}

/** @throws ClientError `proof-invalid` for any fault in the node's data */
function withProofErrors<T>(check: () => T): T {
  try {
    return check();
  } catch (cause) {
    throw new ClientError('proof-invalid', { what: 'the log of the records' }, { cause });
  }
}
