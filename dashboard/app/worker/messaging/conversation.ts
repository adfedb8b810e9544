import { DAY_MS } from '#base';
import { equalBytes, toHex } from '#crypto';
import { readPerson, treatingShares } from '#consensus/ledger';
import { caredUntilMs, followState } from '#client/sdk';
import type { AuthorKind } from '#client/clinical';
import { loadReadMarks, saveReadMarks, termMark } from '../browser-store/read-marks.ts';
import { parseHexId } from '../directory.ts';
import { phoneRows, type PhoneRow } from '../phones.ts';
import { chartOf, requireInCharge, type ChartAccess } from '../record/chart-access.ts';
import { tryLoadPatientIdentity } from '../record/patient-identity.ts';
import { isClinician, requireWriteAccess, type WriteTarget } from '../record/resolve-access.ts';
import { toWriteResult, type FormInput, type WriteResult } from '../record/write-records.ts';
import type { WorkerContext } from '../rpc/context.ts';

const FIRST_LOOK_MS = 62 * DAY_MS;

/** A doctor names the patient as `person`. */
export interface ConversationRef extends WriteTarget {
  person: string;
}

export interface MessageView {
  /** The record's hex id. */
  id: string;
  isOwn: boolean;
  author: AuthorKind;
  /** Set if a clinician copied it from a merged duplicate. */
  isCopy?: true;
  /** The author's name; empty if it is unknown. */
  name: string;
  text: string;
  timeMs: number;
  /** The date of a copy from another system. */
  sent?: string;
  isWaiting: boolean;
}

export interface ConversationView {
  /** The patient's name, for a doctor. */
  name: string;
  /** Whether the user may write. */
  isOpen: boolean;
  /** Whether the user is one of `doctors`. */
  mayReply: boolean;
  /** A ward's doctor may dismiss messages only if the patient has no doctor of her own. */
  mayDismiss: boolean;
  /** The oldest first. */
  messages: MessageView[];
  /** The doctors who answer. `cover.of` is the hex id of the person who named the cover. */
  doctors: { id: string; name: string; cover?: { of: string; untilMs: number } }[];
  /** For a patient or a guardian: the doctors who treat through a share, and so get no messages. */
  colleagues: PhoneRow[];
  /** The number of older messages that were found but not opened. */
  left: number;
  /** Messages up to this height may be marked as read. Zero while an unread one cannot be fetched. */
  height: number;
  isComplete: boolean;
}

/** A ward's doctors may open the conversation too. The SDK decides who may write or dismiss. */
const accessTo = (context: WorkerContext, { person, patient }: ConversationRef): Promise<ChartAccess> =>
  isClinician(context) ? requireInCharge(context, person, 'share') : requireWriteAccess(context, patient);

export async function getConversation(
  context: WorkerContext,
  input: ConversationRef & { count: number },
): Promise<ConversationView> {
  const chart = await accessTo(context, input);
  const { client } = chart;
  const options = { ...chart.options, known: new Map() };
  const name = isClinician(context) ? (await tryLoadPatientIdentity({ ...chart, options })).name : '';
  const colleagues = isClinician(context) ? Promise.resolve([]) : treatingColleagues(context, chart);
  const view = async (sinceMs: number): Promise<ConversationView> => {
    const [found, treating] = await Promise.all([
      client.messages.conversation(chartOf(chart), { limit: input.count, sinceMs }, options),
      colleagues,
    ]);
    const mayReply = found.doctors.some(({ id }) => equalBytes(id, client.keys.id));
    return {
      name,
      isOpen: found.canSend,
      mayReply,
      mayDismiss: mayReply || (isClinician(context) && (await lacksOwnDoctor(chart))),
      messages: found.messages.map(({ id, author, copiedBy, text, timeMs, sent, isWaiting }) => ({
        id: toHex(id),
        isOwn: !copiedBy && equalBytes(author.id, client.keys.id),
        ...(copiedBy && { isCopy: true as const }),
        author: author.kind,
        name: author.name ?? (author.kind === 'patient' ? name : ''),
        text,
        timeMs,
        ...(sent && { sent }),
        isWaiting,
      })),
      doctors: found.doctors.map(({ id, cover, ...doctor }) => ({
        id: toHex(id),
        name: doctor.name ?? '',
        ...(cover && { cover: { of: toHex(cover.by), untilMs: cover.untilMs } }),
      })),
      colleagues: treating.filter((one) => !found.doctors.some(({ id }) => toHex(id) === one.id)),
      left: found.older,
      height: (await mayLackUnread(chart, found)) ? 0 : found.height,
      isComplete: found.complete,
    };
  };
  // Show the newest messages before the rest of a long record has been read.
  context.part(await view(Date.now() - FIRST_LOOK_MS));
  return await view(0);
}

const lacksOwnDoctor = ({ client, patient, options }: ChartAccess): Promise<boolean> =>
  followState(client, (get, block) => caredUntilMs(get, patient, block) < Infinity, options);

type Conversation = Awaited<ReturnType<ChartAccess['client']['messages']['conversation']>>;

async function mayLackUnread({ client, patient }: ChartAccess, { missing }: Conversation): Promise<boolean> {
  const records = missing.find(({ reason }) => reason === 'unavailable')?.records;
  if (records === undefined) return false;
  const readHeight = (await loadReadMarks(client)).get(termMark(client, toHex(patient)))?.height ?? 0;
  return records.length === 0 || records.some(({ height }) => height > readHeight);
}

async function treatingColleagues(
  context: WorkerContext,
  { client, patient, options }: ChartAccess,
): Promise<PhoneRow[]> {
  const people = await followState(
    client,
    (get, block) =>
      treatingShares(get, patient, block).flatMap(({ delegate }) => readPerson(get, delegate) ?? []),
    options,
  );
  return await phoneRows(context, [...new Map(people.map((one) => [toHex(one.id), one])).values()]);
}

export interface SendMessageInput extends ConversationRef, Pick<FormInput, 'submission'> {
  text: string;
  /** The newest message on the page, or null if it shows none. Empty answers all. */
  answers: string | null;
}

export async function sendChatMessage(context: WorkerContext, input: SendMessageInput): Promise<WriteResult> {
  const chart = await accessTo(context, input);
  const seen = input.answers;
  const answers = seen === null ? null : seen ? parseHexId(seen) : undefined;
  return toWriteResult(
    await chart.client.messages.send(
      chartOf(chart),
      { text: input.text, answers, key: input.submission },
      chart.options,
    ),
  );
}

/** "No reply needed", for the messages up to `through`. */
export async function dismissMessages(
  context: WorkerContext,
  input: ConversationRef & { through: string },
): Promise<true> {
  const chart = await accessTo(context, input);
  await chart.client.messages.dismiss(chartOf(chart), { through: parseHexId(input.through) }, chart.options);
  return true;
}

/** Marks the displayed messages as read, for a patient or a guardian. A doctor's reading closes nothing. */
export async function markRead(
  context: WorkerContext,
  { height, patient = '' }: WriteTarget & { height: number },
): Promise<void> {
  const { client } = context.signedIn();
  const key = termMark(client, patient || toHex(client.keys.id));
  if (isClinician(context) || ((await loadReadMarks(client)).get(key)?.height ?? 0) >= height) return;
  // Force a recount, since more may have arrived.
  await saveReadMarks(client, new Map([[key, { height, records: -1, unread: 0 }]]));
}
