/**
 * Files the messages in the inbox. A message leaves the inbox only after the ledger has its records. After a
 * crash between the two steps it is filed again, which is idempotent.
 */
import { setTimeout } from 'node:timers/promises';
import { DAY_MS, SerialQueue } from '#base';
import type { JsonObject } from '#client/clinical';
import { Hl7Conflict, parseMessage, type Hl7Error, type PatientMessage } from '#client/clinical/hl7';
import { isOutage, toFhirError, writeTogether } from '#servers/fhir';
import { Census } from './census.ts';
import { ErasedPatients } from './erased-patients.ts';
import { codeOf, type Hl7FeedInit } from './feed-init.ts';
import { Filing, type Decision } from './filing.ts';
import { Hold, type HoldReason } from './hold.ts';
import {
  careLabels,
  confirmationsOf,
  identitiesOf,
  labelsOf,
  matchingLabels,
  numberLabels,
  urgentLabelsOf,
} from './identities.ts';
import { DUE_AT_RESTART, DUE_NEVER, type InboxEntry, type Placement } from './inbox.ts';
import { asHl7Error, Intake } from './intake.ts';
import {
  dueEntries,
  independentLanes,
  isBehind,
  OUTAGES,
  withEarlier,
  WRITE_MESSAGES_MAX,
  WriteWindow,
  type Outcome,
} from './round.ts';
import { originOf, skimPatients, skimPriorPatient } from './skim.ts';
import { hasRoomFor, triage, triageAll, withPriorNumbers, type Reading } from './triage.ts';

const IDLE_MS = 250;
/** Bounds for the retry delay of a held message. The delay is 1% of the message's age. */
const RETRY_MS = { min: 2_000, max: 600_000, urgentMax: 10_000 };
/**
 * How often an idle feed checks for patients who have entered care. Without an index, this takes one request
 * per patient.
 */
const CENSUS_MS = { indexed: 2_000, unindexed: 30_000 };
const UPKEEP_MS = 600_000;

type Pending = Reading & { readonly message: PatientMessage };

/** One patient's messages in a round, in their order of arrival. */
interface Group {
  readonly patient: string;
  readonly messages: Pending[];
  /** Messages for the next round: one that needs a number which `messages` may add, and all after it. */
  readonly later: Reading[];
}

export class Hl7Feed {
  readonly intake: Intake;
  readonly census: Census;
  /** Message counts since startup. */
  readonly counts = { filed: 0, expired: 0, evicted: 0 };
  readonly #init: Hl7FeedInit;
  readonly #erased: ErasedPatients;
  /** Serialises staff actions and the background loop, so that no message is filed for two patients. */
  readonly #turns = new SerialQueue();
  readonly #window = new WriteWindow();
  readonly #stopped = new AbortController();
  #running: Promise<void> | undefined;
  #censusDueMs = 0;
  #inCareDueMs = 0;

  constructor(init: Hl7FeedInit) {
    this.#init = init;
    this.intake = new Intake(init);
    this.census = new Census(init.repository.numberSystems, init.inbox.patients);
    this.#erased = new ErasedPatients(init, (entry) => this.read(entry), this.#stopped.signal);
  }

  start(): void {
    this.#init.inbox.retryAll();
    this.intake.labelQueued();
    this.#running = this.#run();
  }

  async stop(): Promise<void> {
    this.#stopped.abort();
    await this.#running;
    await this.#turns.drained();
  }

  read(entry: InboxEntry): Reading & { readonly error?: Hl7Error } {
    const { inbox, settings } = this.#init;
    const bytes = inbox.read(entry.id);
    if (bytes === undefined) return { entry, bytes, message: undefined, people: [], prior: {} };
    const prior = skimPriorPatient(bytes, settings);
    const skimmed = () => ({
      entry,
      bytes,
      message: undefined,
      people: skimPatients(bytes, settings),
      prior,
    });
    if (entry.reason === 'too-large') return skimmed();
    try {
      const [message, ...others] = parseMessage(bytes, settings);
      // Do not file a message that the intake has not processed: only the intake splits it by patient and
      // checks it for urgent results.
      if (message === undefined || others.length > 0 || inbox.isUnparsed(entry.id)) return skimmed();
      return { entry, bytes, message, people: [withPriorNumbers(message)], prior };
    } catch (error) {
      return { ...skimmed(), error: asHl7Error(error) };
    }
  }

