/** Resolves the references in the resources of one transaction, and finds the patient of each. */
import {
  hasSeveralSubjects,
  isNeverPersonal,
  isServerWrite,
  isShared,
  isSharedType,
  parseReference,
  subjectPathOf,
  subjectReferences,
  textOf,
  type JsonObject,
  type Resource,
} from '#client/clinical';
import { DECLARE_SYSTEM, singlePatient } from '../account/patient-matching.ts';
import type { RecordSet } from '../account/record-set.ts';
import {
  isRecordOwner,
  newestResource,
  NO_PATIENT,
  versionViews,
  withoutCopies,
  type ResourceView,
} from '../account/resource-view.ts';
import { fhirError, type FhirError } from '../fhir-error.ts';
import { canonicalJson, listReferences, splitVersion } from '../format/exact-json.ts';
import { TERMS } from '../institution/terms.ts';
import { referencedType } from '../search/matchers.ts';
import { isSupportedType } from '../search/parameters.ts';
import { parseCondition, splitUrl } from '../search/query-parser.ts';
import { conditionMatches, singleMatch, unstoredPredicate, withoutEqualShared } from './conditions.ts';
import type { PatientDrafts } from './patient-drafts.ts';
import { contentOf, draftNames, type ResourceDraft } from './resource-draft.ts';
import { mustStayInRecord } from './same-patient.ts';

/** A resource that is written, or a stored one that is referred to. */
export interface WriteNode {
  readonly resource: Resource;
  readonly place: string;
  /** Absent if the resource is not changed. */
  readonly draft?: ResourceDraft;
  readonly stored?: ResourceView | undefined;
  /** Maps each reference to its target, if the target is on this server. */
  readonly links: Map<string, WriteNode>;
  /** The account that each subject's number belongs to. */
  readonly numbered: Map<JsonObject, string>;
  /** Its patient; undefined for a shared resource. */
  patient?: string | undefined;
}

export class WriteGraph {
  readonly nodes = new Map<ResourceDraft, WriteNode>();
  /** The patient's id if this is a patient's own server or the token is restricted to one patient. */
  only: string | undefined;
  /** The keys of the resources that the transaction deletes. */
  readonly deleted: ReadonlySet<string>;
  readonly #records: RecordSet;
  readonly #people: PatientDrafts;
  readonly #byName = new Map<string, Set<WriteNode>>();
  readonly #stored = new Map<string, WriteNode>();
  readonly #byCondition = new Map<string, WriteNode>();
  readonly #linked = new Set<WriteNode>();

