/**
 * Takes messages into the inbox, and files them from there. A message leaves the inbox only after the ledger has its
 * records. After a crash between the two it is filed again, which changes nothing.
 */
import { setTimeout } from 'node:timers/promises';
import { CryptoError } from '#crypto';
import {
  createRecordContext,
  screenRecord,
  textOf,
  withLocalCodes,
  type LocalCodes,
  type RecordScreening,
  type Resource,
} from '#client/clinical';
import {
  Hl7Conflict,
  Hl7Error,
  parseMessage,
  peekHeader,
  type Hl7Settings,
  type PatientMessage,
} from '#client/clinical/hl7';
import { FhirError, toFhirError } from '#client/fhir';
import { ClientError, readEndedRecords, SerialQueue } from '#client/sdk';
import { acknowledgement } from './acknowledgement.ts';
import { Filing, type Decision, type FhirBackend } from './filing.ts';
import { Hold, type HoldReason } from './hold.ts';
import { identitiesOf } from './identities.ts';
import type { Inbox, InboxEntry } from './inbox.ts';

const IDLE_MS = 250;
const ROUND_MESSAGES_MAX = 256;
const ROUND_BYTES_MAX = 8 * 1024 * 1024;
/** A held message is tried again after a hundredth of its age, within these bounds. */
const RETRY_MS = { min: 2_000, max: 600_000, urgentMax: 10_000 };

const REMARKS = {
  new: 'queued',
  repeated: 'already received',
  'control-id-reused': 'queued as a new message: this control id was used for other content before',
} as const;

export interface Hl7FeedInit extends FhirBackend {
  readonly inbox: Inbox;
  readonly settings: Hl7Settings;
  /** The same that the server's client writes with, so that a held message is judged as it will be when it is filed. */
  readonly localCodes?: LocalCodes | undefined;
  /** Changes when the network restarts from backups. A repeated message may then be the only copy. */
  networkTerm(): number | undefined;
  /** Events hold nothing from a message. */
  onEvent(event: { readonly event: string; readonly [fact: string]: unknown }): void;
}

interface Pending {
  readonly entry: InboxEntry;
  readonly message: PatientMessage;
}

export class Hl7Feed {
  readonly #init: Hl7FeedInit;
  /** Staff and the background loop take turns, so that no message is filed for two patients. */
  readonly #turns = new SerialQueue();
  readonly #stopped = new AbortController();
  #running: Promise<void> | undefined;

  constructor(init: Hl7FeedInit) {
    this.#init = init;
  }

  start(): void {
    this.#init.inbox.retryAll();
    this.#running = this.#run();
  }

  async stop(): Promise<void> {
    this.#stopped.abort();
    await this.#running;
    await this.#turns.drained();
  }

  /** @returns the acknowledgement, which is positive only if the message is on disk */
  receive(bytes: Uint8Array): Uint8Array | undefined {
    const { inbox, settings, localCodes, networkTerm, onEvent } = this.#init;
    const header = peekHeader(bytes);
    try {
      const messages = parseMessage(bytes, settings);
      const screenings = messages.map((message) => screenMessage(message, localCodes));
      const outcome = inbox.add(
        messages.map((message, i) => ({
          digest: `${networkTerm()} ${message.digest}`,
          control: JSON.stringify([networkTerm(), message.sender, message.controlId]),
          original: message.original,
          isUrgent: screenings[i]?.some(({ findings }) => findings.length > 0) === true,
        })),
      );
      if (outcome === 'control-id-reused') onEvent({ event: 'hl7-control-id-reused' });
      const reasons = screenings.flat().flatMap(({ unchecked }) => unchecked);
      if (outcome !== 'repeated' && reasons.length > 0)
        onEvent({ event: 'hl7-not-checked', results: reasons.length, reasons: [...new Set(reasons)] });
      return acknowledgement(header, REMARKS[outcome]);
    } catch (error) {
      const refusal =
        error instanceof Hl7Error
          ? error
          : new Hl7Error('internal', 'the message was not saved: send it again');
      onEvent({ event: 'hl7-refused', code: codeOf(error), text: refusal.message });
      return acknowledgement(header, refusal);
    }
  }

