/** Collects the proxies' conversions for an access under a grant. */
import { toHex } from '#crypto';
import type { Connection } from '../../network/connection.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import {
  authenticateProxyAnswer,
  judgeProxyAnswer,
  type ConvertedAccess,
  type SignedProxyAnswer,
} from './verify-conversion.ts';
import { collectShares, type CollectedShares } from './collect-shares.ts';

/** The conversions of one access. For a false answer, `lie` is the index of its first false item. */
export type ProxyAnswers = CollectedShares<SignedProxyAnswer, SignedProxyAnswer & { readonly lie: number }>;

/** Asks a grant's proxies to convert the records of a committed access, and checks every proof. */
export async function collectProxyAnswers(
  connection: Connection,
  access: ConvertedAccess,
  options: CallOptions,
): Promise<ProxyAnswers> {
  const { backend } = connection;
  const query = {
    path: '/conversions',
    json: { access: toHex(access.id) },
    shared: access.grant,
    judge: (bytes: Uint8Array) => {
      const answer = authenticateProxyAnswer(backend, access, bytes);
      const verdict = answer && judgeProxyAnswer(backend, access, answer);
      if (answer === undefined || verdict === undefined || verdict.kind === 'incomplete') return undefined;
      const { node, index } = answer;
      return verdict.kind === 'honest'
        ? { node, index, honest: answer }
        : { node, lie: { ...answer, lie: verdict.item } };
    },
  } as const;
  return await collectShares(connection, query, options);
}