  /** @param newPatients the account of each Patient who is being registered */
  constructor(
    records: RecordSet,
    people: PatientDrafts,
    drafts: readonly ResourceDraft[],
    newPatients: ReadonlyMap<ResourceDraft, string>,
  ) {
    this.#records = records;
    this.#people = people;
    this.deleted = new Set(
      drafts.flatMap(({ method, replaces }) => (method === 'DELETE' ? (replaces?.key ?? []) : [])),
    );
    for (const draft of drafts.filter(({ existing }) => existing === undefined)) {
      const { resource, place, replaces: stored } = draft;
      const node = {
        ...emptyNode(resource, place),
        draft,
        stored,
        patient: newPatients.get(draft) ?? ownerOf(stored),
      };
      this.nodes.set(draft, node);
      if (stored !== undefined) this.#stored.set(identityOf(stored), node);
    }
    for (const draft of drafts)
      if (draft.existing !== undefined) this.nodes.set(draft, this.#nodeOf(draft.existing, draft.place));
    for (const [draft, node] of this.nodes)
      for (const name of draftNames(draft)) this.#byName.set(name, new Set(this.#byName.get(name)).add(node));
  }

  /** The nodes that are created, changed or deleted. */
  get written(): WriteNode[] {
    return [...new Set(this.nodes.values())].filter(({ draft }) => draft !== undefined);
  }

  /** @throws FhirError if a reference cannot be resolved or a patient cannot be identified with certainty */
  async resolve(): Promise<void> {
    this.only = await this.#records.onlyPatient();
    const nodes = this.written.filter(({ draft }) => draft?.method !== 'DELETE');
    for (const node of nodes) {
      await this.#linkSubjects(node);
      for (const reference of listReferences(node.resource)) await this.#link(node, reference, node.place);
    }
    this.#assignPatients(nodes);
    for (const node of nodes) {
      this.#requirePatient(node);
      await this.linkStored(node);
      await this.#requireSamePatient(node);
    }
    for (const [draft, node] of this.nodes)
      if (draft.existing !== undefined) await this.#requireOwnMatch(draft, node);
  }

  /** Links the remaining references to stored resources. */
  async linkStored(node: WriteNode): Promise<void> {
    if (this.#linked.has(node)) return;
    this.#linked.add(node);
    for (const reference of listReferences(node.resource)) {
      if (node.links.has(reference) && !mayMeanOriginal(node, reference)) continue;
      const view = await this.#findStored(reference, node.patient ?? this.only, false);
      if (view !== undefined) node.links.set(reference, this.#nodeOf(view, node.place));
    }
  }

  #nodeOf(stored: ResourceView, place: string): WriteNode {
    const node = this.#stored.get(identityOf(stored)) ?? {
      ...emptyNode(stored.resource, place),
      stored,
      patient: ownerOf(stored),
    };
    this.#stored.set(identityOf(stored), node);
    return node;
  }

  /**
   * Searches one record first. Other records are opened only for resources that can be copied, or if
   * `isAnywhere` is set.
   */
  async #findStored(
    reference: string,
    patient: string | undefined,
    isAnywhere: boolean,
  ): Promise<ResourceView | undefined> {
    const records = this.#records;
    const { key, type = '', server } = parseReference(records.relative(reference));
    if (server !== undefined || !isSupportedType(type)) return undefined;
    if (type === 'Patient') {
      const id = await records.patientId(key.slice(type.length + 1));
      return id === undefined ? undefined : (await records.people([id]))[0];
    }
    const store = isSharedType(type) || records.isVisible(NO_PATIENT) ? [NO_PATIENT] : [];
    const [near, original] = await records.copies(key, [patient ?? [], store].flat());
    if (near && original && isOutdatedCopy(near, original)) return original;
    if (near !== undefined || !(isAnywhere || isSharedType(type) || type === 'Binary')) return near;
    const found = withoutCopies(await records.copies(key, await records.visibleHolders([TERMS.key(key)])));
    return found.length === 1 ? found[0] : undefined;
  }