  /** Undefined if the message cannot be read any more. */
  read({ id }: InboxEntry): PatientMessage | undefined {
    try {
      return parseMessage(this.#init.inbox.read(id), this.#init.settings)[0];
    } catch (error) {
      if (error instanceof Hl7Error || error instanceof CryptoError) return undefined;
      throw error;
    }
  }

  /** Tries the messages that are due. @returns whether there were any */
  fileDue(): Promise<boolean> {
    return this.#turns.run(async () => {
      let bytes = 0;
      const due = this.#init.inbox
        .due(ROUND_MESSAGES_MAX)
        .filter((entry) => (bytes += entry.bytes) <= ROUND_BYTES_MAX);
      if (due.length === 0) {
        this.#init.inbox.scrub();
        return false;
      }
      const filing = new Filing(this.#init, this.#stopped.signal);
      const byPatient = await this.#match(
        filing,
        due.toSorted((a, b) => a.id - b.id),
      );
      const urgency = (group: readonly Pending[]): number =>
        Math.max(...group.map(({ entry }) => entry.urgent));
      for (const [patient, group] of [...byPatient].toSorted(([, a], [, b]) => urgency(b) - urgency(a)))
        await this.#fileGroup(filing, patient, group);
      await this.#discardErased(due);
      return true;
    });
  }

  /** Files a held message for the patient whom a member of staff has chosen. */
  fileFor(id: number, patient: string, decision: Decision): Promise<'filed' | 'gone' | HoldReason> {
    const { inbox } = this.#init;
    return this.#turns.run(async () => {
      const entry = inbox.findHeld(id);
      if (entry === undefined) return 'gone';
      const message = this.read(entry);
      if (message === undefined) return 'unreadable';
      try {
        await new Filing(this.#init, this.#stopped.signal).write(patient, [message], decision);
      } catch (error) {
        return this.#reasonFor(error);
      }
      inbox.finish([id]);
      inbox.retryAll();
      return 'filed';
    });
  }

  discard(id: number): Promise<'discarded' | 'gone'> {
    return this.#turns.run(async () => {
      if (this.#init.inbox.findHeld(id) === undefined) return 'gone';
      this.#init.inbox.discard(id);
      return 'discarded';
    });
  }

  async #run(): Promise<void> {
    const { signal } = this.#stopped;
    while (!signal.aborted) {
      let pauseMs = RETRY_MS.min;
      try {
        pauseMs = (await this.fileDue()) ? 0 : IDLE_MS;
      } catch (error) {
        if (!signal.aborted) this.#init.onEvent({ event: 'hl7-failure', code: codeOf(error) });
      }
      await setTimeout(pauseMs, undefined, { signal }).catch(() => undefined);
    }
  }

  async #match(filing: Filing, entries: readonly InboxEntry[]): Promise<Map<string, Pending[]>> {
    const byPatient = new Map<string, Pending[]>();
    const held: [InboxEntry, HoldReason][] = [];
    for (const entry of entries) {
      try {
        const message = this.read(entry);
        if (message === undefined) throw new Hold('unreadable');
        const patient = await filing.match(message);
        byPatient.set(patient, [...(byPatient.get(patient) ?? []), { entry, message }]);
      } catch (error) {
        const reason = this.#reasonFor(error);
        held.push([entry, reason]);
        if (reason !== 'network') continue;
        // Each further look-up could wait for a timeout of its own. Urgent messages are held now, which raises the alarm.
        for (const later of entries.slice(entries.indexOf(entry) + 1))
          if (later.urgent === 1 && later.reason === null) held.push([later, reason]);
        break;
      }
    }
    this.#hold(held);
    const matches = [...byPatient].flatMap(([patient, group]) =>
      group.flatMap(({ message }) => identitiesOf(message).map((identity) => [identity, patient] as const)),
    );
    this.#init.inbox.remember(new Map(matches));
    return byPatient;
  }

  /**
   * Discards the held messages whose patient has erased her account since they were first held. A message that comes after
   * the erasure stays, because she may have registered again.
   */
  async #discardErased(entries: readonly InboxEntry[]): Promise<void> {
    const { inbox, repository, onEvent } = this.#init;
    const held = entries.flatMap(({ id }) => {
      const entry = inbox.findHeld(id);
      if (entry === undefined || entry.reason === 'network') return [];
      const known = inbox.subjectOf(id);
      const message = known === undefined ? this.read(entry) : undefined;
      const patient = known ?? (message && inbox.patientWith(identitiesOf(message)));
      return patient === undefined ? [] : [{ id, patient, isKnown: known !== undefined }];
    });
    if (held.length === 0) return;
    const patients = [...new Set(held.map(({ patient }) => patient))];
    const { signal } = this.#stopped;
    const ended = await readEndedRecords(repository.account.clientFor(''), patients, { signal });
    const erased = patients.filter((patient) => ended.get(patient) === 'erased');
    for (const { id, patient, isKnown } of held) {
      if (!isKnown && !erased.includes(patient)) inbox.setSubject(id, patient);
      if (!isKnown || !erased.includes(patient)) continue;
      inbox.discard(id);
      onEvent({ event: 'hl7-discarded', id, reason: 'patient-erased' });
    }
    for (const patient of erased) inbox.forgetPatient(patient);
  }

  async #fileGroup(filing: Filing, patient: string, group: Pending[]): Promise<void> {
    for (let size = group.length; group.length > 0;) {
      try {
        const count = await filing.write(
          patient,
          group.slice(0, size).map(({ message }) => message),
        );
        this.#init.inbox.finish(group.splice(0, count).map(({ entry }) => entry.id));
      } catch (error) {
        const reason = this.#reasonFor(error);
        // Writing the messages one by one shows which of them the server refuses.
        if (size > 1 && (reason === 'failed' || reason === 'erased')) size = 1;
        else {
          const concernsAll = reason === 'network' || reason === 'record-incomplete';
          this.#hold(group.splice(0, concernsAll ? group.length : 1).map(({ entry }) => [entry, reason]));
        }
      }
    }
  }

  #hold(held: readonly (readonly [InboxEntry, HoldReason])[]): void {
    const nowMs = Date.now();
    const delayMs = ({ receivedMs, urgent }: InboxEntry): number =>
      Math.min(
        Math.max(Math.round((nowMs - receivedMs) / 100), RETRY_MS.min),
        urgent ? RETRY_MS.urgentMax : RETRY_MS.max,
      );
    this.#init.inbox.hold(
      held.map(([entry, reason]) => ({ id: entry.id, reason, dueMs: nowMs + delayMs(entry) })),
    );
    for (const [{ id, urgent, reason: before }, reason] of held)
      if (reason !== before) this.#init.onEvent({ event: 'hl7-held', id, reason, urgent: urgent === 1 });
  }

  #reasonFor(error: unknown): HoldReason {
    this.#stopped.signal.throwIfAborted();
    if (error instanceof Hold || error instanceof Hl7Conflict) return error.code;
    const { status } = toFhirError(error);
    if (status === 503) return 'network';
    if (status === 410) return 'erased';
    this.#init.onEvent({ event: 'hl7-failure', code: codeOf(error) });
    return 'failed';
  }
}

