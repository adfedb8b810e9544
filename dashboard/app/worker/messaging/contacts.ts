import type { WorkerContext } from '../rpc/context.ts';
import { lookUpNames } from '../directory.ts';
import { patientsByName } from '../doctor/known-patients.ts';
import { isDoctor } from '../record/resolve-access.ts';
import { countUnread } from './unread.ts';

/** Somebody to write to, or who wrote. */
export interface ContactRow {
  /** Hex. */
  id: string;
  name: string;
  isOpen: boolean;
  unread: number;
  newestMs: number | null;
}

/**
 * Whoever wrote last comes first. A patient has all her doctors in the list; a doctor those patients with whom she wrote in
 * the last two months, since all others have a page of their own.
 */
export async function listContacts(context: WorkerContext): Promise<ContactRow[]> {
  const isListed = isDoctor(context) ? () => false : ({ isOpen }: { isOpen: boolean }) => isOpen;
  const counted = (await countUnread(context)).filter((one) => one.newestMs !== null || isListed(one));
  const names = await nameAll(
    context,
    counted.map(({ other }) => other),
  );
  return counted
    .map(({ other: id, isOpen, unread, newestMs }) => ({
      id,
      name: names.get(id) ?? '',
      isOpen,
      unread,
      newestMs,
    }))
    .toSorted((a, b) => b.unread - a.unread || (b.newestMs ?? 0) - (a.newestMs ?? 0));
}

async function nameAll(context: WorkerContext, ids: readonly string[]): Promise<Map<string, string>> {
  if (!isDoctor(context))
    return await lookUpNames(context.signedIn().client, ids, { signal: context.signal });
  const found = await patientsByName(context, ids);
  return new Map([...found].map(([id, { name }]) => [id, name]));
}