  /** Links a reference to another entry, or a conditional one. */
  async #link(node: WriteNode, reference: string, place: string): Promise<void> {
    if (node.links.has(reference)) return;
    const [plain] = splitVersion(reference);
    const relative = this.#records.relative(plain);
    const [named, ...others] = this.#byName.get(plain) ?? this.#byName.get(relative) ?? [];
    if (others.length > 0)
      throw fhirError(
        400,
        'duplicate',
        `${place} refers to ${plain.slice(0, 128)}, which matches more than one entry`,
        place,
      );
    if (named !== undefined) return void node.links.set(reference, named);
    // Conditional references that an imported resource already contained are left unresolved.
    if (!/^[A-Z][A-Za-z]+\?/.test(relative) || listReferences(node.stored?.resource).has(reference)) return;
    const target = this.#byCondition.get(relative) ?? (await this.#search(relative, place));
    this.#byCondition.set(relative, target);
    node.links.set(reference, target);
  }

  /** Conditional references are resolved last, so they also match what the transaction writes. */
  async #search(reference: string, place: string): Promise<WriteNode> {
    const [type, text] = splitUrl(reference);
    const condition = parseCondition(type, text, place);
    const matches = unstoredPredicate(condition);
    const found = withoutEqualShared(await conditionMatches(this.#records, condition, this.deleted));
    const atDesk = [...this.#people.deskMatches.values()].filter(
      ({ resource, key }) => type === 'Patient' && matches(resource) && !found.some((one) => one.key === key),
    );
    const stored = [...found, ...atDesk];
    const written = this.written.filter(
      ({ resource, draft }) => draft?.method !== 'DELETE' && matches(resource),
    );
    // Prefer the transaction's own entries. A retried transaction would otherwise match both its entry and
    // the resource that the first attempt stored.
    const target = singleMatch(
      written.length > 0 ? written : stored.map((view) => this.#nodeOf(view, place)),
      place,
    );
    if (target === undefined)
      throw fhirError(422, 'not-found', `${place}: nothing matches ${reference.slice(0, 128)}`, place);
    if (type !== 'Patient') return target;
    singleMatch([...new Set([target, ...stored.map((view) => this.#nodeOf(view, place))])], place);
    if (this.#people.numbers.areSelectedBy(condition, (atDesk[0] ?? target).resource)) return target;
    throw fhirError(
      422,
      'processing',
      `${place} may refer to a different patient, because ${DECLARE_SYSTEM}`,
      place,
    );
  }

  async #linkSubjects(node: WriteNode): Promise<void> {
    const { numbers } = this.#people;
    const place = subjectPlace(node);
    for (const subject of subjectReferences(node.resource)) {
      const reference = textOf(subject['reference']);
      if (reference !== undefined) {
        await this.#link(node, reference, place);
        const view = node.links.has(reference)
          ? undefined
          : await this.#findStored(reference, node.patient, true);
        if (view !== undefined) node.links.set(reference, this.#nodeOf(view, place));
      }
      if (
        (referencedType(subject) ?? 'Patient') !== 'Patient' ||
        keepsSubjects(node) ||
        numbers.of(subject).length === 0
      )
        continue;
      const inRequest = [...this.written, ...this.#people.deskMatches.values()].filter(
        ({ resource }) => resource.resourceType === 'Patient' && numbers.share(subject, resource),
      );
      const holders = [
        ...(await this.#people.byNumbers(subject)),
        ...inRequest.flatMap(({ patient }) => patient ?? []),
      ];
      const target = node.links.get(reference ?? '');
      const patient = singlePatient(
        [...holders, ...(target?.patient === undefined ? [] : [target.patient])],
        place,
      );
      if (target !== undefined && numbers.differ(subject, target.resource))
        throw fhirError(
          422,
          'conflict',
          `${place} has the id of one patient and the number of another`,
          place,
        );
      if (reference !== undefined) continue;
      if (patient === undefined || !this.#records.isVisible(patient)) throw unknownSubject(place);
      node.numbered.set(subject, patient);
    }
  }

  /**
   * Assigns each resource to its subject's patient or, without a subject, to the patient of the entries that
   * refer to it.
   */
  #assignPatients(nodes: readonly WriteNode[]): void {
    const open = nodes.filter(({ patient, resource }) => patient === undefined && !isShared(resource));
    const usersOf = (node: WriteNode): WriteNode[] =>
      nodes.filter((user) => [...user.links.values()].includes(node) && !subjectTargets(user).includes(node));
    const users = new Map(
      open.flatMap((node) =>
        subjectReferences(node.resource).length === 0 ? [[node, usersOf(node)] as const] : [],
      ),
    );
    for (let isChanged = true; isChanged;) {
      isChanged = false;
      for (const node of open) {
        const implied = users
          .get(node)
          ?.flatMap(({ patient }) => patient ?? [])
          .concat(this.only ?? []);
        const patient = singlePatient(implied ?? subjectPatients(node), subjectPlace(node));
        isChanged ||= patient !== node.patient;
        node.patient = patient;
      }
    }
  }

  #requirePatient(node: WriteNode): void {
    const { resource, stored, links } = node;
    if (keepsSubjects(node)) return;
    const place = subjectPlace(node);
    const subjects = subjectReferences(resource);
    if (stored !== undefined && isShared(stored.resource) !== isShared(resource))
      throw fhirError(422, 'processing', `${place} cannot be added or removed: create a new resource`, place);
    if (subjects.length === 0) {
      if (node.patient !== undefined || isShared(resource) || resource.resourceType === 'Binary') return;
      throw fhirError(422, 'required', `${place} is missing, so the patient is unknown`, place);
    }
    const patient = singlePatient(subjectPatients(node), place);
    const isUnknownPatient = (subject: JsonObject): boolean =>
      referencedType(subject) === 'Patient' &&
      !node.numbered.has(subject) &&
      !links.has(textOf(subject['reference']) ?? '');
    if (
      patient === undefined ||
      (hasSeveralSubjects(resource.resourceType) && subjects.some(isUnknownPatient))
    )
      throw unknownSubject(place);
    if (patient !== node.patient)
      throw fhirError(
        422,
        'processing',
        `${node.place} cannot move to another patient: delete it and create a new one with another id`,
        place,
      );
  }

  async #requireSamePatient({ resource, links, patient, place, stored }: WriteNode): Promise<void> {
    // An earlier release or an import may have stored such a reference, and the resource must remain correctable.
    const wasStored = (reference: string, type: string): boolean =>
      type !== 'Binary' && stored !== undefined && mustStayInRecord(stored.resource, reference, type);
    for (const reference of listReferences(resource)) {
      const target = links.get(reference);
      if (target !== undefined && (target.patient ?? patient) === patient) continue;
      const type = target?.resource.resourceType ?? parseReference(reference).type ?? '';
      if (patient === undefined && type !== 'Binary') continue;
      if (!mustStayInRecord(resource, reference, type) || wasStored(reference, type)) continue;
      if (target !== undefined || (await this.#isInOtherRecord(reference, patient)))
        throw fhirError(
          422,
          'conflict',
          `${place} refers to ${reference.slice(0, 128)}, which belongs to another patient`,
          place,
        );
    }
  }

  /** Includes records that the caller cannot see, because other callers would follow the reference there. */
  async #isInOtherRecord(reference: string, patient: string | undefined): Promise<boolean> {
    const { key, type = '', server } = parseReference(this.#records.relative(reference));
    if (server !== undefined || !isSupportedType(type) || isNeverPersonal(type) || type === 'Patient')
      return false;
    return (await this.#records.copies(key)).some((view) => (ownerOf(view) ?? patient) !== patient);
  }

  /** Two laboratories can use one order number, and the second result must not be dropped as a repeat. */
  async #requireOwnMatch({ resource, place }: ResourceDraft, match: WriteNode): Promise<void> {
    if (subjectReferences(resource).length === 0) return;
    const sent = emptyNode(resource, place);
    await this.#linkSubjects(sent);
    const patient = singlePatient(subjectPatients(sent), subjectPlace(sent));
    if (patient === undefined) throw unknownSubject(subjectPlace(sent));
    if (patient !== match.patient)
      throw fhirError(
        409,
        'conflict',
        `${place}: the condition matches a resource of another patient`,
        subjectPlace(sent),
      );
  }
}

const emptyNode = (resource: Resource, place: string): WriteNode => ({
  resource,
  place,
  links: new Map(),
  numbered: new Map(),
});

/** A resource's identity, which is the same for all copies of a shared resource. */
export const identityOf = ({ resource, patient, key }: ResourceView): string =>
  isShared(resource) ? key : `${patient} ${key}`;

/** Whether a record's copy equals an earlier version in the shared store, as after a change while its patient was discharged. */
export function isOutdatedCopy(copy: ResourceView, original: ResourceView): boolean {
  if (original.patient !== NO_PATIENT || original.isDeleted || copy.isDeleted) return false;
  if (!isShared(copy.resource) || !isServerWrite(newestResource(copy.kept))) return false;
  const content = contentOf(copy.resource);
  const isEqual = ({ resource }: ResourceView): boolean => contentOf(resource) === content;
  return !isEqual(original) && versionViews(original).some(isEqual);
}

function ownerOf(view: ResourceView | undefined): string | undefined {
  if (view === undefined || view.patient === NO_PATIENT || isShared(view.resource)) return undefined;
  return view.resource.resourceType !== 'Patient' || isRecordOwner(view) ? view.patient : undefined;
}

/** A create ignores its id, so a posted copy that refers to that id means the original, if its record has one. */
const mayMeanOriginal = (node: WriteNode, reference: string): boolean =>
  node.draft?.method === 'POST' &&
  node.patient !== undefined &&
  node.resource.resourceType !== 'Patient' &&
  node.links.get(reference) === node;

const keepsSubjects = ({ resource, stored }: WriteNode): boolean =>
  stored !== undefined &&
  canonicalJson(subjectReferences(resource)) === canonicalJson(subjectReferences(stored.resource));

const subjectTargets = ({ resource, links }: WriteNode): WriteNode[] =>
  subjectReferences(resource).flatMap(({ reference }) => links.get(textOf(reference) ?? '') ?? []);

const subjectPatients = (node: WriteNode): string[] => [
  ...node.numbered.values(),
  ...subjectTargets(node).flatMap(({ patient }) => patient ?? []),
];

const subjectPlace = ({ resource, place }: WriteNode): string =>
  `${place}.${subjectPathOf(resource.resourceType) ?? 'subject'}`;

const unknownSubject = (place: string): FhirError =>
  fhirError(
    422,
    'not-found',
    `${place} does not identify a patient whose record this client may write; ${DECLARE_SYSTEM}`,
    place,
  );
