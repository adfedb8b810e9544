import { textOf, type JsonObject, type Resource } from '#client/clinical';
import {
  contentUuid,
  identifierKeys,
  subjectReferences,
  withoutServerMetadata,
  type ResourceDraft,
} from './resource-draft.ts';
import { canonicalJson, mapReferences } from '../format/exact-json.ts';
import { fhirError } from '../fhir-error.ts';
import { clientAssignedId, withClientAssignedId } from './meta-tags.ts';
import { singlePatient, type PatientMatcher } from '../account/patient-matching.ts';
import { searchParametersFor } from '../search/parameters.ts';
import type { ResourceView } from '../account/resource-view.ts';

/** What is about nobody: sent alone, it is written into all records, so that results in any of them can refer to it. */
const SHARED_TYPES = new Set([
  'Location',
  'Medication',
  'Organization',
  'Practitioner',
  'PractitionerRole',
  'Substance',
]);
const EVERYBODY_MAX = 16;

/** A draft for one patient, as it will lie in her record. */
export interface PlannedWrite {
  readonly patient: string;
  readonly resource: Resource;
  readonly replaces: ResourceView | undefined;
}

/** Whose the resources of one request are, and what they refer to among themselves. */
export class BundleReferences {
  readonly #matching: PatientMatcher;
  readonly #linked: ReadonlyMap<string, ResourceDraft>;
  /** Whose record has what is about nobody, such as a laboratory. */
  readonly #all: readonly string[];
  /** Whose a result is that names nobody. */
  readonly #implied: string | undefined;
  /** Nothing here is about anybody. */
  readonly #isForEverybody: boolean;

  /** @param only the patient whose account this is, or the only one that the caller may see */
  constructor(drafts: readonly ResourceDraft[], matching: PatientMatcher, only: string | undefined) {
    this.#matching = matching;
    this.#linked = new Map(drafts.flatMap((one) => namesOf(one).map((name) => [name, one] as const)));
    const named = [...new Set(drafts.flatMap((draft) => this.#patientOf(draft) ?? []))];
    const isSingle = matching.all.length === 1;
    this.#isForEverybody =
      !isSingle &&
      drafts.every(({ resource }) => SHARED_TYPES.has(resource.resourceType)) &&
      matching.all.length <= EVERYBODY_MAX;
    this.#all = named.length > 0 ? named : isSingle || this.#isForEverybody ? matching.all : [];
    this.#implied = named.length > 1 ? undefined : (named[0] ?? only);
  }

  /** One, or for what is about nobody one for each patient of the request. */
  plansOf(draft: ResourceDraft): PlannedWrite[] {
    if (draft.existing !== undefined || this.personOf(draft) !== undefined) return [];
    const isAboutSomebody = searchParametersFor(draft.resource.resourceType).has('patient');
    const own = this.#patientOf(draft) ?? (isAboutSomebody ? this.#implied : undefined);
    const patients = own === undefined && !isAboutSomebody ? this.#all : [own ?? []].flat();
    if (patients.length === 0)
      throw fhirError(
        422,
        'required',
        `${draft.place} says nothing of whose record it belongs to`,
        subjectPlace(draft),
      );
    return patients.map((patient) => {
      const { replaces, resource } = draft;
      const content = mapReferences(withoutServerMetadata(resource), (to) => this.#refer(to, patient, draft));
      const before = replaces?.kept.versions.at(-1)?.resource;
      const id = textOf(before?.['id']) ?? this.#uuidOf(draft, patient);
      const planned = { ...(content as JsonObject), resourceType: resource.resourceType, id };
      const isChosen = before === undefined ? this.#chosenId(draft) : clientAssignedId(before);
      return {
        patient,
        replaces,
        resource: isChosen === undefined ? planned : withClientAssignedId(planned, isChosen),
      };
    });
  }

  /** In every record the same, so that any of them can refer to it. */
  #chosenId({ chosenId, ...draft }: ResourceDraft): string | undefined {
    return chosenId ?? (this.#isForEverybody ? this.#uuidOf(draft, '') : undefined);
  }

  /** The patient whom a new Patient turns out to be. */
  personOf({ resource, replaces, place }: ResourceDraft): ResourceView | undefined {
    if (resource.resourceType !== 'Patient' || replaces !== undefined) return undefined;
    return this.#matching.patientView(resource, place);
  }

  #uuidOf = (draft: ResourceDraft, patient: string): string => contentUuid(patient, draft, this.#linked);

  #patientOf(draft: ResourceDraft): string | undefined {
    const { resource, place, replaces } = draft;
    if (resource.resourceType === 'Patient')
      return replaces?.patient ?? this.#matching.person(resource, place);
    const subjects = subjectReferences(resource);
    const patient = this.#subjectOf(draft);
    if (replaces !== undefined) {
      const isUnchanged = canonicalJson(subjects) === canonicalJson(subjectReferences(replaces.resource));
      if (patient === replaces.patient || subjects.length === 0 || isUnchanged) return replaces.patient;
      throw fhirError(
        422,
        'processing',
        `${place} stays in the record of its patient: create it for the other one`,
        subjectPlace(draft),
      );
    }
    if (patient !== undefined || subjects.length === 0) return patient;
    throw fhirError(
      422,
      'not-found',
      `${place} is about nobody whose record this account may write`,
      subjectPlace(draft),
    );
  }

  /**
   * All that a subject says of a patient, by address and by number, must lead to the same one.
   * @param isNear whether what is about a device or a result of this request is of that one's patient
   */
  #subjectOf(draft: ResourceDraft, isNear = true): string | undefined {
    const place = subjectPlace(draft);
    const patients = subjectReferences(draft.resource).flatMap(({ reference, identifier }) => {
      const linked = this.#linked.get(textOf(reference) ?? '');
      const there =
        linked === undefined
          ? this.#matching.at(textOf(reference) ?? '', place)
          : linked.resource.resourceType === 'Patient'
            ? this.#patientOf(linked)
            : isNear && this.#subjectOf(linked, false);
      return [there || [], this.#matching.byIdentifiers(identifierKeys({ identifier }), place) ?? []].flat();
    });
    return singlePatient(patients, place);
  }

  #refer(reference: string, patient: string, { place }: ResourceDraft): string {
    const linked = this.#linked.get(reference);
    if (linked === undefined) {
      const relative = this.#matching.relative(reference);
      if (!relative.startsWith('Patient?')) return relative;
      const other = this.#matching.at(relative, place);
      if (other !== undefined) return `Patient/${other}`;
      throw fhirError(
        422,
        'not-found',
        `${place} refers to a patient whom nobody here has as ${relative.slice(0, 128)}`,
        place,
      );
    }
    if (linked.resource.resourceType === 'Patient') return `Patient/${this.#patientOf(linked) ?? patient}`;
    const there = linked.existing ?? linked.replaces;
    if (there !== undefined) return there.key;
    const chosen = this.#chosenId(linked);
    return chosen === undefined
      ? `urn:uuid:${this.#uuidOf(linked, patient)}`
      : `${linked.resource.resourceType}/${chosen}`;
  }
}

const subjectPlace = ({ resource: { resourceType }, place }: ResourceDraft): string =>
  `${place}.${searchParametersFor(resourceType).get('patient')?.paths[0] ?? 'subject'}`;

/** What others of the same Bundle call it: by its address there, or as it was called on the server that it comes from. */
const namesOf = ({ fullUrl, resource }: ResourceDraft): string[] => {
  const id = textOf(resource['id']);
  return [fullUrl, id && `${resource.resourceType}/${id}`].flatMap((name) => name ?? []);
};
