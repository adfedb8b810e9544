/**
 * Writes a message to its patient's record, through the FHIR server's own checks. It never admits a patient
 * to care.
 */
import { utf8 } from '#crypto';
import {
  at,
  compareBirthDates,
  compareDetails,
  detailsAgree,
  isObject,
  objectsOf,
  textOf,
  type JsonObject,
  type Resource,
} from '#client/clinical';
import {
  applyMessage,
  type ChartDraft,
  Hl7Conflict,
  labelRestricted,
  type PatientMessage,
} from '#client/clinical/hl7';
import {
  AccessScopes,
  ATOMIC_RESOURCES_MAX,
  RecordSet,
  type FhirRequest,
  type FhirRouter,
} from '#servers/fhir';
import { mayBeSame, type Census } from './census.ts';
import { planOnChart, type DraftOn, type StoredChart } from './concerned.ts';
import type { Hl7FeedInit } from './feed-init.ts';
import { Hold } from './hold.ts';
import type { Inbox } from './inbox.ts';
import { keepUnusedFiles, storeFiles } from './large-files.ts';
import { withPriorNumbers } from './triage.ts';

const BASE = 'http://hl7.invalid/fhir';
export const FEED_ACCESS = new AccessScopes('system/*.cruds', undefined, {
  kind: 'system',
  id: 'hl7 feed',
  client: 'hl7',
});

/** A staff member's manual choice of patient. */
export interface Decision {
  /** The conflicts in which the message overrides the record, or true for all. */
  readonly overrule: boolean | readonly string[];
}

/** One round of filing. It caches records, so create a new instance for each round. */
export class Filing {
  readonly records: RecordSet;
  readonly #router: FhirRouter;
  readonly #caller: Pick<FhirRequest, 'access' | 'base' | 'publicBase' | 'signal'>;
  readonly #census: Census;
  readonly #inbox: Inbox;

  constructor({ router, repository, inbox }: Hl7FeedInit, census: Census, signal: AbortSignal) {
    this.#router = router;
    this.#caller = { access: FEED_ACCESS, base: BASE, publicBase: BASE, signal };
    this.records = new RecordSet(repository, this.#caller);
    this.#census = census;
    this.#inbox = inbox;
  }

  /**
   * Writes the first message, and as many of the following as fit into the same transaction.
   * @returns how many are stored
   * @throws Hold or Hl7Conflict for the first message; FhirError, ClientError
   */
  async write(patient: string, messages: readonly PatientMessage[], decision?: Decision): Promise<number> {
    const { planned, stored } = await planOnChart(this.records, patient, messages, (resources, draftOn) =>
      this.#plan(patient, messages, { stored: resources, draftOn }, decision),
    );
    const client = this.records.repository.account.clientFor(patient);
    const options = { ...this.#caller, reports: 'on-disclosure' } as const;
    await storeFiles({ client, inbox: this.#inbox }, patient, { ...planned, stored }, options);
    await this.#commit(planned.changes, stored);
    return planned.count;
  }

  #plan(
    patient: string,
    messages: readonly PatientMessage[],
    { stored, draftOn }: { stored: StoredChart; draftOn: DraftOn },
    decision: Decision | undefined,
  ): { changes: Map<string, Resource>; count: number } {
    const resources = new Map(stored);
    const changes = new Map<string, Resource>();
    let count = 0;
    for (const message of messages) {
      const draft = draftOn(resources);
      try {
        this.#identify(patient, draft, message, decision);
        noteBirthOrder(draft, message);
        applyMessage(draft, message, decision?.overrule);
        labelRestricted(draft);
        keepUnusedFiles(draft, message);
      } catch (error) {
        if (count > 0 && (error instanceof Hold || error instanceof Hl7Conflict)) break;
        throw error;
      }
      // A second change to the same resource goes into the next transaction, so that each version appears in
      // the history.
      const fits =
        changes.size + draft.changes.size <= ATOMIC_RESOURCES_MAX &&
        ![...draft.changes.keys()].some((key) => changes.has(key));
      if (count > 0 && !fits) break;
      for (const [key, resource] of draft.changes)
        for (const map of [resources, changes]) map.set(key, resource);
      count += 1;
    }
    return { changes, count };
  }

  /**
   * Adds a sender's numbers to a record that staff have identified by the patient's card.
   * @throws Hold if the details differ, or a number belongs to another patient; FhirError, ClientError
   */
  async addNumbers(patient: string, sent: JsonObject): Promise<void> {
    const { planned, stored } = await planOnChart(this.records, patient, [], (resources, draftOn) =>
      this.#planNumbers(patient, draftOn(resources), sent),
    );
    await this.#commit(planned, stored);
  }

  #planNumbers(patient: string, draft: ChartDraft, sent: JsonObject): Map<string, Resource> {
    const person = draft.get(draft.subject) ?? { resourceType: 'Patient' };
    const isComparable = compareBirthDates(sent['birthDate'], person['birthDate']) !== 'unknown';
    if (
      !isComparable ||
      !detailsAgree(compareDetails(sent, person)) ||
      this.#census.numbers.differ(sent, person)
    )
      throw new Hold('details-differ');
    if (this.#census.holders(sent).some((holder) => holder !== patient)) throw new Hold('several-patients');
    this.#renumber(draft, person, sent, []);
    return draft.changes;
  }

  async #commit(changes: ReadonlyMap<string, Resource>, stored: StoredChart): Promise<void> {
    const entry = [...changes].map(([url, resource]) => {
      const version = textOf(at(stored.get(url), 'meta', 'versionId'));
      const condition = version === undefined ? { ifNoneMatch: '*' } : { ifMatch: `W/"${version}"` };
      return { resource: withoutReadTime(resource), request: { method: 'PUT', url, ...condition } };
    });
    if (entry.length > 0)
      await this.#router.answer({
        ...this.#caller,
        method: 'POST',
        path: '',
        query: new URLSearchParams(),
        body: utf8(JSON.stringify({ resourceType: 'Bundle', type: 'transaction', entry })),
        // A message that is too large for one commit stays in the inbox until all of it is stored.
        header: (name) => (name === 'prefer' ? 'return=minimal, handling=lenient' : undefined),
      });
  }

