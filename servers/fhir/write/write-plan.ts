/** Turns a resolved transaction into the versions to store in each record. Nothing is written yet. */
import { equalBytes, utf8 } from '#crypto';
import {
  LETTER_TYPES,
  objectsOf,
  isObject,
  isShared,
  mapSubjects,
  markStaffEntry,
  textOf,
  type Resource,
} from '#client/clinical';
import { tryParseStoredResource, type ChartNeed, type ChartView } from '../account/chart-cache.ts';
import { needOf, type RecordSet } from '../account/record-set.ts';
import {
  isPlaceholder,
  newestResource,
  newestVersion,
  NO_PATIENT,
  patientAliases,
  withoutAddedNumbers,
  type ResourceView,
} from '../account/resource-view.ts';
import { fhirError } from '../fhir-error.ts';
import { listReferences, mapReferences, parseExactJson, splitVersion } from '../format/exact-json.ts';
import { TERMS } from '../institution/terms.ts';
import { deletedMatch, keepingEdits } from './clinician-edits.ts';
import { withDeletedDrugNamed } from './deleted-drug.ts';
import { ContentIds } from './content-id.ts';
import { withDeskCorrection } from './desk-correction.ts';
import {
  aliasesOf,
  clientAssignedId,
  isMarkedDeleted,
  isWrittenHere,
  marked,
  withAliases,
  withClientAssignedId,
  withRelayNoted,
  withReportedAsSent,
  withReportedNoted,
} from './meta-tags.ts';
import { contentOf, withoutServerMetadata, type ResourceDraft } from './resource-draft.ts';
import { mustStayInRecord } from './same-patient.ts';
import { isOutdatedCopy, type WriteGraph, type WriteNode } from './write-graph.ts';

const UUID = /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;

/** One resource as it will be stored in one record, or in the shared store. */
export interface PlannedWrite {
  readonly patient: string;
  readonly resource: Resource;
  readonly place: string;
  /** The current version. */
  readonly current: ResourceView | undefined;
  /** False if the record already contains this version. */
  readonly isNeeded: boolean;
  /** Set if it repeats a version that somebody has changed since, so that the response differs from it. */
  readonly isRepeat?: true;
  /** Whether it is a conditional update without an id, which would get another id after an erasure. */
  readonly isUnnamed?: boolean;
}

export interface WritePlan {
  readonly writes: readonly PlannedWrite[];
  /** The write that provides the response for each draft. */
  readonly results: ReadonlyMap<ResourceDraft, PlannedWrite>;
}

/** Finds the resource that a write produced in its patient's record. */
export function locate(
  { patient, resource, current }: Omit<PlannedWrite, 'place' | 'isNeeded'>,
  chart: ChartView | undefined,
): ResourceView | undefined {
  if (current !== undefined) return chart?.byKey.get(current.key);
  if (resource.resourceType === 'Patient') return chart?.byKey.get(`Patient/${patient}`);
  return (clientAssignedId(resource) === undefined ? chart?.byOwnKey : chart?.byKey)?.get(
    storedKey(resource),
  );
}

/** What `locate` needs of a record. */
export const needToLocate = ({ resource, current }: Pick<PlannedWrite, 'resource' | 'current'>): ChartNeed =>
  needOf([current?.key ?? storedKey(resource)]);

export const storedKey = ({ resourceType, id }: Resource): string => `${resourceType}/${textOf(id)}`;

export class WritePlanner {
  readonly #records: RecordSet;
  readonly #graph: WriteGraph;
  /** The records that must hold each resource. */
  readonly #homes = new Map<WriteNode, Set<string>>();
  /** The ids of new resources. Callers see this id if it is public, and the record id otherwise. */
  readonly #ids = new Map<WriteNode, { id: string; isPublic: boolean }>();
  readonly #taken: Set<string>;

  /**
   * @param taken the stored keys of a batch's earlier entries; an identical entry must not be merged with
   * them
   */
  constructor(records: RecordSet, graph: WriteGraph, taken: Iterable<string> = []) {
    this.#records = records;
    this.#graph = graph;
    this.#taken = new Set(taken);
  }

