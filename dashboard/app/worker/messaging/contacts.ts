import type { WorkerContext } from '../rpc/context.ts';
import { lookUpPeople } from '../directory.ts';
import { patientsByName } from '../doctor/known-patients.ts';
import { isClinician, requireWriteAccess, type WriteTarget } from '../record/resolve-access.ts';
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
export async function listContacts(context: WorkerContext, whose?: WriteTarget): Promise<ContactRow[]> {
  const ward = whose?.patient ? (await requireWriteAccess(context, whose.patient)).patient : undefined;
  const isListed = isClinician(context) ? () => false : ({ isOpen }: { isOpen: boolean }) => isOpen;
  const counted = (await countUnread(context, ward)).filter((one) => one.newestMs !== null || isListed(one));
  const others = counted.map(({ other }) => other);
  const nameOf = await namesOf(context, others);
  return counted
    .map(({ other: id, isOpen, unread, newestMs }) => ({ id, name: nameOf(id), isOpen, unread, newestMs }))
    .toSorted((a, b) => b.unread - a.unread || (b.newestMs ?? 0) - (a.newestMs ?? 0));
}

async function namesOf(context: WorkerContext, ids: readonly string[]): Promise<(id: string) => string> {
  if (isClinician(context)) {
    const patients = await patientsByName(context, ids);
    return (id) => patients.get(id)?.name ?? '';
  }
  const who = await lookUpPeople(context.signedIn().client, ids, { signal: context.signal });
  return (id) => who(id).name;
}