/** The results as they were sent, with plain numbers. */
export const sentResults = ({ orders }: PatientMessage): Resource[] =>
  orders.flatMap(({ results, collected, issued }) =>
    results.map(({ status, elements }) => {
      const observation = {
        resourceType: 'Observation',
        status,
        effectiveDateTime: collected,
        issued,
        ...elements,
      };
      return JSON.parse(JSON.stringify(observation)) as Resource;
    }),
  );

/** Each order is screened as a report, whose name may say what the specimen is. */
function screenMessage(message: PatientMessage, local: LocalCodes | undefined): RecordScreening[] {
  const birthDate = textOf(message.patient['birthDate']);
  return message.orders.flatMap((order) => {
    const results = sentResults({ ...message, orders: [order] }).map((result, i) =>
      withLocalCodes({ ...result, id: String(i) }, local),
    );
    const result = results.map((_, i) => ({ reference: `Observation/${i}` }));
    const report = { resourceType: 'DiagnosticReport', code: order.elements['code'], result };
    const context = { ...createRecordContext([report, ...results], { nowMs: Date.now() }), birthDate };
    return context.resources.map((resource) => screenRecord(resource, context));
  });
}

/** An error's text could quote a message, so only its code is logged. */
function codeOf(error: unknown): string {
  if (error instanceof FhirError)
    return [error.status, error.issues[0]?.code, error.issues[0]?.expression].join(' ').trim();
  if (error instanceof ClientError) return error.api?.code ?? error.code;
  return error instanceof Error && 'code' in error ? String(error.code) : 'internal';
}