  /** @throws FhirError */
  async plan(): Promise<WritePlan> {
    const { written, nodes } = this.#graph;
    for (const node of written) await this.#requireUncited(node);
    for (const node of written)
      for (const patient of await this.#requiredHomes(node)) await this.#file(node, patient);
    for (const node of written.filter((one) => !this.#homes.has(one)))
      await this.#file(node, this.#defaultHome(node));
    await this.#assignIds();
    const planned = new Map<WriteNode, PlannedWrite[]>();
    for (const [node, homes] of this.#homes) {
      const charts = await this.#records.charts([...homes], needOf(this.#keysFor(node)));
      const writes = [...homes].map((patient) => this.#planOne(node, patient, charts.get(patient)));
      const kept = await Promise.all(writes.map((one) => keepingEdits(this.#records, node.draft, one)));
      planned.set(node, kept.flatMap(withDeskCorrection));
    }
    const results = new Map<ResourceDraft, PlannedWrite>();
    for (const [draft, node] of nodes) {
      const { stored: current, resource, place } = node;
      const [first] = planned.get(node) ?? [];
      // A matched Binary moves from the shared store to the record. Other matched resources stay where they
      // are.
      if (first !== undefined && (node.draft !== undefined || resource.resourceType === 'Binary'))
        results.set(draft, first);
      else if (current !== undefined)
        results.set(draft, { patient: current.patient, resource, place, current, isNeeded: false });
    }
    return { writes: [...planned.values()].flat(), results };
  }

  /** The keys that `#planOne` looks up. */
  #keysFor(node: WriteNode): string[] {
    const id = this.#ids.get(node)?.id;
    return [
      ...(id === undefined ? [] : [`${node.resource.resourceType}/${id}`]),
      ...[node, ...node.links.values()].flatMap(({ stored }) => stored?.key ?? []),
    ];
  }

  /**
   * Rejects a new id that another patient's record already refers to. A reference can arrive before its
   * target, and would then point to the wrong patient.
   */
  async #requireUncited({ draft, stored, resource, patient, place }: WriteNode): Promise<void> {
    if (draft?.id === undefined || stored !== undefined || patient === undefined) return;
    const key = `${resource.resourceType}/${draft.id}`;
    const others = (await this.#records.holders([TERMS.reference(key)])).filter((one) => one !== patient);
    const cites = (view: ResourceView): boolean =>
      !isShared(view.resource) && mustStayInRecord(view.resource, key, resource.resourceType);
    for (const chart of (await this.#records.charts(others)).values())
      if (indexOf(chart).references.has(key) && chart.all.some(cites))
        throw fhirError(
          409,
          'conflict',
          `${place}: another patient's record refers to ${key}; correct that reference first, or use another id`,
          `${place}.id`,
        );
  }

  /** The records that must hold a resource: its patient's, or every record that has or needs a copy. */
  async #requiredHomes(node: WriteNode): Promise<string[]> {
    const { patient, stored, resource, draft, place } = node;
    if (patient !== undefined) return [patient];
    const records = this.#records;
    // Senders repeat their staff in every message, so skip the copies if the shared store is unchanged. The
    // store is written last, so the copies are at least as recent as it is.
    if (
      records.isInstitution &&
      stored?.patient === NO_PATIENT &&
      !this.#planOne(node, NO_PATIENT, await records.chart(NO_PATIENT)).isNeeded
    )
      return [NO_PATIENT];
    if (stored !== undefined) {
      const homes = [
        stored,
        ...(await records.copies(stored.key)).filter((copy) => isShared(copy.resource)),
      ].map((copy) => copy.patient);
      if (homes.every((home) => records.isVisible(home))) return homes;
      throw fhirError(
        403,
        'forbidden',
        `${place} is shared with other records, which this token cannot change`,
        place,
      );
    }
    // The shared store keeps the original, so that it remains available after patients are discharged.
    const isStored =
      isShared(resource) && records.repository.shared !== undefined && this.#graph.only === undefined;
    // Resources are not merged by content alone, because correcting one patient's drug must not change
    // another patient's.
    const isIdentified = (draft?.condition ?? resource['identifier']) !== undefined;
    if (draft?.id === undefined) return isStored && records.isInstitution && isIdentified ? [NO_PATIENT] : [];
    const key = `${resource.resourceType}/${draft.id}`;
    const charts = await records.charts(await records.visibleHolders([TERMS.reference(key)]));
    // The file of a shared resource, such as a doctor's photograph, belongs to no patient.
    const needsFile = (view: ResourceView): boolean =>
      !isShared(view.resource) && listReferences(view.resource).has(key);
    const staysInStore = (chart: ChartView): boolean =>
      !isShared(resource) && records.repository.shared !== undefined && !chart.all.some(needsFile);
    const waiting = [...charts].flatMap(([home, chart]) =>
      indexOf(chart).references.has(key) && !staysInStore(chart) ? home : [],
    );
    return isStored ? [NO_PATIENT, ...waiting] : waiting;
  }

  /** The default location of a shared resource or Binary that nothing refers to. */
  #defaultHome({ resource, place }: WriteNode): string {
    const { only, nodes } = this.#graph;
    const [patient = only, ...others] = new Set([...nodes.values()].flatMap((node) => node.patient ?? []));
    if (patient !== undefined && others.length === 0 && isShared(resource)) return patient;
    if (this.#records.repository.shared !== undefined) return NO_PATIENT;
    const advice =
      'send it in a transaction with a resource that refers to it, or start the server with --shared';
    throw fhirError(422, 'required', `${place} belongs to no patient: ${advice}`, place);
  }

  /** Puts a resource into a record, with the shared resources and files that it refers to. */
  async #file(node: WriteNode, patient: string): Promise<void> {
    const homes = this.#homes.get(node) ?? new Set();
    if (homes.has(patient)) return;
    this.#homes.set(node, homes.add(patient));
    if (homes.size > 1 && !isShared(node.resource))
      throw fhirError(
        422,
        'conflict',
        `${node.place}: the records of several patients refer to one ${node.resource.resourceType}`,
        node.place,
      );
    if (patient === NO_PATIENT || node.draft?.method === 'DELETE') return;
    await this.#graph.linkStored(node);
    for (const target of node.links.values()) {
      const isLooseFile =
        target.resource.resourceType === 'Binary' && target.patient === undefined && !isShared(node.resource);
      const isGone =
        target.draft === undefined ? target.stored?.isDeleted === true : target.draft.method === 'DELETE';
      if (isLooseFile && target.stored) this.#records.requireOwnFile(target.stored.key);
      if ((isShared(target.resource) || isLooseFile) && !isGone) await this.#file(target, patient);
    }
  }

  async #assignIds(): Promise<void> {
    const contentIds = new ContentIds([...this.#graph.nodes.keys()]);
    // A record's id is known only after the write, so a resource that another record refers to needs its own
    // id.
    const usedElsewhere = new Set(
      [...this.#homes].flatMap(([{ links }, homes]) =>
        [...links.values()].filter((target) =>
          [...homes].some((home) => this.#homes.get(target)?.has(home) === false),
        ),
      ),
    );
    for (const [node, homes] of this.#homes) {
      const { draft, stored, resource } = node;
      const type = resource.resourceType;
      if (draft === undefined || (stored !== undefined && !isPlaceholder(stored))) continue;
      const [home = NO_PATIENT] = homes;
      // An unattached Binary gets a random id, because the same file, such as a blank form, may be sent for
      // two patients.
      const given = draft.id ?? (type === 'Binary' && home === NO_PATIENT ? crypto.randomUUID() : undefined);
      if (given !== undefined && type !== 'Patient') {
        this.#ids.set(node, { id: given, isPublic: true });
        continue;
      }
      const isPublic =
        type !== 'Patient' && (homes.size > 1 || home === NO_PATIENT || usedElsewhere.has(node));
      const chart = await this.#records.chart(home, { searches: draft.condition ? [draft.condition] : [] });
      const deleted = deletedMatch(this.#records, draft, chart);
      const before = deleted && newestResource(deleted.kept);
      if (before !== undefined && chart?.byOwnKey.get(storedKey(before)) === deleted) {
        this.#ids.set(node, { id: String(before['id']), isPublic: clientAssignedId(before) !== undefined });
        continue;
      }
      const owners = home === NO_PATIENT ? home : [...homes].toSorted().join(' ');
      for (const id of contentIds.candidates(draft, owners)) {
        const key = `${type}/${id}`;
        const earlier = (await this.#records.chart(home, needOf([key])))?.byOwnKey.get(key);
        // An erasure must remove the later versions, even if its transaction sends the first one again.
        const isErased =
          !isShared(resource) &&
          this.#graph.deleted.has(earlier?.key ?? '') &&
          this.#records.isOwnAccount(home);
        // A new prescription must not be linked to a drug that was edited after it was first sent.
        const isEdited = (isShared(resource) || isErased) && (earlier?.kept.versions.length ?? 1) > 1;
        if (this.#taken.has(key) || isEdited) continue;
        this.#taken.add(key);
        this.#ids.set(
          node,
          isPublic && earlier ? { id: String(earlier.resource['id']), isPublic } : { id, isPublic },
        );
        break;
      }
    }
  }

  #planOne(node: WriteNode, patient: string, chart: ChartView | undefined): PlannedWrite {
    const { draft, stored, place } = node;
    const replaced = stored && chart?.byKey.get(stored.key);
    const resource = this.#withIdentity(node, this.#contentFor(node, patient, chart), replaced);
    const current = locate({ patient, resource, current: replaced }, chart);
    const isUnnamed =
      draft?.method === 'PUT' && draft.id === undefined && resource.resourceType !== 'Patient';
    const planned = { patient, resource, place, current, isUnnamed };
    // The timestamp makes the copy unique, so that it can be recreated after the patient has erased an
    // earlier copy.
    if (draft === undefined)
      return {
        ...planned,
        resource: withTime(resource),
        isNeeded: current === undefined || (stored !== undefined && isOutdatedCopy(current, stored)),
      };
    if (current === undefined || isPlaceholder(current)) return { ...planned, isNeeded: true };
    const isResent = stored === undefined && !this.#graph.deleted.has(current.key);
    // The ledger accepts each record only once, so a deleted resource is restored as a new version.
    const isNeeded = isResent ? current.isDeleted : this.#changes(resource, current);
    if (isNeeded && patient !== NO_PATIENT && newestVersion(current.kept).hit === undefined)
      throw fhirError(
        409,
        'not-supported',
        `${place} represents an uploaded file, which cannot be changed over FHIR`,
        place,
      );
    // Add a timestamp to a Patient, because the dashboard shows the most recent one if a record has several.
    return {
      ...planned,
      isNeeded,
      resource:
        resource.resourceType === 'Patient' ? withTime(withoutAddedNumbers(resource, current)) : resource,
    };
  }

  /**
   * Ignores the staff mark that a prescription gets from this server's account, so that a repeat does not
   * count as an update.
   */
  #changes(planned: Resource, current: ResourceView): boolean {
    if (!differs(planned, current)) return false;
    const writer = newestVersion(current.kept).hit?.writer;
    if (!writer || !equalBytes(writer, this.#records.repository.account.clientFor(current.patient).keys.id))
      return true;
    const opened = tryParseStoredResource(markStaffEntry(utf8(JSON.stringify(planned)))) ?? planned;
    return differs(withReportedAsSent(opened), current);
  }

  #contentFor(node: WriteNode, patient: string, chart: ChartView | undefined): Resource {
    const named = mapSubjects(withDeletedDrugNamed(node, chart), (subject) =>
      node.numbered.has(subject)
        ? { ...subject, reference: `Patient/${node.numbered.get(subject)}` }
        : subject,
    );
    const content = mapReferences(withoutServerMetadata(named), (reference) => {
      const relative = this.#records.relative(reference);
      const [plain, version] = splitVersion(relative);
      const target = node.links.get(reference);
      // Clients fetch an attachment by its full address.
      if (relative !== reference && plain.startsWith('Binary/') && target?.draft?.method !== 'POST')
        return reference;
      return target === undefined
        ? relative
        : this.#nameOf(target, patient === NO_PATIENT || version !== '' ? undefined : chart) + version;
    });
    // Callers copy links from responses into resources, and the token in those links must not be stored.
    const { base, publicBase } = this.#records.caller;
    return (
      base === publicBase
        ? content
        : parseExactJson(JSON.stringify(content).replaceAll(base, () => publicBase))
    ) as Resource;
  }

  /**
   * The name used to refer to a target. Within a record this is the stored UUID, which the dashboard and
   * exports can also resolve.
   */
  #nameOf(target: WriteNode, chart: ChartView | undefined): string {
    const { resource, stored, patient } = target;
    if (resource.resourceType === 'Patient') return stored?.key ?? `Patient/${patient}`;
    if (stored !== undefined) return (chart && indexOf(chart).uuids.get(stored.key)) ?? stored.key;
    const { id, isPublic = false } = this.#ids.get(target) ?? {};
    return isPublic ? `${resource.resourceType}/${id}` : `urn:uuid:${id}`;
  }

  /** Adds the stored id and the server's tags. */
  #withIdentity(node: WriteNode, content: Resource, replaced: ResourceView | undefined): Resource {
    const { draft, stored, patient } = node;
    const before = replaced && newestResource(replaced.kept);
    const { id, isPublic } = this.#ids.get(node) ?? {
      id: textOf(before?.['id']) ?? String(stored?.resource['id']),
      isPublic: before === undefined || clientAssignedId(before) !== undefined,
    };
    const resource = marked(withReportedNoted({ ...content, id }), 'resolved');
    if (resource.resourceType === 'Patient' && draft?.method !== 'DELETE') {
      const aliases = new Set([...(stored === undefined ? [] : patientAliases(stored)), draft?.id]);
      return withAliases(
        resource,
        [...aliases].filter((alias) => alias !== undefined).filter((alias) => alias !== patient),
      );
    }
    const relayed = withRelayNoted(resource, before);
    const identified = isPublic ? withClientAssignedId(relayed, id) : relayed;
    return draft?.method === 'DELETE' ? marked(identified, 'deleted') : identified;
  }
}

const differs = (planned: Resource, current: ResourceView): boolean =>
  isMarkedDeleted(planned) !== current.isDeleted ||
  aliasesOf(planned).length !== patientAliases(current).length ||
  comparedContent(withoutAddedNumbers(current.link(planned), current)) !==
    comparedContent(withoutAddedNumbers(current.resource, current));

export const INBOX_TYPES: ReadonlySet<string> = new Set(['Observation', 'DiagnosticReport', ...LETTER_TYPES]);

/** Some servers put each request's id into `meta.source`. A new version for that would have to be reviewed again. */
const comparedContent = (resource: Resource): string =>
  contentOf(
    INBOX_TYPES.has(resource.resourceType)
      ? { ...resource, meta: { ...objectsOf(resource['meta'])[0], source: '' } }
      : resource,
  );

const withTime = ({ meta, ...rest }: Resource): Resource => ({
  ...rest,
  meta: { ...(isObject(meta) && meta), lastUpdated: new Date().toISOString() },
});

interface ChartIndex {
  /** The references in the resources that were written to this server. */
  readonly references: ReadonlySet<string>;
  /** The stored UUIDs of resources whose public id is different, by resource key. */
  readonly uuids: ReadonlyMap<string, string>;
}

const indexes = new WeakMap<ChartView['all'], ChartIndex>();

function indexOf({ all, byKey }: ChartView): ChartIndex {
  const known = indexes.get(all);
  if (known !== undefined) return known;
  const written = all.map(({ kept }) => newestResource(kept)).filter(isWrittenHere);
  const uuids = new Map<string, string>();
  for (const [id, [view, ...others]] of Map.groupBy(
    byKey.values(),
    ({ kept }) => textOf(newestResource(kept)['id']) ?? '',
  ))
    if (view !== undefined && others.length === 0 && UUID.test(id) && view.resource['id'] !== id)
      uuids.set(view.key, `urn:uuid:${id}`);
  const index = { references: listReferences(written), uuids };
  indexes.set(all, index);
  return index;
}
