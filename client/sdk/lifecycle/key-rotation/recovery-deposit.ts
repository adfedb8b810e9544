import {
  concatBytes,
  CryptoError,
  derivePersonKeys,
  joinReleases,
  personIdOf,
  ROOT_BYTES,
  unwrapRoot,
  wrapRoot,
  type PersonKeys,
} from '#crypto';
import {
  readFormerKeys,
  readRecoverable,
  readRecovery,
  readRecoverySharing,
  STATE,
  stateKeys,
} from '#consensus/ledger';
import { ClientError, errorFor, isLedgerRefusal } from '#node/api';
import type { Connection } from '../../network/connection.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { storeDeposit } from '../../keys/threshold/store-deposit.ts';
import {
  collectVerifiedReleases,
  type FalseRelease,
  type ReleaseInit,
} from '../../keys/threshold/collect-releases.ts';
import { askCurrentHolders } from '../../keys/threshold/collect-shares.ts';
import { keysUnderId } from '../../network/vault/former-keys.ts';
import { readHolders } from '../../keys/threshold/read-holders.ts';
import type { Submitted } from '../../network/ledger/submission.ts';
import type { PhrClient } from '../phr-client.ts';
import { findKeyChange } from './key-change-state.ts';

/** The first byte of the shared secret: whether the root is bare or wrapped under its owner's passphrase. */
const ROOT_ENCODING = { bare: 0, wrapped: 1 } as const;

interface DepositInit {
  readonly passphrase: string | null;
  readonly threshold?: number;
}

/** See `Recoveries.deposit`. */
export async function replaceDeposit(
  connection: Connection,
  client: PhrClient,
  init: DepositInit,
  options: CallOptions,
): Promise<Submitted> {
  // The earlier deposit may hold the only key to a record that is still locked.
  if (
    (await formerDepositThreshold(connection, options)) !== undefined &&
    (await findKeyChange(client, options))?.isOwnRecordLocked
  )
    throw errorFor('record-sealed');
  return await depositRoot(connection, init, options);
}

/** Replaces a deposit of a former root with one of the present root. */
export async function renewDeposit(
  connection: Connection,
  passphrase: string | null,
  options: CallOptions,
): Promise<void> {
  const threshold = await formerDepositThreshold(connection, options);
  if (threshold === undefined) return;
  await depositRoot(connection, { passphrase, threshold }, options)
    .catch(async (error: unknown) => {
      // The members have changed, and the old deposit has not been re-shared yet.
      if (!isLedgerRefusal(error, 'threshold-wrong')) throw error;
      await depositRoot(connection, { passphrase }, options);
    })
    .catch((error: unknown) => {
      // The ledger refuses a deposit from a person who has joined a team. In that case the old deposit is
      // withdrawn.
      if (!isLedgerRefusal(error, 'has-recovery-deposit')) throw error;
    });
}

/** The threshold of the caller's deposit, if it holds a former root. */
async function formerDepositThreshold(
  { keys, state }: Connection,
  options: CallOptions,
): Promise<number | undefined> {
  const { get } = await state.read(
    [stateKeys.recoverySharing(keys.id), stateKeys.keyHistory(keys.id)],
    options,
  );
  const deposit = STATE.recoverySharing.read(get, keys.id);
  const changedHeight = readFormerKeys(get, keys.id).at(-1)?.untilHeight ?? 0;
  return deposit?.endedHeight === null && deposit.height <= changedHeight ? deposit.threshold : undefined;
}

/** Splits this person's root among the institutions. */
async function depositRoot(
  connection: Connection,
  init: DepositInit,
  options: CallOptions,
): Promise<Submitted> {
  const { keys } = connection;
  const { passphrase, ...rest } = init;
  const bytes =
    passphrase === null
      ? concatBytes(Uint8Array.of(ROOT_ENCODING.bare), keys.root)
      : concatBytes(Uint8Array.of(ROOT_ENCODING.wrapped), await wrapRoot({ root: keys.root, passphrase }));
  const body = await storeDeposit(connection, { ...rest, patient: keys.id, secret: { bytes } }, options);
  return await connection.submission.submit('recovery.share', body, options);
}

/**
 * Collects the former root from the institutions, using the keys installed by a completed recovery.
 *
 * @throws ClientError `no-access` without a completed recovery or a deposit; `not-enough-conversions`;
 * `record-invalid` for a wrong or missing passphrase
 */
export async function recoverRoot(
  connection: Connection,
  passphrase: string | null,
  options: CallOptions,
): Promise<{ keys: PersonKeys; liars: readonly FalseRelease[] }> {
  const { backend, keys } = connection;
  const read = async () => await recoverableFrom(connection, options);
  const { honest, lies } = await askCurrentHolders(await read(), read, (init) =>
    collectVerifiedReleases(connection, init, options),
  );
  const root = await decodeSharedRoot(joinReleases(honest.map(({ release }) => release)), passphrase);
  return { keys: keysUnderId(derivePersonKeys(backend, root), keys.id), liars: lies };
}

/** Builds the release request for the deposit's current holders. @throws ClientError `no-access` */
async function recoverableFrom(connection: Connection, options: CallOptions): Promise<ReleaseInit> {
  const { keys, state } = connection;
  const { get } = await state.read(
    [stateKeys.person(keys.id), stateKeys.recovery(keys.id), stateKeys.recoverySharing(keys.id)],
    options,
  );
  const found = readRecoverable(get, keys.id);
  if (!found) {
    const status = readRecovery(get, keys.id)?.status ?? 'none';
    const isDeposited = readRecoverySharing(get, keys.id) !== undefined;
    throw errorFor('not-recovered', { status, isDeposited });
  }
  const { recovery, sharing } = found;
  const { holders } = await readHolders(connection, sharing, options);
  return {
    request: { ground: 'recovery', id: keys.id, items: [] },
    sharing,
    holders,
    height: recovery.startedHeight,
    accessId: personIdOf(recovery.keys),
    capsules: [],
  };
}

async function decodeSharedRoot(shared: Uint8Array, passphrase: string | null): Promise<Uint8Array> {
  const [form, rest] = [shared[0], shared.slice(1)];
  if (form === ROOT_ENCODING.bare && rest.length === ROOT_BYTES) return rest;
  if (form !== ROOT_ENCODING.wrapped || passphrase === null)
    throw new ClientError('record-invalid', { what: 'the deposit wants a passphrase' });
  try {
    return await unwrapRoot({ wrapped: rest, passphrase });
  } catch (cause) {
    if (cause instanceof CryptoError)
      throw new ClientError('record-invalid', { what: 'passphrase' }, { cause });
    throw cause;
  }
}