  /**
   * Checks the message's patient against the current record. If staff chose the patient, either the number or
   * the details are enough.
   */
  #identify(patient: string, draft: ChartDraft, message: PatientMessage, decision?: Decision): void {
    const census = this.#census;
    const [sent, stored] = [
      withPriorNumbers(message),
      draft.get(draft.subject) ?? { resourceType: 'Patient' },
    ];
    const doubt = census.doubtAbout(sent, patient, stored);
    const isChosen = decision !== undefined && (census.hasNumber(sent, stored) || mayBeSame(sent, stored));
    if (doubt !== undefined && !isChosen) throw new Hold(doubt);
    // A result message changes no numbers, except that it adds a system to a desk number.
    if (message.type !== 'ADT' && decision === undefined && census.numbers.share(sent, stored)) return;
    if (census.holders(sent).every((holder) => holder === patient))
      this.#renumber(draft, stored, message.patient, message.priorIdentifiers);
    else if (message.priorIdentifiers.length > 0) throw new Hold('merge-of-records');
  }

  /** Retires merged numbers, and adds a number in any system in which the patient has none. */
  #renumber(draft: ChartDraft, stored: Resource, sent: JsonObject, prior: readonly JsonObject[]): void {
    const { numbers } = this.#census;
    const current = numbers.of(sent);
    const retired = numbers.of({ identifier: prior }).filter((one) => !includes(current, one));
    const known = objectsOf(stored['identifier']);
    const kept = [...known, ...retired.filter((one) => !includes(known, one))].map((one) =>
      includes(retired, one) ? { ...one, use: 'old' } : one,
    );
    const added = current.filter(
      ({ system }) => !numbers.of({ identifier: kept }).some((one) => one['system'] === system),
    );
    if (added.length + retired.length > 0)
      draft.put({ ...stored, identifier: [...kept.filter((one) => !includes(added, one)), ...added] });
  }
}

/** With the time of its read, the server could take a sender's label for an echo of the patient's restriction. */
const withoutReadTime = ({ meta, ...resource }: Resource): Resource => ({
  ...resource,
  meta: isObject(meta) && 'security' in meta ? { ...meta, lastUpdated: undefined } : meta,
});

/** Keeps the birth order of an ADT message, so that later messages can be checked against it. */
function noteBirthOrder(draft: ChartDraft, { type, birthOrder }: PatientMessage): void {
  const stored = draft.get(draft.subject);
  if (type === 'ADT' && birthOrder !== undefined && stored && stored['multipleBirthInteger'] === undefined)
    draft.put({ ...stored, multipleBirthBoolean: null, multipleBirthInteger: birthOrder });
}

const includes = (identifiers: readonly JsonObject[], { system, value }: JsonObject): boolean =>
  identifiers.some((one) => one['system'] === system && one['value'] === value);
