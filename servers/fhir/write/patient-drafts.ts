/** Matches each Patient in a request to a known patient, or marks it for registration. */
import { isObject, objectsOf, PERSON_SYSTEM, textOf, type JsonObject, type Resource } from '#client/clinical';
import {
  areNamesakes,
  DECLARE_SYSTEM,
  PatientMatcher,
  PatientNumbers,
  personConflict,
  singlePatient,
} from '../account/patient-matching.ts';
import type { Applicant } from '../registrar/registrar.ts';
import { LEDGER_ID, type RecordSet } from '../account/record-set.ts';
import { isPlaceholder, isRecordOwner, type ResourceView } from '../account/resource-view.ts';
import { fhirError, type FhirError } from '../fhir-error.ts';
import { canonicalJson, listReferences } from '../format/exact-json.ts';
import { TERMS } from '../institution/terms.ts';
import { conditionMatches, isByIdentifier, unstoredPredicate } from './conditions.ts';
import { draftNames, withoutServerMetadata, type ResourceDraft } from './resource-draft.ts';

export class PatientDrafts {
  readonly numbers: PatientNumbers;
  /** The patients whom this request has identified by a desk number, by account, with the sender's number added. */
  readonly deskMatches: Map<string, ResourceView>;
  readonly #records: RecordSet;
  /** The names of the transaction's entries that are replaced when a link is stored. */
  readonly #links: ReadonlySet<string>;
  #everybody: PatientMatcher | undefined;

  constructor(
    records: RecordSet,
    deskMatches = new Map<string, ResourceView>(),
    sent: readonly ResourceDraft[] = [],
  ) {
    this.#links = new Set(sent.flatMap((one) => (one.id === undefined ? draftNames(one) : one.fullUrls)));
    this.deskMatches = deskMatches;
    this.#records = records;
    this.numbers = new PatientNumbers(records.repository.numberSystems);
  }

