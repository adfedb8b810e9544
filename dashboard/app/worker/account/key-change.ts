/** Lists the remaining tasks after a key change, and restores the previous keys after a recovery. */
import { rootFromRecoveryCode, toHex } from '#crypto';
import type { KeyChangeTask } from '#client/sdk';
import { lookUpPeople, type DirectoryPerson } from '../directory.ts';
import { callerOf, type WorkerContext } from '../rpc/context.ts';

const HELPERS_SHOWN_MAX = 6;

export interface KeyChangeView {
  /** One row for each kind of task. `helpers` has only people whose names the reader knows. */
  tasks: { kind: KeyChangeTask['kind']; total: number; helpers: DirectoryPerson[] }[];
  /** Whether the user has deposited a recovery key that can be used now. */
  hasDeposit: boolean;
}

export async function getKeyChangeTasks(context: WorkerContext): Promise<KeyChangeView> {
  const { client, options } = callerOf(context);
  const remaining = await client.rotation.remaining(options);
  if (remaining.length === 0) return { tasks: [], hasDeposit: false };
  const me = toHex(client.keys.id);
  const tasks = await Promise.all(
    [...Map.groupBy(remaining, ({ kind }) => kind)].map(async ([kind, group]) => {
      const all = new Set(group.flatMap(({ helpers }) => helpers.map((id) => toHex(id))));
      const ids = [...all].filter((id) => id !== me).slice(0, HELPERS_SHOWN_MAX);
      const who = await lookUpPeople(client, ids, options);
      return { kind, total: group.length, helpers: ids.map(who).filter(({ name }) => name !== '') };
    }),
  );
  return { tasks, hasDeposit: await client.recoveries.isDeposited(client.keys.id, options) };
}

/**
 * `height` is the block in which the user's record was re-encrypted for the new keys; null if there was
 * nothing to re-encrypt.
 */
export interface RestoreResult {
  height: number | null;
}

/** Restores the former keys with the old recovery code. @throws CryptoError, ClientError `record-invalid` */
export async function restoreWithCode(
  context: WorkerContext,
  { code, startAnew = false }: { code: string; startAnew?: boolean },
): Promise<RestoreResult> {
  const { client, options } = callerOf(context);
  const root = rootFromRecoveryCode(code);
  try {
    const { height } = await client.recoveries.regainWith(root, { ...options, startAnew });
    return { height };
  } finally {
    root.fill(0);
  }
}

/**
 * Restores the previous keys with the key that the user deposited with the institutions. Pass an empty
 * passphrase if the deposit has none.
 */
export async function restoreWithDeposit(
  context: WorkerContext,
  { passphrase, startAnew = false }: { passphrase: string; startAnew?: boolean },
): Promise<RestoreResult> {
  const { client, options } = callerOf(context);
  const { former, height } = await client.recoveries.regain(passphrase === '' ? null : passphrase, {
    ...options,
    startAnew,
  });
  former.root.fill(0);
  return { height };
}
