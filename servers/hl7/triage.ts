/** Decides whether a message is filed, held for staff, or parked because it is about somebody who is not in care. */
import { objectsOf, type JsonObject } from '#client/clinical';
import type { PatientMessage } from '#client/clinical/hl7';
import { restsOnNumber, type Census } from './census.ts';
import { teamOfWard, type Hl7FeedInit } from './feed-init.ts';
import type { HoldReason } from './hold.ts';
import { careLabels, matchingLabels, numberLabels } from './identities.ts';
import type { InboxEntry } from './inbox.ts';
import { placeOf } from './skim.ts';

/**
 * Grace period after an admission. A team receives the patient's keys a few blocks later, and that delay must
 * not trigger the pager.
 */
const ADMISSION_MS_MAX = 60_000;
/**
 * The share of the inbox that non-urgent unreadable messages may use. Partly read messages have a separate
 * share of the same size.
 */
const UNREADABLE_SHARE_MAX = 0.2;

/** The readable parts of a message. */
export interface Reading {
  readonly entry: InboxEntry;
  /** Undefined if it is damaged on disk. */
  readonly bytes: Uint8Array | undefined;
  readonly message: PatientMessage | undefined;
  /**
   * The message's patient, with any numbers that the message retires. Empty if the patient cannot be parsed
   * either.
   */
  readonly people: readonly JsonObject[];
  /** The numbers from which the message moves or merges something. */
  readonly prior: JsonObject;
}

/**
 * The patient to file a message for, or the reason to hold it. A null reason leaves it queued for a retry.
 */
type Verdict = { readonly patient: string } | { readonly reason: HoldReason | null };

export const withPriorNumbers = ({ patient, birthOrder, priorIdentifiers }: PatientMessage): JsonObject => ({
  ...patient,
  multipleBirthInteger: birthOrder,
  identifier: [...objectsOf(patient['identifier']), ...priorIdentifiers],
});

/**
 * Triages the messages of one round. While a number is held with somebody else's details, it identifies nobody by
 * itself. Discarding that message does not show whose the others are, so they stay held.
 */
export function triageAll(
  readings: readonly Reading[],
  census: Census,
  init: Hl7FeedInit,
): [Reading, Verdict][] {
  const verdicts = readings.map((reading) => [reading, triage(reading, census, init)] as const);
  const ids = readings.map(({ entry }) => entry.id);
  const disputed = new Set(
    verdicts.flatMap(([{ people }, verdict]) =>
      'reason' in verdict && verdict.reason === 'details-differ' ? people.flatMap(numberLabels) : [],
    ),
  );
  const isInDoubt = ({ entry, people: [sent = {}] }: Reading, patient: string): boolean =>
    restsOnNumber(sent, census.person(patient) ?? {}) &&
    (entry.reason === 'number-in-doubt' ||
      numberLabels(sent).some((label) => disputed.has(label)) ||
      init.inbox.heldAs('details-differ', numberLabels(sent)).some((id) => !ids.includes(id)));
  return verdicts.map(([reading, verdict]) => [
    reading,
    'patient' in verdict && isInDoubt(reading, verdict.patient) ? { reason: 'number-in-doubt' } : verdict,
  ]);
}

export function triage(reading: Reading, census: Census, init: Hl7FeedInit): Verdict {
  const { entry, message, people } = reading;
  if (entry.reason === 'too-large') return { reason: 'too-large' };
  const [sent] = people;
  const sources = census.holders(reading.prior);
  if (message === undefined || sent === undefined) {
    const isKnown =
      sources.length > 0 || people.some((one) => census.holders(one).length > 0 || census.resembles(one));
    if (people.length > 0 && !isKnown) {
      const reason = strangerReason(reading, census, init);
      return { reason: reason === 'parked' || reason === null ? reason : 'unreadable' };
    }
    return {
      reason:
        entry.urgent || entry.reason !== null || hasRoomFor('unreadable', init) ? 'unreadable' : 'parked',
    };
  }
  const [patient, ...others] = census.holders(sent);
  if (others.length > 0)
    return { reason: message.priorIdentifiers.length > 0 ? 'merge-of-records' : 'several-patients' };
  if (sources.some((source) => source !== patient)) return { reason: 'moved-from-patient' };
  const hasNumber = census.numbers.of(message.patient).length > 0;
  if (patient !== undefined && hasNumber) {
    const reason = census.doubtAbout(sent, patient);
    return reason === undefined ? { patient } : { reason };
  }
  if (patient !== undefined || census.resembles(sent))
    return { reason: hasNumber ? 'unknown-patient' : 'no-number' };
  return { reason: strangerReason(reading, census, init) };
}

/**
 * A sender's recurring format error must not fill the inbox, which would block the results of patients in
 * care.
 */
export function hasRoomFor(reason: 'unreadable' | 'partly-read', { inbox }: Hl7FeedInit): boolean {
  const { messages = 0, bytes = 0 } = inbox.totals().find(({ state }) => state === reason) ?? {};
  return Math.max(messages / inbox.limits.messagesMax, bytes / inbox.limits.bytesMax) < UNREADABLE_SHARE_MAX;
}

/**
 * Decides whether a message about an unknown patient is parked or held. An urgent result is held, which
 * triggers the pager, if somebody may be relying on this server to deliver it.
 */
function strangerReason(
  { entry, bytes, people }: Reading,
  census: Census,
  { inbox, settings, wards }: Hl7FeedInit,
): HoldReason | null {
  if (entry.urgent === 0) return 'parked';
  // Staff have already been paged about this message, so they must be able to find it.
  if (entry.reason !== null && entry.reason !== 'network' && entry.reason !== 'patients-unreadable')
    return 'not-in-care';
  const isOnLiveWard = (ward: string | undefined): boolean =>
    ward !== undefined && teamOfWard(wards, ward) !== undefined;
  const isExpected =
    inbox.patients.wasInCare(matchingLabels(people, careLabels)) ||
    people.some((one) => isOnLiveWard(inbox.visits.find(objectsOf(one['identifier']))?.place.ward)) ||
    (wards !== undefined && isOnLiveWard(bytes && placeOf(bytes, settings).ward));
  if (isExpected) return 'not-in-care';
  if (census.isComplete) return 'parked';
  return entry.reason === null && Date.now() - entry.receivedMs < ADMISSION_MS_MAX
    ? null
    : 'patients-unreadable';
}
