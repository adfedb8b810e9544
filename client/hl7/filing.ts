/** Finds the patient of a message and writes it to her record, through the FHIR server's own checks. It never opens care. */
import { utf8 } from '#crypto';
import { at, objectsOf, textOf, type JsonObject, type Resource } from '#client/clinical';
import {
  applyMessage,
  ChartDraft,
  contradicts,
  Hl7Conflict,
  type PatientMessage,
} from '#client/clinical/hl7';
import {
  AccessScopes,
  ATOMIC_RESOURCES_MAX,
  PatientDrafts,
  RecordSet,
  type FhirRepository,
  type FhirRequest,
  type FhirRouter,
} from '#client/fhir';
import { Hold } from './hold.ts';

const BASE = 'http://hl7.invalid/fhir';
const FEED_ACCESS = new AccessScopes('system/*.cruds', undefined, {
  kind: 'system',
  id: 'hl7 feed',
  client: 'hl7',
});

export interface FhirBackend {
  readonly router: FhirRouter;
  readonly repository: FhirRepository;
}

/** A member of staff has chosen the patient. */
export interface Decision {
  /** The message also wins where it conflicts with the record. */
  readonly overrule: boolean;
}

/** One round of filing. It caches look-ups, so make a new one for each round. */
export class Filing {
  readonly #router: FhirRouter;
  readonly #caller: Pick<FhirRequest, 'access' | 'base' | 'publicBase' | 'signal'>;
  readonly #records: RecordSet;
  readonly #people: PatientDrafts;

  constructor({ router, repository }: FhirBackend, signal: AbortSignal) {
    this.#router = router;
    this.#caller = { access: FEED_ACCESS, base: BASE, publicBase: BASE, signal };
    this.#records = new RecordSet(repository, this.#caller);
    this.#people = new PatientDrafts(this.#records);
  }

  /** The accounts that have one of the message's numbers. */
  async holders(message: PatientMessage): Promise<string[]> {
    return [...new Set(await this.#people.byNumbers(allNumbers(message)))];
  }

  /** @throws Hold */
  async match(message: PatientMessage): Promise<string> {
    if (this.#people.numbers.of(message.patient).length === 0) throw new Hold('no-number');
    const [patient, ...others] = await this.holders(message);
    if (others.length > 0)
      throw new Hold(message.priorIdentifiers.length > 0 ? 'merge-of-records' : 'several-patients');
    if (patient === undefined) throw new Hold('unknown-patient');
    // Checked before the rest of the record is opened, because the message may not be about her.
    const [person] = await this.#records.people([patient]);
    this.#requireSamePerson(message, person?.resource ?? {});
    return patient;
  }

  /**
   * Writes the first message, and as many of the following as fit into the same transaction.
   * @returns how many are stored
   * @throws Hold or Hl7Conflict for the first message; FhirError, ClientError
   */
  async write(patient: string, messages: readonly PatientMessage[], decision?: Decision): Promise<number> {
    this.#records.reload(patient);
    const chart = await this.#records.chart(patient);
    // Without the earlier versions, a late result could replace its own correction.
    if (!chart?.isComplete) throw new Hold('record-incomplete');
    const resources = new Map([...chart.byKey].map(([key, { resource }]) => [key, resource]));
    const changes = new Map<string, Resource>();
    let count = 0;
    for (const message of messages) {
      const draft = new ChartDraft(`Patient/${patient}`, resources);
      try {
        await this.#identify(draft, message, decision);
        applyMessage(draft, message, decision?.overrule);
      } catch (error) {
        if (count > 0 && (error instanceof Hold || error instanceof Hl7Conflict)) break;
        throw error;
      }
      // A second change to one resource waits, so that each version is in the history.
      const fits =
        changes.size + draft.changes.size <= ATOMIC_RESOURCES_MAX &&
        ![...draft.changes.keys()].some((key) => changes.has(key));
      if (count > 0 && !fits) break;
      for (const [key, resource] of draft.changes)
        for (const map of [resources, changes]) map.set(key, resource);
      count += 1;
    }
    const entry = [...changes].map(([url, resource]) => {
      const version = textOf(at(chart.byKey.get(url)?.resource, 'meta', 'versionId'));
      const condition = version === undefined ? { ifNoneMatch: '*' } : { ifMatch: `W/"${version}"` };
      return { resource, request: { method: 'PUT', url, ...condition } };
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
    return count;
  }

  /** Both the number and the details must agree. For a member of staff, either is enough. */
  #requireSamePerson(message: PatientMessage, stored: JsonObject, decision?: Decision): void {
    const { numbers } = this.#people;
    const sent = allNumbers(message);
    const [hasNumber, hasDetails] = [numbers.share(sent, stored), !contradicts(message.patient, stored)];
    const isSame = decision
      ? hasNumber || hasDetails
      : hasNumber && hasDetails && !numbers.differ(sent, stored);
    if (!isSame) throw new Hold('details-differ');
  }

  /** Checks the patient, retires merged numbers, and adds a number in a system where she has none. */
  async #identify(draft: ChartDraft, message: PatientMessage, decision?: Decision): Promise<void> {
    const { numbers } = this.#people;
    const stored = draft.get(draft.subject) ?? { resourceType: 'Patient' };
    this.#requireSamePerson(message, stored, decision);
    if (message.type !== 'ADT' && decision === undefined) return;
    if ((await this.holders(message)).some((holder) => `Patient/${holder}` !== draft.subject)) {
      if (message.priorIdentifiers.length > 0) throw new Hold('merge-of-records');
      return;
    }
    const current = numbers.of(message.patient);
    const retired = numbers
      .of({ identifier: message.priorIdentifiers })
      .filter((one) => !includes(current, one));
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

const allNumbers = ({ patient, priorIdentifiers }: PatientMessage): JsonObject => ({
  identifier: [...objectsOf(patient['identifier']), ...priorIdentifiers],
});

const includes = (identifiers: readonly JsonObject[], { system, value }: JsonObject): boolean =>
  identifiers.some((one) => one['system'] === system && one['value'] === value);
