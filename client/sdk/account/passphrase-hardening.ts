import {
  concatBytes,
  CryptoError,
  DOMAIN,
  equalBytes,
  fromBase64Url,
  fromHex,
  toHex,
  utf8,
  verifyTagged,
  type AccountSecrets,
  type Backend,
} from '#crypto';
import { blindSecrets, finishHardening, type Hardening } from '#crypto/hardening';
import { ClientError, errorFor, hardeningKeyStatement, hardeningSchema } from '#node/api';
import type { Connection } from '../connection.ts';
import type { CallOptions } from '../transport/call-options.ts';
import type { NodeHttpClient } from '../transport/http-client.ts';
import { readRoster, type RosterEntry } from '../consortium/roster.ts';

/** As many as a node asks for a sign-in. */
const RENEWAL_ANSWERS_MIN = 3;

/** The hardenings of a passphrase, one for each other institution that evaluated it. */
export interface HardenedSecrets {
  readonly hardened: readonly [Hardening, ...Hardening[]];
  /** The node says that it has passphrases without hardened wraps. This may choose an error message and nothing else. */
  readonly hasFormer: boolean;
  /**
   * A node key was replaced, and enough members answer to harden a passphrase again. The newest key comes first in
   * `hardened`, so a passphrase that it does not open is due.
   */
  readonly mayRenew: boolean;
}

export interface HardeningContext {
  readonly api: NodeHttpClient;
  readonly backend: Backend;
  /** What proves the members; asked for once somebody has answered. */
  connect(): Connection | Promise<Connection>;
}

/**
 * Has other institutions evaluate what a passphrase gives, through the node and unseen by it (SCHEME 7). The key of each is
 * signed by its validator key, which the ledger proves: a node that evaluated by itself could try passphrases afterwards.
 * No answer of the node makes a client go on without another institution.
 * @throws ClientError `unreachable` when no other institution answers, `proof-invalid` when the node does not prove its id
 */
export async function hardenPassphrase(
  { api, backend, connect }: HardeningContext,
  secrets: AccountSecrets,
  { isNew }: { readonly isNew: boolean },
  options: CallOptions,
): Promise<HardenedSecrets> {
  const item = blindSecrets(backend, secrets);
  const json = { blinded: toHex(item.blinded), isNew };
  let answer;
  try {
    const use = isNew ? 'renewing' : 'no-session';
    answer = await api.post('/unlock/evaluations', json, hardeningSchema, options, use);
  } catch (error) {
    // A node of the first release.
    throw error instanceof ClientError && error.api?.code === 'not-found' ? noOtherInstitution() : error;
  }
  if (answer.answers.length === 0) throw noOtherInstitution();
  const connection = await connect();
  const { chainId, nodeId } = connection;
  const roster = await readRoster(connection, options);
  verifyNodeId(connection, roster, answer.hostSignature);
  const members = roster.filter(({ id, isMember }) => isMember && toHex(id) !== nodeId);
  const verified = answer.answers.flatMap((one) => {
    const institution = members.find(({ id }) => toHex(id) === one.node);
    const publicKey = fromHex(one.publicKey);
    const signature = fromBase64Url(one.signature);
    if (institution === undefined) return [];
    const isSigned = (isReplaced: boolean): boolean => {
      const said = hardeningKeyStatement(chainId, institution.id, publicKey, { isReplaced });
      return verifyTagged(backend, DOMAIN.hardeningKey, said, signature, institution.validatorKey);
    };
    const isCurrent = isSigned(false);
    if (!isCurrent && (isNew || !isSigned(true))) return [];
    try {
      const evaluation = { evaluated: [fromHex(one.evaluated)], proof: fromBase64Url(one.proof) };
      return [
        {
          hardening: finishHardening(item, evaluation, publicKey),
          epoch: isCurrent ? institution.keyEpoch : -1,
        },
      ];
    } catch (error) {
      if (error instanceof CryptoError) return [];
      throw error;
    }
  });
  const hardened = verified.toSorted((a, b) => b.epoch - a.epoch).map(({ hardening }) => hardening);
  const current = verified.filter(({ epoch }) => epoch >= 0);
  const mayRenew =
    current.some(({ epoch }) => epoch > 0) && current.length >= Math.min(RENEWAL_ANSWERS_MIN, members.length);
  const [first, ...rest] = hardened.filter(
    (candidate, i) => hardened.findIndex((one) => equalBytes(one.tag, candidate.tag)) === i,
  );
  if (first === undefined) throw noOtherInstitution();
  return { hardened: [first, ...rest], hasFormer: answer.hasFormer, mayRenew };
}

const noOtherInstitution = (): ClientError => errorFor('other-institutions');

/** A node that could claim another member's id would pass off its own evaluation as that of another institution. */
function verifyNodeId(
  { backend, chainId, nodeId, hostToProve }: Connection,
  roster: readonly RosterEntry[],
  signature: string | undefined,
): void {
  if (hostToProve === undefined) return;
  if (signature === undefined)
    throw new ClientError('proof-invalid', { what: 'the node does not prove its id and may need an update' });
  const key = roster.find(({ id }) => toHex(id) === nodeId)?.validatorKey;
  const statement = concatBytes(chainId, fromHex(nodeId), utf8(hostToProve));
  if (key === undefined || !verifyTagged(backend, DOMAIN.nodeHost, statement, fromBase64Url(signature), key))
    throw new ClientError('proof-invalid', { what: 'node id' });
}
