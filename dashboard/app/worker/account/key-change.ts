/** Lists the remaining tasks after a key change. */
import { toHex } from '#crypto';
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
