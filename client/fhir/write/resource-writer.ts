import { fromHex, toHex } from '#crypto';
import { textOf, type Resource } from '#client/clinical';
import { isLedgerRefusal, resourceRecord, type CallOptions, type UploadRecord } from '#client/sdk';
import type { FhirAccount } from '../account/account.ts';
import { BundleReferences, type PlannedWrite } from './bundle-references.ts';
import { withoutServerMetadata, type ResourceDraft } from './resource-draft.ts';
import { canonicalJson, parseExactJson } from '../format/exact-json.ts';
import type { FhirCaller, FhirRequest } from '../request-response.ts';
import { fhirError } from '../fhir-error.ts';
import { clientAssignedId } from './meta-tags.ts';
import { PatientMatcher } from '../account/patient-matching.ts';
import type { ResourceView } from '../account/resource-view.ts';
import type { ChartViews } from '../account/chart-cache.ts';

const ATTEMPTS_MAX = 4;

type Bases = Pick<FhirRequest, 'base' | 'publicBase'>;

export interface ResourceWriteResult {
  readonly view: ResourceView;
  /** Nothing was written: the record had it already. */
  readonly isKnown: boolean;
}

/** Writes resources as records: each once, whoever sends it how often. */
export class ResourceWriter {
  readonly #account: FhirAccount;

  constructor(account: FhirAccount) {
    this.#account = account;
  }

  /**
   * Writes all of these; up to 64 of one patient stand in the record together or not at all.
   * @returns what each became, in their order
   * @throws FhirError that names the element, ClientError. What was written before stays, and is known when it comes again.
   */
  async write(drafts: readonly ResourceDraft[], options: FhirCaller & Bases): Promise<ResourceWriteResult[]> {
    const { people, matching, own } = await this.#people(drafts, options.base, options);
    const bundle = new BundleReferences(drafts, matching, options.access.patient ?? own);
    const plans = drafts.map((draft) => bundle.plansOf(draft).map((one) => withoutToken(one, options)));
    const touched = [...new Set(plans.flat().map(({ patient }) => patient))];
    const before = await this.#account.views(touched, 'all', options);
    const planned = plans.map((group) => group.map((one) => afterDeletion(one, before)));
    const fresh = planned.flat().filter((one) => findExisting(one, before) === undefined);
    for (const [patient, group] of Map.groupBy(fresh, (one) => one.patient))
      await this.#upload(patient, group, people, options);
    const after = fresh.length === 0 ? before : await this.#account.views(touched, 'all', options);
    return drafts.map((draft, i) => {
      const [first] = planned[i] ?? [];
      const view = first === undefined ? (draft.existing ?? bundle.personOf(draft)) : placeOf(first, after);
      // The patient erased it, and whoever sends it again does not bring it back.
      if (view === undefined) throw fhirError(410, 'deleted', 'the patient has erased this', draft.place);
      return { view, isKnown: first === undefined || !fresh.includes(first) };
    });
  }

  /** Who there is, with those whom a new Patient of the request has registered. */
  async #people(
    drafts: readonly ResourceDraft[],
    base: string,
    options: FhirCaller,
  ): Promise<{ people: ChartViews; matching: PatientMatcher; own: string | undefined }> {
    const patients = await this.#account.patients(options);
    const people = await this.#account.views(patients, 'person', options);
    const own = patients.find((patient) => patient === toHex(this.#account.clientFor(patient).keys.id));
    const matching = new PatientMatcher(people, { base, own });
    const { register } = this.#account;
    // Who may see one patient alone creates no other.
    if (register === undefined || options.access.patient !== undefined) return { people, matching, own };
    const registered = new Map<Resource, string>();
    for (const { resource, replaces, existing, place } of drafts) {
      const isNew = resource.resourceType === 'Patient' && (replaces ?? existing) === undefined;
      if (isNew && matching.isStranger(resource, place))
        registered.set(resource, await register(resource, place, options));
    }
    if (registered.size === 0) return { people, matching, own };
    const all = await this.#account.views(await this.#account.patients(options), 'person', options);
    return { people: all, matching: new PatientMatcher(all, { base, own, registered }), own };
  }

  async #upload(
    patient: string,
    group: readonly PlannedWrite[],
    people: ChartViews,
    options: CallOptions,
  ): Promise<void> {
    const { records, keys } = this.#account.clientFor(patient);
    const person = people.get(patient)?.byKey.get(`Patient/${patient}`)?.resource;
    const about = { author: toHex(keys.id), patient: person };
    const uploads = group.map((one) => uploadOf(one, about));
    const [added, changed] = [
      uploads.filter(({ amends }) => !amends),
      uploads.filter(({ amends }) => amends),
    ];
    const id = fromHex(patient);
    for (let attempt = 1; ; attempt += 1) {
      const fresh = await this.#account.unanchored(patient, added, options);
      try {
        const sent = [...fresh, ...changed];
        const uploaded =
          sent.length === 0 ? [] : await records.upload({ patient: id, records: sent }, options);
        for (const [i, { recordId }] of uploaded.entries())
          this.#account.remember(patient, recordId, sent[i]?.resource);
        return;
      } catch (error) {
        if (isLedgerRefusal(error, 'previous-amended'))
          throw fhirError(409, 'conflict', 'somebody else has just changed it: read it again');
        if (attempt === ATTEMPTS_MAX || !isLedgerRefusal(error, 'record-exists')) throw error;
      }
    }
  }
}

/** A caller copies links from its answers into resources, such as an attachment's `url`. Its token must not be stored. */
function withoutToken(planned: PlannedWrite, { base, publicBase }: Bases): PlannedWrite {
  if (base === publicBase) return planned;
  const text = JSON.stringify(planned.resource).replaceAll(base, () => publicBase);
  return { ...planned, resource: parseExactJson(text) as Resource };
}

function placeOf(
  { patient, resource, replaces }: PlannedWrite,
  charts: ChartViews,
): ResourceView | undefined {
  const chart = charts.get(patient);
  if (replaces !== undefined) return chart?.byKey.get(replaces.key);
  const key = `${resource.resourceType}/${textOf(resource['id'])}`;
  return clientAssignedId(resource) === undefined ? chart?.byOwnKey.get(key) : chart?.byKey.get(key);
}

/** The ledger takes a record once, so what was deleted comes back as its next version. */
function afterDeletion(planned: PlannedWrite, charts: ChartViews): PlannedWrite {
  const there = planned.replaces === undefined ? placeOf(planned, charts) : undefined;
  return there?.isDeleted === true ? { ...planned, replaces: there } : planned;
}

/** What the record has of it already: the same statement, or this very version. */
function findExisting(planned: PlannedWrite, charts: ChartViews): ResourceView | undefined {
  const now = placeOf(planned, charts);
  if (now === undefined || planned.replaces === undefined) return now;
  const isSame =
    canonicalJson(withoutServerMetadata(now.resource)) ===
    canonicalJson(withoutServerMetadata(planned.resource));
  return isSame ? now : undefined;
}

function uploadOf(
  { resource, replaces }: PlannedWrite,
  about: { author: string; patient: unknown },
): UploadRecord {
  const hit = replaces?.kept.versions.at(-1)?.hit;
  return {
    ...resourceRecord(resource, about),
    ...(hit === undefined ? {} : { amends: { recordId: hit.recordId, header: hit.header } }),
  };
}