  /** Releases the messages of patients who have entered care, and tries those that are due. @returns how many it tried */
  fileDue(): Promise<number> {
    return this.#turns.run(async () => {
      const { inbox } = this.#init;
      const filing = new Filing(this.#init, this.census, this.#stopped.signal);
      const failure = await this.#refreshCensus(filing).then(
        () => undefined,
        // Do not log the failure if no message is due, because an idle feed polls every few seconds and would
        // repeat it.
        (error: unknown) => (inbox.due(1).length === 0 ? 'network' : this.#reasonFor(error)),
      );
      for (const { id } of dueEntries(inbox)) {
        const bytes = inbox.isUnparsed(id) ? inbox.read(id) : undefined;
        if (bytes !== undefined) this.intake.interpret(id, bytes);
      }
      const readings = dueEntries(inbox).map((entry) => this.read(entry));
      if (failure === undefined) await this.#fileAll(filing, readings);
      else {
        const outcomes = readings.map((one): Outcome => [one, this.#reasonInOutage(one, failure)]);
        this.#erased.postpone(outcomes.flatMap(([one, reason]) => (OUTAGES.includes(reason) ? [] : one)));
        this.#place(outcomes);
      }
      for (let evicted = inbox.evictParked(); evicted.length > 0; evicted = inbox.evictParked())
        this.#reportRemoval(evicted, 'evicted');
      return readings.length;
    });
  }

  /** Removes expired messages, and the messages of patients who have erased their accounts. */
  upkeep(): Promise<void> {
    return this.#turns.run(async () => {
      const { inbox, parkDays } = this.#init;
      // Without a current census, a message could expire although its patient has entered care.
      await this.#refreshCensus(new Filing(this.#init, this.census, this.#stopped.signal));
      const beforeMs = Date.now() - parkDays * DAY_MS;
      for (
        let expired = inbox.expireParked(beforeMs);
        expired.length > 0;
        expired = inbox.expireParked(beforeMs)
      ) {
        this.#reportRemoval(expired, 'expired');
        await setTimeout(0);
      }
      inbox.expireNotices(beforeMs);
      inbox.visits.expire();
      await this.#erased.sweep();
      inbox.scrub();
    });
  }

  /** Files a held or parked message for the patient whom a member of staff has chosen. */
  fileFor(id: number, patient: string, decision: Decision): Promise<'filed' | 'gone' | HoldReason> {
    const { inbox } = this.#init;
    return this.#turns.run(async () => {
      const entry = inbox.find(id);
      if (entry === undefined) return 'gone';
      if (entry.reason === 'too-large' || entry.reason === 'partly-read') return entry.reason;
      const reading = this.read(entry);
      const { message } = reading;
      if (message === undefined) return 'unreadable';
      const failure = await this.#attempt((filing) => filing.write(patient, [message], decision));
      if (failure !== undefined) return failure;
      this.#confirm(entry, message.patient, patient);
      this.#finish([{ ...reading, message }], patient);
      inbox.retryAll();
      return 'filed';
    });
  }

  /**
   * Adds an arrival's numbers to the record of the patient whose card the desk has scanned.
   * @returns the reason for a failure
   */
  addNumbers(patient: string, sent: JsonObject): Promise<HoldReason | undefined> {
    return this.#turns.run(() => this.#attempt((filing) => filing.addNumbers(patient, sent)));
  }

  discard(id: number): Promise<'discarded' | 'gone'> {
    return this.#turns.run(async () => {
      if (this.#init.inbox.find(id) === undefined) return 'gone';
      this.#init.inbox.discard([id]);
      return 'discarded';
    });
  }

  /** Remembers that staff have accepted these details, and queues the messages that the details had put in doubt. */
  #confirm({ reason }: InboxEntry, sent: JsonObject, patient: string): void {
    const { inbox } = this.#init;
    inbox.patients.remember(new Map(confirmationsOf(sent).map((identity) => [identity, patient])));
    if (reason !== 'details-differ' || !this.census.holders(sent).includes(patient)) return;
    inbox.place(
      inbox
        .heldAs('number-in-doubt', numberLabels(sent))
        .map((id) => ({ id, reason: null, dueMs: Date.now() })),
    );
  }

  async #run(): Promise<void> {
    const { inbox, onEvent } = this.#init;
    const { signal } = this.#stopped;
    let upkeepDueMs = 0;
    while (!signal.aborted) {
      let pauseMs = IDLE_MS;
      try {
        if (inbox.due(1).length === 0 && performance.now() < this.#censusDueMs) inbox.scrub();
        else if ((await this.fileDue()) > 0 && isBehind(inbox)) pauseMs = 0;
        if (performance.now() >= upkeepDueMs) {
          upkeepDueMs = performance.now() + UPKEEP_MS;
          await this.upkeep();
        }
      } catch (error) {
        pauseMs = RETRY_MS.min;
        if (!signal.aborted) onEvent({ event: 'hl7-failure', code: codeOf(error) });
      }
      await setTimeout(pauseMs, undefined, { signal }).catch(() => undefined);
    }
  }

  async #refreshCensus(filing: Filing): Promise<void> {
    const { inbox } = this.#init;
    this.#censusDueMs = performance.now() + CENSUS_MS[filing.records.isInstitution ? 'indexed' : 'unindexed'];
    const isDaily = Date.now() >= this.#inCareDueMs;
    await this.census.refresh(filing.records, (changed, everybody) => {
      if (changed.length > 0) inbox.release(matchingLabels(changed, urgentLabelsOf));
      if (changed.length > 0 || isDaily)
        inbox.patients.noteInCare((isDaily ? everybody() : changed).flatMap((one) => careLabels(one)));
    });
    if (isDaily) this.#inCareDueMs = Date.now() + DAY_MS;
  }

  /** Runs a write that a staff member requested. @returns the reason for a failure */
  async #attempt(write: (filing: Filing) => Promise<unknown>): Promise<HoldReason | undefined> {
    try {
      const filing = new Filing(this.#init, this.census, this.#stopped.signal);
      await this.#refreshCensus(filing);
      await write(filing);
      this.#censusDueMs = 0;
      return undefined;
    } catch (error) {
      return this.#reasonFor(error);
    }
  }

  /**
   * Decides a message's state during an outage. Parking it based on the last census is safe, because the next
   * census releases the messages of patients who have entered care. Urgent alerts cannot wait for the next
   * census.
   */
  #reasonInOutage(reading: Reading, failure: HoldReason): HoldReason {
    const { entry } = reading;
    if (entry.urgent === 1) return entry.reason ?? failure;
    const verdict = this.census.isRead ? triage(reading, this.census, this.#init) : undefined;
    return verdict && 'reason' in verdict && verdict.reason === 'parked'
      ? 'parked'
      : (entry.reason ?? failure);
  }

  async #fileAll(filing: Filing, due: readonly Reading[]): Promise<void> {
    const { inbox } = this.#init;
    const read = (entry: InboxEntry): Reading => this.read(entry);
    const { readings, behind } = withEarlier(due, { inbox, census: this.census, read });
    const groups = new Map<string, Group>();
    const [matches, waiting] = [new Map<string, string>(), [] as Outcome[]];
    /**
     * Patient numbers that this round's messages may add to a record, such as the surviving number of a
     * merge.
     */
    const coming = new Map<string, Group>();
    for (const [reading, verdict] of triageAll(readings, this.census, this.#init)) {
      const { message, people } = reading;
      for (const sent of people)
        for (const patient of this.census.holders(sent))
          if (this.census.doubtAbout(sent, patient) === undefined)
            for (const identity of identitiesOf(sent)) matches.set(identity, patient);
      const labels = people.flatMap(numberLabels);
      if ('patient' in verdict && message !== undefined) {
        const group = groups.get(verdict.patient) ?? { patient: verdict.patient, messages: [], later: [] };
        groups.set(verdict.patient, group);
        (group.later.length > 0 ? group.later : group.messages).push({ ...reading, message });
        for (const label of labels) coming.set(label, group);
      } else if ('reason' in verdict) {
        const [group] = labels.flatMap((label) => coming.get(label) ?? []);
        if (group && (verdict.reason === 'unknown-patient' || verdict.reason === 'parked'))
          group.later.push(reading);
        else waiting.push([reading, verdict.reason]);
      }
    }
    this.#place([...waiting, ...behind]);
    inbox.patients.remember(matches);
    const urgency = (lane: readonly Group[]): number =>
      Math.max(...lane.flatMap(({ messages }) => messages.map(({ entry }) => entry.urgent)));
    const lanes = independentLanes([...groups.values()]).toSorted((a, b) => urgency(b) - urgency(a));
    // A routine lane gives way to an urgent message that arrived during this round. Its other messages stay due.
    const urgentBefore = new Set(inbox.urgentDue(-1).map(({ id }) => id));
    const hasNewUrgent = (): boolean => inbox.urgentDue(-1).some(({ id }) => !urgentBefore.has(id));
    await writeTogether(lanes, async (lane) => {
      const mustYield = urgency(lane) > 0 ? () => false : hasNewUrgent;
      for (const group of lane) await this.#fileGroup(filing, group, mustYield);
    });
    await this.#erased.check(waiting.map(([reading]) => reading));
    await this.#erased.checkPostponed();
  }

  async #fileGroup(
    filing: Filing,
    { patient, messages: group, later }: Group,
    mustYield: () => boolean,
  ): Promise<void> {
    const { inbox } = this.#init;
    for (let size = Math.min(group.length, WRITE_MESSAGES_MAX); group.length > 0;) {
      try {
        const messages = group.slice(0, size).map(({ message }) => message);
        const count = await this.#window.run(messages.length, async () =>
          mustYield() ? undefined : await filing.write(patient, messages),
        );
        if (count === undefined) return;
        this.#finish(group.splice(0, count), patient);
      } catch (error) {
        const reason = this.#reasonFor(error);
        // Retry the messages one at a time to find out which of them the server rejects.
        if (size > 1 && ['failed', 'erased', 'unreadable'].includes(reason)) size = 1;
        else {
          const concernsAll = OUTAGES.includes(reason);
          const held = group.splice(0, concernsAll ? group.length : 1);
          this.#place([...held, ...(concernsAll ? later : [])].map((one) => [one, reason]));
          for (const { entry } of held) {
            inbox.patients.setSubject(entry.id, patient);
            if (reason === 'unreadable') inbox.allowRepeat(entry.id);
          }
        }
      }
    }
  }

  /** A message with a part that could not be read stays in the queue as a notice. */
  #finish(filed: readonly Pending[], patient: string): void {
    const { inbox, onEvent } = this.#init;
    const faulty = filed.filter(({ message }) => message.problems.length > 0);
    for (const { message } of faulty)
      onEvent({ event: 'hl7-partly-read', ...originOf(message.original), problems: message.problems });
    const kept = hasRoomFor('partly-read', this.#init) ? faulty : [];
    inbox.place(
      kept.map(({ entry: { id }, people }) => ({
        id,
        reason: 'partly-read',
        dueMs: DUE_NEVER,
        labels: people.flatMap(numberLabels),
      })),
    );
    for (const { entry } of kept) inbox.patients.setSubject(entry.id, patient);
    inbox.finish(filed.filter((one) => !kept.includes(one)).map(({ entry }) => entry.id));
    this.counts.filed += filed.length;
  }

  #place(outcomes: readonly Outcome[]): void {
    const { inbox, onEvent } = this.#init;
    if (outcomes.length > 0) inbox.place(outcomes.map((outcome) => placementOf(outcome)));
    for (const [{ entry, bytes }, reason] of outcomes)
      if (reason !== entry.reason && reason !== 'parked' && reason !== null)
        onEvent({
          event: 'hl7-held',
          id: entry.id,
          ...(bytes && originOf(bytes)),
          reason,
          urgent: entry.urgent === 1,
        });
  }

  #reportRemoval(entries: readonly InboxEntry[], reason: 'expired' | 'evicted'): void {
    this.counts[reason] += entries.length;
    const urgent = entries.filter((entry) => entry.urgent === 1).length;
    this.#init.onEvent({ event: 'hl7-parked-removed', reason, messages: entries.length, urgent });
  }

  #reasonFor(error: unknown): HoldReason {
    this.#stopped.signal.throwIfAborted();
    if (error instanceof Hold || error instanceof Hl7Conflict) return error.code;
    if (isOutage(error)) return 'network';
    if (toFhirError(error).status === 410) return 'erased';
    this.#init.onEvent({ event: 'hl7-failure', code: codeOf(error) });
    return 'failed';
  }
}

function placementOf([{ entry, people, prior }, reason]: Outcome): Placement {
  const { id, receivedMs, urgent } = entry;
  const nowMs = Date.now();
  const delayMs = Math.min(
    Math.max(Math.round((nowMs - receivedMs) / 100), RETRY_MS.min),
    urgent ? RETRY_MS.urgentMax : RETRY_MS.max,
  );
  const isUnreadable = reason === 'unreadable' || reason === 'too-large';
  // A released message that is parked again keeps its age.
  const parkedMs = entry.reason === null ? receivedMs : nowMs;
  const dueMs = reason === 'parked' ? parkedMs : isUnreadable ? DUE_AT_RESTART : nowMs + delayMs;
  const isLabelled = reason !== null && reason === entry.reason;
  return {
    id,
    reason,
    dueMs,
    labels: isLabelled ? [] : [...people, prior].flatMap((one) => (urgent ? urgentLabelsOf : labelsOf)(one)),
  };
}