  /** The accounts, visible or not, that have a number in this Patient or Reference. */
  async byNumbers(holder: JsonObject): Promise<string[]> {
    const terms = this.numbers.of(holder).map(identifierTerm);
    return terms.length === 0 ? [] : (await this.#matcher(terms)).byNumbers(holder);
  }

  /**
   * The patient whose desk number stands for a number of this Patient, if their details agree.
   * @throws FhirError 412 if the desk gave that number to several patients
   */
  async byDeskNumber(sent: Resource, place: string): Promise<ResourceView | undefined> {
    const holders = await this.#deskHolders(sent);
    const { numbers } = this;
    const match = holders.find(
      ({ resource }) => !personConflict(sent, resource, { numbers, foundBy: 'number', place }),
    );
    if (match === undefined || !this.#records.isVisible(match.patient)) return undefined;
    singlePatient(
      holders.map(({ patient }) => patient),
      `${place}.identifier`,
    );
    return match;
  }

  /** The accounts to which a Patient's id, condition or numbers lead, although it describes somebody else. */
  async mistakenFor(
    sent: Resource,
    { id, condition }: Pick<ResourceDraft, 'id' | 'condition'>,
  ): Promise<string[]> {
    const [records, { numbers }] = [this.#records, this];
    const named = id === undefined ? undefined : await records.patientId(id);
    const selected =
      condition && isByIdentifier(condition)
        ? (await conditionMatches(records, condition)).filter(({ resource }) =>
            numbers.areSelectedBy(condition, resource),
          )
        : [];
    const found = [...selected.filter(isRecordOwner), ...(await this.#deskHolders(sent))].map(
      ({ patient }) => patient,
    );
    const people = await records.people([named ?? [], found, await this.byNumbers(sent)].flat());
    return people.flatMap(({ patient, resource }) => {
      const foundBy = patient === id ? 'account' : patient === named ? 'alias' : 'number';
      return personConflict(sent, resource, { numbers, foundBy, place: 'Patient' }) ? patient : [];
    });
  }

  /** Sets `existing` or `replaces` if the Patient is known. @throws FhirError unless that is certain */
  // oxlint-disable-next-line complexity -- split `identify` before adding a branch
  async identify(draft: ResourceDraft, isNamesakeConfirmed = false): Promise<ResourceDraft> {
    const { resource, place, method, condition, id } = draft;
    const named = draft.existing ?? draft.replaces;
    if (named !== undefined && !isRecordOwner(named))
      throw fhirError(
        422,
        'processing',
        `${place}: this Patient has no account here, and is only mentioned in another patient's record`,
        place,
      );
    if (
      named &&
      condition &&
      !this.numbers.areSelectedBy(condition, named.resource) &&
      !this.numbers.share(resource, named.resource) &&
      !isRepeatOf(draft, named, this.#links)
    )
      throw fhirError(
        412,
        'processing',
        `${place}: the condition may match somebody else, because ${DECLARE_SYSTEM}`,
        place,
      );
    const newAlias = named === undefined ? id : undefined;
    if (newAlias !== undefined) await this.#requireFreeAlias(newAlias, place);

    const added = this.numbers
      .of(resource)
      .filter((identifier) => !this.numbers.share({ identifier }, named?.resource ?? {}));
    const holders = await this.byNumbers({ identifier: added });
    if (
      holders.some(
        (holder) => !this.#records.isVisible(holder) || (named !== undefined && holder !== named.patient),
      )
    )
      throw fhirError(
        409,
        'duplicate',
        `${place} has a number that belongs to another patient`,
        `${place}.identifier`,
      );
    const known = named?.patient ?? singlePatient(holders, `${place}.identifier`);
    const atDesk = known === undefined ? await this.byDeskNumber(resource, place) : undefined;
    if (atDesk !== undefined) this.deskMatches.set(atDesk.patient, atDesk);
    const patient =
      known ??
      atDesk?.patient ??
      (await this.#ownAccount(draft)) ??
      (isNamesakeConfirmed ? undefined : await this.#repeated(draft));
    const stored = patient === undefined ? undefined : await this.#records.find('Patient', patient);
    if (stored === undefined) return draft;

    const foundBy = id === patient ? 'account' : named === undefined || id === undefined ? 'number' : 'alias';
    const conflict = personConflict(resource, stored.resource, { numbers: this.numbers, foundBy, place });
    if (conflict !== undefined) throw conflict;
    const isOwn = this.#records.isOwnAccount(stored.patient);
    if (draft.existing !== undefined) return { ...draft, existing: stored };
    if (method === 'POST' && !(isOwn && isPlaceholder(stored))) {
      const meetsCondition = atDesk && condition && unstoredPredicate(condition)(atDesk.resource);
      if (meetsCondition || addsNothing(draft, atDesk ?? stored, this.#links))
        return { ...draft, existing: stored };
      throw existsAlready(place);
    }
    // A patient-scoped caller may not add a number or alias, because the patient would then receive data that
    // is later sent for somebody else.
    if (
      this.#records.caller.access.patient !== undefined &&
      !isOwn &&
      (added.length > 0 || newAlias !== undefined)
    )
      throw fhirError(
        403,
        'forbidden',
        `${place}: a token for one patient cannot add a patient number or an alias`,
        place,
      );
    return { ...draft, replaces: stored };
  }

  /** Checks the Patients that `identify` did not find against each other and against the known ones. */
  async applicants(drafts: readonly ResourceDraft[], isNamesakeConfirmed: boolean): Promise<Applicant[]> {
    const { repository, caller } = this.#records;
    const applicants: Applicant[] = [];
    for (const { resource, place } of drafts) {
      if (repository.account.registration === undefined || caller.access.patient !== undefined)
        throw fhirError(
          422,
          'not-found',
          `${place} matches no patient and cannot be registered here; ${DECLARE_SYSTEM}`,
          `${place}.identifier`,
        );
      const isOther = (other: { resource: JsonObject }): boolean =>
        this.numbers.differ(resource, other.resource);
      if (!applicants.filter((other) => areNamesakes(resource, other.resource)).every(isOther))
        throw describedTwice(place);
      const namesakes = (await this.#matcher([TERMS.type('Patient')])).namesakesOf(resource);
      const others = new Set(namesakes.filter(isOther).map(({ patient }) => patient));
      applicants.push({
        resource,
        place,
        numbers: this.numbers.of(resource),
        namesakes: namesakes.map(({ patient }) => patient),
        isDistinctFrom: (patient) => isNamesakeConfirmed || others.has(patient),
      });
    }
    return applicants;
  }

  /** @throws FhirError if one request would give a number to two patients */
  requireDistinctNumbers(drafts: readonly ResourceDraft[]): void {
    const taken = new Set<string>();
    for (const { resource, place } of drafts.filter(({ existing }) => existing === undefined))
      for (const key of new Set(this.numbers.keysOf(resource))) {
        if (taken.has(key)) throw describedTwice(place);
        taken.add(key);
      }
  }

  async #deskHolders(sent: Resource): Promise<ResourceView[]> {
    const terms = this.numbers.claimTerms(sent);
    return terms.length === 0 ? [] : (await this.#matcher(terms)).byDeskNumber(sent);
  }

  async #requireFreeAlias(id: string, place: string): Promise<void> {
    if (LEDGER_ID.test(id))
      throw fhirError(
        404,
        'not-found',
        `${place}: this account number is not among the server's patients`,
        `${place}.id`,
      );
    if ((await this.#matcher([TERMS.key(`Patient/${id}`)])).hasAlias(id))
      throw fhirError(409, 'duplicate', `${place}: this id is already in use`, `${place}.id`);
  }

  /**
   * A patient's own server accepts the first Patient if the record has none, and recognises it afterwards.
   */
  async #ownAccount(draft: ResourceDraft): Promise<string | undefined> {
    const own = [(await this.#records.onlyPatient()) ?? []]
      .flat()
      .filter((patient) => this.#records.isOwnAccount(patient));
    const [stored] = await this.#records.people(own);
    return stored &&
      (isPlaceholder(stored) ||
        (draft.resource['name'] !== undefined && addsNothing(draft, stored, this.#links)))
      ? stored.patient
      : undefined;
  }

  /** The patient whose stored Patient is a duplicate of this create, if any. */
  async #repeated(draft: ResourceDraft): Promise<string | undefined> {
    if (draft.method !== 'POST' || draft.condition !== undefined) return undefined;
    const terms = objectsOf(draft.resource['identifier']).map(identifierTerm);
    const people = await this.#records.people(await this.#records.visibleHolders(terms));
    return singlePatient(
      people.flatMap((view) => (isRepeatOf(draft, view, this.#links) ? view.patient : [])),
      draft.place,
    );
  }

  /** A matcher that covers at least the patients with these terms. */
  async #matcher(terms: readonly string[]): Promise<PatientMatcher> {
    const records = this.#records;
    const matcher =
      this.#everybody ?? new PatientMatcher(await records.people(await records.holders(terms)), this.numbers);
    if (!records.isInstitution) this.#everybody = matcher;
    return matcher;
  }
}

/**
 * Compares the links of a repeated Patient, once their targets are known. Earlier releases accepted any `urn:` link.
 * @throws FhirError 409 if the stored Patient lacks one
 */
export function requireSameLinks(
  results: ReadonlyMap<ResourceDraft, { readonly current: ResourceView | undefined }>,
): void {
  for (const { resource, existing, condition, place } of results.keys()) {
    if (existing === undefined || condition !== undefined) continue;
    const [sent, stored] = [listReferences(resource), listReferences(existing.resource)];
    const isNewLink = (name: string): boolean =>
      sent.has(name) && !stored.has(name) && !name.startsWith('urn:');
    for (const [target, { current }] of results)
      if (draftNames(target).some(isNewLink) && !stored.has(current?.key ?? '')) throw existsAlready(place);
  }
}

function existsAlready(place: string): FhirError {
  const advice = 'use PUT to change them, or If-None-Exist to keep them';
  return fhirError(
    409,
    'duplicate',
    `${place}: this patient already exists with different details; ${advice}`,
    place,
  );
}

const describedTwice = (place: string): FhirError =>
  fhirError(
    400,
    'duplicate',
    `${place} may be the same person as another Patient of this transaction`,
    place,
  );

const addsNothing = (
  { resource }: ResourceDraft,
  stored: ResourceView,
  links: ReadonlySet<string>,
): boolean => isPartOf(withoutServerMetadata(resource), stored.resource, links);

/**
 * Whether a create is a duplicate of a stored Patient: all identifiers, names and the date of birth are
 * equal. This makes creates idempotent even without a unique identifier system.
 */
const isRepeatOf = (draft: ResourceDraft, stored: ResourceView, links: ReadonlySet<string>): boolean =>
  draft.method === 'POST' &&
  addsNothing(draft, stored, links) &&
  ['identifier', 'name', 'birthDate'].every(
    (name) =>
      name in draft.resource && canonicalJson(draft.resource[name]) === canonicalJson(stored.resource[name]),
  );

const identifierTerm = ({ system, value }: JsonObject): string =>
  system === PERSON_SYSTEM
    ? TERMS.key(`Patient/${textOf(value)}`)
    : TERMS.identifier('Patient', textOf(system) ?? '', textOf(value) ?? '');

function isPartOf(part: unknown, whole: unknown, links: ReadonlySet<string>): boolean {
  if (Array.isArray(part))
    return Array.isArray(whole) && part.every((one) => whole.some((other) => isPartOf(one, other, links)));
  if (!isObject(part) || !isObject(whole)) return canonicalJson(part) === canonicalJson(whole);
  // Links within a Bundle were replaced when the Patient was stored, so a repeated Bundle cannot be compared by them.
  const isLink = (name: string, value: unknown): boolean =>
    name === 'reference' &&
    name in whole &&
    typeof value === 'string' &&
    (links.has(value) || /^urn:|\?/.test(value));
  return Object.entries(part).every(
    ([name, value]) => isLink(name, value) || isPartOf(value, whole[name], links),
  );
}
