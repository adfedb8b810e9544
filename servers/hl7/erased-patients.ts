/** Discards the waiting messages of patients who have erased their accounts. */
import { readEndedRecords } from '#client/sdk';
import type { Hl7FeedInit } from './feed-init.ts';
import { identitiesOf } from './identities.ts';
import type { InboxEntry } from './inbox.ts';
import { withinRound } from './round.ts';
import type { Reading } from './triage.ts';

/** Maximum number of messages whose patients are checked in one request. */
const PAGE_MESSAGES_MAX = 256;
const POSTPONED_LABEL = 'subject unchecked';

export class ErasedPatients {
  readonly #init: Hl7FeedInit;
  readonly #read: (entry: InboxEntry) => Reading;
  readonly #signal: AbortSignal;

  constructor(init: Hl7FeedInit, read: (entry: InboxEntry) => Reading, signal: AbortSignal) {
    this.#init = init;
    this.#read = read;
    this.#signal = signal;
  }

  /** Marks messages for `checkPostponed`, because a check needs the network. */
  postpone(readings: readonly Reading[]): void {
    const { inbox } = this.#init;
    inbox.together(() => {
      for (const { entry, people } of readings)
        if (inbox.patients.patientWith(people.flatMap(identitiesOf)) !== undefined)
          inbox.label(entry.id, [POSTPONED_LABEL]);
    });
  }

  /** Checks as many of the postponed messages as fit into a round. */
  async checkPostponed(): Promise<void> {
    const { inbox } = this.#init;
    const entries = withinRound(inbox.withLabel(POSTPONED_LABEL, PAGE_MESSAGES_MAX));
    if (entries.length === 0) return;
    await this.check(entries.map((entry) => this.#read(entry)));
    inbox.together(() => {
      for (const { id } of entries) inbox.unlabel(id, POSTPONED_LABEL);
    });
  }

  /**
   * Records the patient of each waiting message, if an earlier message with the same identity matched one. A
   * message that arrives after the erasure is kept, because the patient may have registered again.
   */
  async check(readings: readonly Reading[]): Promise<void> {
    const { inbox } = this.#init;
    const found = readings.flatMap(({ entry: { id }, people }) => {
      const known = inbox.patients.subjectOf(id);
      // An unreadable message about several people is not attributed to any one of them.
      const patient =
        known ?? (people.length === 1 ? inbox.patients.patientWith(people.flatMap(identitiesOf)) : undefined);
      return patient === undefined ? [] : [{ id, patient, isKnown: known !== undefined }];
    });
    const erased = await this.#erasedAmong(found);
    inbox.together(() => {
      for (const { id, patient, isKnown } of found)
        if (!isKnown && !erased.has(patient)) inbox.patients.setSubject(id, patient);
    });
    if (erased.size > 0) await this.sweep();
    for (const patient of erased) inbox.patients.forget(patient);
  }

  /** Checks every waiting message whose patient is known, since parked messages are never retried. */
  async sweep(): Promise<void> {
    const { inbox, onEvent } = this.#init;
    for (let page = inbox.patients.subjectsAfter(0, PAGE_MESSAGES_MAX); page.length > 0;) {
      const erased = await this.#erasedAmong(page);
      for (const { id, patient } of page) {
        if (patient === undefined || !erased.has(patient)) continue;
        const entry = inbox.find(id);
        for (const person of entry ? this.#read(entry).people : []) inbox.visits.forget(person);
        inbox.discard([id]);
        inbox.patients.forget(patient);
        onEvent({ event: 'hl7-discarded', id, reason: 'patient-erased' });
      }
      page = inbox.patients.subjectsAfter(page.at(-1)?.id ?? 0, PAGE_MESSAGES_MAX);
    }
  }

  async #erasedAmong(subjects: readonly { patient: string | undefined }[]): Promise<Set<string>> {
    const patients = [...new Set(subjects.flatMap(({ patient }) => patient ?? []))];
    if (patients.length === 0) return new Set();
    const client = this.#init.repository.account.clientFor('');
    const ended = await readEndedRecords(client, patients, { signal: this.#signal });
    return new Set(patients.filter((patient) => ended.get(patient) === 'erased'));
  }
}
