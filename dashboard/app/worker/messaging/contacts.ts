import type { WorkerContext } from '../rpc/context.ts';
import { lookUpPeople } from '../directory.ts';
import { isClinician, requireWriteAccess, type WriteTarget } from '../record/resolve-access.ts';
import { contactRow, countUnread, type ContactRow } from './unread.ts';

/** A patient's doctors, or a doctor's recent conversations. Unread ones come first, then the newest. */
export async function listContacts(context: WorkerContext, whose?: WriteTarget): Promise<ContactRow[]> {
  // Loaded on demand, because it imports the care index, which patients do not need.
  const conversations = isClinician(context)
    ? await (await import('./doctor-unread.ts')).listDoctorConversations(context)
    : await listPatientConversations(context, whose);
  return conversations.toSorted((a, b) => b.unread - a.unread || (b.newestMs ?? 0) - (a.newestMs ?? 0));
}

async function listPatientConversations(
  context: WorkerContext,
  whose: WriteTarget | undefined,
): Promise<ContactRow[]> {
  const ward = whose?.patient ? (await requireWriteAccess(context, whose.patient)).patient : undefined;
  const listed = (await countUnread(context, ward)).filter((one) => one.newestMs !== null || one.isOpen);
  const doctors = listed.map(({ other }) => other);
  const who = await lookUpPeople(context.signedIn().client, doctors, { signal: context.signal });
  return listed.map((one) => contactRow(one, who(one.other).name));
}
