/**
 * Reads the messages of a chart, and decides which of them wait for an answer. They are found by their resource type,
 * which every release and program gives them.
 */
import {
  authorshipOf,
  isCopiedMessage,
  isNotification,
  objectsOf,
  partyOf,
  sentEarlier,
  textOf,
  type JsonObject,
} from '#client/clinical';
import {
  openAuthoredEntries,
  versionsByEntry,
  type AuthoredEntry,
} from '../../reading/entries/authored-entries.ts';
import type { ChartRecords } from '../../reading/entries/chart-records.ts';
import { searchGaps, type ChartGap } from '../../reading/entries/gaps.ts';
import type { RecordQuery } from '../../reading/entries/source.ts';
import type { TeamworkClient } from '../teamwork-client.ts';
import { originalOf } from '../../records/store/refiled.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';

export interface Thread {
  /** The oldest first. */
  readonly messages: readonly AuthoredEntry[];
  readonly waiting: readonly AuthoredEntry[];
  readonly older: number;
  readonly height: number;
  readonly gaps: readonly ChartGap[];
}

interface ThreadQuery extends Pick<RecordQuery, 'sinceMs'> {
  /** The number of messages to open. `waiting` opens as many as it takes to find all that wait. */
  readonly limit: number | 'waiting';
}

const FIRST_BATCH = 8;
const UNSENT = new Set<unknown>(['preparation', 'not-done', 'entered-in-error']);
const PROFESSIONALS = /^(?:Practitioner|PractitionerRole|CareTeam|Organization|HealthcareService)$/;

export async function readThread(
  client: TeamworkClient,
  chart: ChartRecords,
  { limit, ...period }: ThreadQuery,
  options: CallOptions,
): Promise<Thread> {
  const found = await chart.find({ ...period, keywords: ['type:Communication'], isByPeople: true }, options);
  const chains = versionsByEntry(found.hits);
  for (let count = limit === 'waiting' ? FIRST_BATCH : limit; ; count *= 2) {
    const { entries, gaps } = await openAuthoredEntries(chart, chains.slice(-count), options);
    const messages = entries.filter(isMessage);
    const { unanswered, answeredHeight } = findUnanswered(messages);
    // An older message may have been changed since the newest answer.
    const isSettled = chains
      .slice(0, -count)
      .flat()
      .every((hit) => originalOf(hit).height <= answeredHeight);
    const newest =
      limit === 'waiting' ? messages : messages.toSorted((a, b) => sentMs(a) - sentMs(b)).slice(-limit);
    // Copies of old messages may have been stored after recent ones. No message was sent after it was stored.
    const [oldest] = newest;
    const unopened = chains.at(-count - 1)?.[0];
    const hasNewest =
      !oldest || !unopened || sentMs(oldest) >= Math.min(oldest.first.timeMs, originalOf(unopened).timeMs);
    const isEnough = limit === 'waiting' ? isSettled : messages.length >= limit && hasNewest;
    if (!isEnough && count < chains.length) continue;
    const ids = unanswered.map((one) => sentAs(one).recordId);
    const dismissals = ids.length === 0 ? [] : await client.alerts.acknowledgements(ids, options);
    const shown = messages.filter((one) => newest.includes(one));
    return {
      messages: shown,
      waiting: unanswered.filter((_, i) => !dismissals[i]),
      older: Math.max(0, chains.length - count) + messages.length - shown.length,
      height: found.height,
      gaps: [...searchGaps(found), ...gaps],
    };
  }
}

/** The record that holds a message's text. A patient who changes her message is waiting again. */
export const sentAs = ({ own }: AuthoredEntry): ReturnType<typeof originalOf> => originalOf(own.record.hit);

/** The time at which a conversation shows a message. Only a clinician's copy stands at its own date. */
function sentMs({ first, own, isByClinician }: AuthoredEntry): number {
  const sent = isByClinician ? sentEarlier(own.resource, first.timeMs) : undefined;
  return sent === undefined ? first.timeMs : Date.parse(sent);
}

function isMessage({ resource: current, own, isByClinician }: AuthoredEntry): boolean {
  // A patient's message can be withdrawn only by its author or a doctor.
  const resource = isByClinician || authorshipOf(current)?.kind === 'doctor' ? current : own.resource;
  const recipients = objectsOf(resource['recipient']).map(partyOf);
  const isAmongColleagues =
    isByClinician && recipients.length > 0 && recipients.every(({ type }) => PROFESSIONALS.test(type));
  return (
    resource.resourceType === 'Communication' && !UNSENT.has(textOf(resource['status'])) && !isAmongColleagues
  );
}

/** The FHIR server stores a reference to a message that has a UUID as `urn:uuid:`. */
const namedId = (reference: JsonObject): string =>
  /^urn:uuid:(.+)/.exec(textOf(reference['reference']) ?? '')?.[1] ?? partyOf(reference).id;

/**
 * A doctor's message answers everything up to the message that it names, or up to itself if it names none. A message
 * that arrived while the doctor was typing therefore keeps waiting. A notification, a copy from another system, or a
 * message from other staff answers only what it names.
 */
function findUnanswered(messages: readonly AuthoredEntry[]): {
  unanswered: AuthoredEntry[];
  answeredHeight: number;
} {
  const answered = new Set<AuthoredEntry>();
  const earlier = new Map<string, AuthoredEntry>();
  let answeredHeight = 0;
  for (const message of messages) {
    const { first, own, isByClinician } = message;
    // A copy from a merged duplicate answers nothing in this chart, and waits only if its original did.
    const copy = own.record.origin?.copy;
    if (copy?.isOpen === false) {
      answered.add(message);
      continue;
    }
    const references = isByClinician ? objectsOf(own.resource['inResponseTo']) : [];
    const named = references.flatMap((one) => earlier.get(namedId(one)) ?? []);
    for (const one of named) if (sentAs(one).height < first.height) answered.add(one);
    const isReply = !isNotification(own.resource) && !isCopiedMessage(own.resource, first.timeMs);
    if (authorshipOf(own.resource)?.kind === 'doctor' && isReply) {
      const heights = references.length === 0 ? [first.height - 1] : named.map((one) => one.first.height);
      answeredHeight = heights.reduce((a, b) => Math.max(a, b), answeredHeight);
    }
    for (const id of message.ids) earlier.set(id, message);
  }
  const unanswered = messages.filter(
    (one) => !one.isByClinician && !answered.has(one) && sentAs(one).height > answeredHeight,
  );
  return { unanswered, answeredHeight };
}
