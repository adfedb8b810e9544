import { textOf, type Resource } from '#client/clinical';
import type { ChartViews } from './chart-cache.ts';
import { identifierKeys, withoutServerMetadata } from '../write/resource-draft.ts';
import { canonicalJson } from '../format/exact-json.ts';
import { fhirError } from '../fhir-error.ts';
import type { ResourceView } from './resource-view.ts';

/** Whom a request means. What does not name one patient beyond doubt is refused, as it could go into a wrong record. */
export class PatientMatcher {
  readonly #people: ChartViews;
  readonly #base: string;
  /** Serves her own record, which does not say who she is: the first to say it is believed. */
  readonly #nameless: string | undefined;
  /** By the draft that had them registered a moment ago. */
  readonly #registered: ReadonlyMap<Resource, string>;
  /** By what the record says of who she is: who sends the same again means the same patient. */
  readonly #byContent = new Map<string, Set<string>>();
  /** By `system|value`, and by the value alone for who asks without a system. */
  readonly #byNumber = new Map<string, Set<string>>();

  /** @param init.own the patient whose account this is */
  constructor(
    people: ChartViews,
    init: { base: string; own: string | undefined; registered?: ReadonlyMap<Resource, string> },
  ) {
    const { base, own, registered = new Map<Resource, string>() } = init;
    this.#people = people;
    this.#base = base;
    this.#registered = registered;
    for (const [patient, { byType }] of people)
      for (const { resource } of byType.get('Patient') ?? []) {
        note(this.#byContent, sayingOf(resource), patient);
        for (const number of identifierKeys(resource))
          for (const key of [number, number.slice(number.indexOf('|') + 1)])
            note(this.#byNumber, key, patient);
      }
    this.#nameless = own !== undefined && this.#isUnnamed(own) ? own : undefined;
  }

  /** Whether nobody here is whom this new Patient describes. */
  isStranger(resource: Resource, place: string): boolean {
    return this.#nameless === undefined && this.#known(resource, place) === undefined;
  }

  get all(): readonly string[] {
    return [...this.#people.keys()];
  }

  /** People register themselves; what others write of them is matched by their numbers. */
  person(resource: Resource, place: string): string {
    const known = this.#known(resource, place);
    if (known !== undefined && !isSameBirthDate(resource, this.#patientView(known)?.resource))
      throw fhirError(
        422,
        'conflict',
        `${place}: the patient with this identifier was born on another day`,
        `${place}.birthDate`,
      );
    const patient = known ?? this.#nameless;
    if (patient !== undefined) return patient;
    throw fhirError(
      422,
      'not-found',
      `${place}: no patient of this account has one of these identifiers; patients register at their institution`,
      `${place}.identifier`,
    );
  }

  /** What is known of whom a Patient turns out to be; undefined when the record does not say it yet. */
  patientView(resource: Resource, place: string): ResourceView | undefined {
    const patient = this.person(resource, place);
    return patient === this.#nameless || (this.#registered.has(resource) && this.#isUnnamed(patient))
      ? undefined
      : this.#patientView(patient);
  }

  #known(resource: Resource, place: string): string | undefined {
    return (
      this.#registered.get(resource) ??
      this.byIdentifiers(identifierKeys(resource), place) ??
      singlePatient([...(this.#byContent.get(sayingOf(resource)) ?? [])], place)
    );
  }

  #isUnnamed = (patient: string): boolean => this.#patientView(patient)?.createdMs === 0;

  /** By a reference such as `Patient/12` or `Patient?identifier=urn:hospital|7`. */
  at(reference: string, place: string): string | undefined {
    const [, id, query] = /^Patient(?:\/([^/?]+)|\?identifier=(.+))$/.exec(this.relative(reference)) ?? [];
    if (query !== undefined) return this.byIdentifiers([decoded(query)], place);
    return id !== undefined && this.#people.has(id) ? id : undefined;
  }

  /** @throws FhirError when these are numbers of several patients */
  byIdentifiers(numbers: readonly string[], place: string): string | undefined {
    return singlePatient(
      numbers.flatMap((number) => [...(this.#byNumber.get(number) ?? [])]),
      place,
    );
  }

  relative(reference: string): string {
    return reference.startsWith(`${this.#base}/`) ? reference.slice(this.#base.length + 1) : reference;
  }

  #patientView = (patient: string): ResourceView | undefined =>
    this.#people.get(patient)?.byKey.get(`Patient/${patient}`);
}

const note = (map: Map<string, Set<string>>, key: string, patient: string): void =>
  void map.set(key, (map.get(key) ?? new Set()).add(patient));

const sayingOf = (resource: Resource): string => canonicalJson(withoutServerMetadata(resource));

/** @throws FhirError when they are several */
export function singlePatient(patients: readonly string[], place: string): string | undefined {
  const [one, ...others] = new Set(patients);
  if (others.length === 0) return one;
  throw fhirError(
    412,
    'multiple-matches',
    `${place} names several patients: refer to one as Patient/<id>`,
    place,
  );
}

/** One may know the year alone. */
function isSameBirthDate(a: Resource, b: Resource | undefined): boolean {
  const [one, other] = [textOf(a['birthDate']), textOf(b?.['birthDate'])];
  return one === undefined || other === undefined || one.startsWith(other) || other.startsWith(one);
}

function decoded(query: string): string {
  try {
    return decodeURIComponent(query);
  } catch {
    return query;
  }
}
