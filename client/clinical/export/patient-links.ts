/**
 * Links the Patients of an export that are one person (http://hl7.org/fhir/R4/person.html). Each imported file keeps its
 * own Patient, so other software would otherwise find "no known allergy" for one and the allergy for another.
 */
import { PERSON_SYSTEM } from '../fhir/consent.ts';
import { originOf, withOrigin } from '../identity/origin.ts';
import { parseReference, referenceTextOf, resourceKeyOf, resourceSubject } from '../identity/reference.ts';
import type { SubjectsInit } from '../identity/subjects.ts';
import { createRecordContext } from '../meaning/record-context.ts';
import type { Resource } from '../resource.ts';
import { EXPORT_BASE } from './bundle.ts';

/** The types that a subject can have. A `urn:uuid:` does not say which one it names. */
const SUBJECT_TYPES = /^(?:Patient|Group|Device|Location|Practitioner|RelatedPerson)$/;

export interface PersonInit extends SubjectsInit {
  /** The hex id of the patient's account. */
  readonly patient: string;
  /** Whether the resources are lines of NDJSON, which have no full URLs. */
  readonly isStandalone: boolean;
}

export class PatientLinks {
  /** The exported resources that can be a subject, by full URL. */
  readonly #targets = new Map<string, Resource>();
  /** For the full URL of each subject, a stub of the entries that name it, one for each source and spelling. */
  readonly #mentions = new Map<string, Map<string, Resource>>();

  /**
   * @param resource with its origin
   * @param base the base URL of its relative references
   */
  add(resource: Resource, fullUrl: string | undefined, base: string): void {
    if (fullUrl !== undefined && SUBJECT_TYPES.test(resource.resourceType))
      this.#targets.set(fullUrl, resource);
    const isPatient = resource.resourceType === 'Patient' && fullUrl !== undefined;
    const subject = isPatient ? { reference: resourceKeyOf(resource) ?? fullUrl } : resourceSubject(resource);
    const text = referenceTextOf(subject)?.replace(/\/_history\/[^/]+$/, '') ?? '';
    if (!/^urn:uuid:|(?:^|\/)Patient\/[\w.-]+$/.test(text)) return;
    const url = isPatient ? fullUrl : text.startsWith('Patient/') ? `${base}/${text}` : text;
    const { server, file, fileId, about } = originOf(resource);
    const stub = withOrigin({ resourceType: 'Basic', subject }, originOf(resource));
    const mentions = this.#mentions.get(url) ?? new Map<string, Resource>();
    this.#mentions.set(url, mentions.set(JSON.stringify([subject, server, file, fileId, about]), stub));
  }

  /** Whether the entries name more than one subject. */
  get hasSeveral(): boolean {
    return this.#mentions.size > 1;
  }

  /** Undefined unless the patient has several Patients. Anybody else, or a doubtful one whom nobody chose, is left out. */
  person({ patient, isStandalone, ...identity }: PersonInit): Resource | undefined {
    const stubs = [...this.#mentions.values()].flatMap((mentions) => [...mentions.values()]);
    const context = createRecordContext([...this.#targets.values(), ...stubs], { ...identity, nowMs: 0 });
    const isUnsure = (stub: Resource): boolean => context.doubtsAbout(stub).isSubjectUnsure;
    const isHers = (stub: Resource): boolean =>
      !context.isSomebodyElse(stub['subject'], stub) &&
      (!isUnsure(stub) || originOf(stub).about === 'patient');
    const link = [...this.#mentions].flatMap(([url, mentions]) => {
      const all = [...mentions.values()];
      if (!all.every(isHers)) return [];
      const target = { reference: isStandalone ? this.#nameOfLine(url) : url.replace(`${EXPORT_BASE}/`, '') };
      return { target, ...(all.some(isUnsure) && { assurance: 'level1' }) };
    });
    if (link.length < 2) return undefined;
    return {
      resourceType: 'Person',
      id: patient,
      identifier: [{ system: PERSON_SYSTEM, value: patient }],
      link,
    };
  }

  /** `Type/id`, unless two subjects share it. Those are wrapped in Bundles, which have their full URLs. */
  #nameOfLine(url: string): string {
    const keyOf = (one: string): string => {
      const target = this.#targets.get(one);
      return (target && resourceKeyOf(target)) ?? parseReference(one).key;
    };
    const isShared = [...this.#mentions.keys()].some((other) => other !== url && keyOf(other) === keyOf(url));
    return isShared ? url : keyOf(url);
  }
}
