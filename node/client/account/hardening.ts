import {
  concatBytes,
  CryptoError,
  DOMAIN,
  equalBytes,
  fromBase64Url,
  fromHex,
  toHex,
  verifyTagged,
} from '#crypto';
import type { AccountSecrets, Backend } from '#crypto';
import { blindSecrets, hardenedSecrets } from '#crypto/hardening';
import { hardeningSchema } from '../wire/api-accounts.ts';
import { ClientError } from '../wire/client-error.ts';
import type { Connection } from '../wire/connection.ts';
import type { CallOptions } from '../wire/deadline.ts';
import type { NodeApi } from '../wire/node-api.ts';
import { readRoster } from '../institutions/roster.ts';

/** What other institutions made of a passphrase: the secrets of one door to the account for each. */
export interface Hardened {
  readonly doors: readonly AccountSecrets[];
  /** The node has passphrases that none of them takes part in yet: this may be one. */
  readonly hasFormer: boolean;
}

export interface HardeningWay {
  readonly api: NodeApi;
  readonly backend: Backend;
  /** What proves the members; asked for once somebody has answered. */
  connect(): Connection | Promise<Connection>;
}

/**
 * Has other institutions evaluate what a passphrase gives, through the node and unseen by it (SCHEME 7). The key of each is
 * signed by its validator key, which the ledger proves: a node that evaluated by itself could try passphrases afterwards.
 */
export async function hardened(
  { api, backend, connect }: HardeningWay,
  secrets: AccountSecrets,
  { isNew }: { readonly isNew: boolean },
  options: CallOptions,
): Promise<Hardened> {
  const item = blindSecrets(backend, secrets);
  const json = { blinded: toHex(item.blinded), isNew };
  const request = { method: 'POST', path: '/unlock/evaluations', json } as const;
  let answer;
  try {
    answer = await api.json(request, hardeningSchema, options, isNew ? undefined : 'no-session');
  } catch (error) {
    // A node of the first release.
    if (error instanceof ClientError && error.api?.code === 'not-found')
      return { doors: [], hasFormer: true };
    throw error;
  }
  if (answer.answers.length === 0) return { doors: [], hasFormer: answer.hasFormer };
  const connection = await connect();
  const { chainId, nodeId } = connection;
  const members = (await readRoster(connection, options)).filter(
    ({ id, isMember }) => isMember && toHex(id) !== nodeId,
  );
  const doors = answer.answers.flatMap((one) => {
    const institution = members.find(({ id }) => toHex(id) === one.node);
    const publicKey = fromHex(one.publicKey);
    const said = concatBytes(chainId, fromHex(one.node), publicKey);
    const signature = fromBase64Url(one.signature);
    const isIts =
      institution !== undefined &&
      verifyTagged(backend, DOMAIN.hardeningKey, said, signature, institution.validatorKey);
    if (!isIts) return [];
    try {
      const evaluation = { evaluated: [fromHex(one.evaluated)], proof: fromBase64Url(one.proof) };
      return [hardenedSecrets(item, evaluation, publicKey)];
    } catch (error) {
      if (error instanceof CryptoError) return [];
      throw error;
    }
  });
  const distinct = doors.filter(
    (door, i) => doors.findIndex((one) => equalBytes(one.lookup, door.lookup)) === i,
  );
  return { doors: distinct, hasFormer: answer.hasFormer };
}
