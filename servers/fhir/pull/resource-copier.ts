/**
 * Copies the resources of an export into the right records. Source ids are never reused, because they mean
 * something else on our server: a patient is found by `$match`, and every other id is derived from the
 * source, the source id and the patient.
 */
import { hash } from 'node:crypto';
import { DAY_MS } from '#base';
import {
  at,
  isObject,
  isShared,
  isSharedType,
  namesOf,
  parseReference,
  subjectReferences,
  textOf,
  type Resource,
} from '#client/clinical';
import { canonicalJson, mapReferences, splitVersion } from '../format/exact-json.ts';
import { isSupportedType } from '../search/parameters.ts';
import { PULLED_ID_PREFIX } from '../write/clinician-edits.ts';
import { withoutEchoes } from '../write/meta-tags.ts';
import { withoutServerMetadata } from '../write/resource-draft.ts';
import { inlineAttachments } from './attachments.ts';
import { IncompleteMatchError, isConflict, type Destination } from './destination.ts';
import { RESOURCE_BYTES_MAX } from './export-client.ts';
import type { Copy, PullProblem, PullState } from './pull-state.ts';
import { PullError, type RemoteServer } from './remote-server.ts';

const BATCH_ENTRIES_MAX = 64;
const BATCH_BYTES_MAX = 4 * 1024 * 1024;
/** After this, a patient who cannot be compared is lost, until a full export matches her again. */
const HELD_BACK_MS_MAX = 7 * DAY_MS;
/** The digest of a copy that exists, but may differ from the source. */
const STALE = 'stale';

interface CopierInit {
  readonly source: RemoteServer;
  readonly destination: Destination;
  readonly state: PullState;
  readonly isIncremental: boolean;
  /** Whether a version replaces a newer one from an earlier export, because the source may have been restored. */
  readonly mayRevert: boolean;
  /** The types that the pull asks for, if not all. */
  readonly types: readonly string[] | undefined;
  readonly requiresAccessToken: boolean;
}

interface PendingCopy {
  readonly copy: Copy;
  readonly earlier: Copy | undefined;
  readonly resource: Resource;
  /** A part without which the resource is stored. */
  readonly missing: Omit<PullProblem, 'item'> | undefined;
}

export class ResourceCopier {
  readonly counts = { patients: 0, stored: 0, unchanged: 0, withdrawn: 0 };
  /** Whether a match or a write failed for a reason that may be temporary. */
  needsRetry = false;
  /** The known Patients whom our server could not compare. Nothing of theirs is stored from this export. */
  readonly #unconfirmed = new Set<string>();
  readonly #init: CopierInit;
  readonly #pending = new Map<string, PendingCopy>();
  #pendingBytes = 0;

  constructor(init: CopierInit) {
    this.#init = init;
  }

  async copy(key: string, resource: Resource): Promise<void> {
    const { state, mayRevert } = this.#init;
    const type = resource.resourceType;
    if (!state.noteSighting(key)) return;
    if (type === 'Patient') return await this.#matchPatient(key, resource);
    if (type === 'Binary') return this.#checkBinary(key, resource);
    if (!isSupportedType(type)) return state.report(key, 'unsupported');
    const earlierLocal = state.copyOf(key)?.local;
    if (earlierLocal !== undefined) state.queueUnmark(earlierLocal);
    const updatedMs = Date.parse(textOf(at(resource, 'meta', 'lastUpdated')) ?? '');
    if (!Number.isNaN(updatedMs) && !state.noteVersion(key, updatedMs, !mayRevert))
      return void (this.counts.unchanged += 1);
    if (this.#pending.has(key)) await this.flush();
    const subject = isShared(resource) ? '' : this.#subjectOf(resource);
    if (subject === undefined) return state.report(key, 'no-patient');
    const patient = subject === '' ? '' : this.patientOf(subject);
    const earlier = state.copyOf(key);
    // The source has moved the resource to another patient, so it must be withdrawn from the first record
    // even if it cannot be added to the new one.
    if (
      earlier?.patient &&
      (patient === undefined ? earlier.subject !== subject : earlier.patient !== patient)
    )
      state.queueWithdrawal(earlier);
    if (patient === undefined) return state.report(key, 'of-unmatched-patient', subject);
    await this.#enqueue({ key, local: this.#localKey(key, patient), subject, patient }, resource);
  }

  /** The patient in whose record the resources about a source's Patient are stored. */
  patientOf(subject: string): string | undefined {
    return this.#unconfirmed.has(subject) ? undefined : this.#init.state.copyOf(subject)?.patient;
  }

  /**
   * Applies a deletion from the source.
   * @returns false if the address names none of the source's resources
   */
  delete(address: string): boolean {
    const { state } = this.#init;
    const key = this.#sourceKey(address);
    if (key === undefined) return false;
    if (!state.noteSighting(key)) return true;
    const copy = state.copyOf(key);
    state.resolve(key);
    state.forgetVersion(key);
    // Do not withdraw Patients or shared resources: the source may not delete accounts, and records still
    // refer to its former staff and drugs.
    if (copy?.patient && copy.local !== copy.patient) state.queueWithdrawal(copy);
    else state.forget(key);
    return true;
  }

  async flush(): Promise<void> {
    const { state, destination } = this.#init;
    const pending = [...this.#pending.values()];
    this.#pending.clear();
    this.#pendingBytes = 0;
    // Persist the intent first, so that a write whose response is lost can still be withdrawn.
    state.commit();
    if (pending.length === 0) return;
    const outcomes = await destination.write(
      pending.map(({ copy, earlier, resource }) => ({
        resource,
        // An update must not bring back a copy that was erased or withdrawn here.
        request: { method: 'PUT', url: copy.local, ...(earlier?.digest && { ifMatch: '*' }) },
      })),
    );
    for (const [i, { copy, earlier, missing }] of pending.entries()) {
      const { status = 500, detail = '' } = outcomes[i] ?? {};
      if (status === 200 || status === 201) {
        this.counts.stored += 1;
        state.endWithdrawal(copy.local);
        state.remember(missing === undefined ? copy : { ...copy, digest: STALE });
        if (missing === undefined) state.resolve(copy.key);
        else state.report(copy.key, missing.reason, missing.detail);
      } else if (isConflict(detail)) {
        state.remember({ ...copy, digest: STALE });
        state.report(copy.key, 'conflict', `the source has changed it, and ${copy.local} was changed here`);
      } else {
        const isGone = status === 412 && earlier !== undefined;
        state.report(
          copy.key,
          'refused',
          isGone ? 'its copy was deleted here, or its patient is no longer served' : detail,
        );
        if (status >= 500 || status === 429) this.needsRetry = true;
        else if (earlier === undefined) state.forget(copy.key);
      }
    }
    state.commit();
  }

  /** Withdraws the copies that the source has deleted or moved, in this run or an earlier one. */
  async withdraw(): Promise<void> {
    const { state, destination } = this.#init;
    for (let next = state.nextWithdrawal(); next; next = state.nextWithdrawal(next.local)) {
      const failure = await destination.withdraw(next.local, next.patient);
      if (failure === undefined) {
        this.counts.withdrawn += 1;
        state.endWithdrawal(next.local);
        state.endMark({ local: next.local, isWanted: false });
      } else if (isConflict(failure)) {
        state.endWithdrawal(next.local);
        state.queueMark(next);
        state.report(
          next.local,
          'conflict',
          `the source has deleted or moved ${next.key}, but its copy was changed here`,
        );
      } else state.report(next.local, 'not-withdrawn', `the copy of ${next.key}: ${failure}`);
    }
  }

  async #matchPatient(key: string, resource: Resource): Promise<void> {
    const { state, destination, isIncremental } = this.#init;
    const last = state.lastMatch(key);
    const linked = state.copyOf(key)?.patient;
    let patient: string | undefined;
    try {
      patient = await matchPatient(destination, resource, last);
    } catch (error) {
      if (!(error instanceof IncompleteMatchError)) throw error;
      // Only a known patient makes the next run ask again, or one unreadable chart would hold back every run.
      const heldMs = Date.now() - Date.parse(state.get('since') ?? '');
      if (linked !== undefined && heldMs < HELD_BACK_MS_MAX) {
        this.needsRetry = true;
        this.#unconfirmed.add(key);
        return state.report(key, 'lost-patient', `${linked}: our server could not compare every patient`);
      }
    }
    if (patient === undefined) {
      state.forget(key);
      if (last === undefined) return state.report(key, 'unmatched-patient');
      state.noteMatch(key, last);
      return state.report(key, 'lost-patient', last);
    }
    if (patient === key)
      throw new PullError(
        'the source serves the same accounts as your server, so a pull would duplicate their records',
      );
    this.counts.patients += 1;
    if (isIncremental && linked !== patient) state.report(key, 'needs-full-pull');
    else state.resolve(key, isIncremental ? 'lost-patient' : undefined);
    state.remember({ key, local: patient, subject: key, patient, digest: '' });
    state.noteMatch(key, patient);
    if (!isIncremental && !state.isSurveyed(key, patient)) await this.#survey(key, patient);
  }

  /** Takes over the patient's copies that the state has lost, so that the export is compared with them too. */
  async #survey(subject: string, patient: string): Promise<void> {
    const { state, destination, types } = this.#init;
    const sources = await destination.sourcesIn(patient);
    if (sources === undefined) return;
    for (const [local, address] of sources) {
      const key = this.#sourceKey(address);
      const { type = '' } = parseReference(local);
      // A Device's id does not depend on its patient, and she may have handed it on.
      if (key === undefined || isSharedType(type) || types?.includes(type) === false) continue;
      if (local !== this.#localKey(key, patient)) continue;
      const known = state.copyOf(key);
      if (known === undefined) state.remember({ key, local, subject, patient, digest: STALE });
      // The source has since moved it to another patient.
      else if (known.local !== local && known.subject !== subject)
        state.queueWithdrawal({ key, local, patient });
    }
    state.noteMatch(subject, patient, true);
  }

  #checkBinary(key: string, { data }: Resource): void {
    const { state } = this.#init;
    const file = state.copyOf(key);
    const content = textOf(data)?.replaceAll(/\s/g, '') ?? '';
    if (file?.digest === hash('sha256', content)) return state.resolve(key);
    const holder = file && content !== '' ? state.holderOf(file) : undefined;
    if (!holder?.digest)
      return state.report(key, 'unsupported', 'a file is stored only as part of a document that links to it');
    state.remember({ ...holder, digest: STALE });
    state.report(holder.key, 'attachment', `its file ${key} has changed at the source`);
  }

  async #enqueue(place: Omit<Copy, 'digest'>, original: Resource): Promise<void> {
    const { state, source, requiresAccessToken } = this.#init;
    const { key, local, patient } = place;
    const content = mapReferences(withoutServerMetadata(withoutEchoes(original)), (to) =>
      this.#localReference(to, patient),
    ) as Resource;
    const meta = { source: `${source.base}/${key}`, ...(isObject(content['meta']) && content['meta']) };
    const resource = { ...content, id: local.split('/')[1], meta };
    const copy = { ...place, digest: hash('sha256', canonicalJson(resource)) };
    const earlier = state.copyOf(key);
    const missingDrug = this.#missingDrug(original);
    if (earlier?.digest === copy.digest && missingDrug === undefined) {
      this.counts.unchanged += 1;
      state.remember(copy);
      return state.resolve(key);
    }
    // The source's own API needs the token, even if the export's files do not.
    const needsToken = (url: string): boolean => requiresAccessToken || this.#sourceKey(url) !== undefined;
    const { files, failure } = await inlineAttachments(resource, source, needsToken);
    for (const [url, data] of files) {
      const file = this.#sourceKey(url);
      // A document that names one version of a file does not follow the file's changes.
      const holder = splitVersion(url)[1] === '' ? local : '';
      if (file?.startsWith('Binary/'))
        state.remember({ key: file, local: holder, subject: '', patient: '', digest: hash('sha256', data) });
    }
    const bytes = Buffer.byteLength(JSON.stringify(resource));
    if (bytes > RESOURCE_BYTES_MAX)
      return state.report(key, 'refused', `it is larger than ${RESOURCE_BYTES_MAX} bytes`);
    state.remember({ ...copy, digest: earlier?.digest ? STALE : '' });
    const missing = failure === undefined ? missingDrug : { reason: 'attachment' as const, detail: failure };
    this.#pending.set(key, { copy, earlier, resource, missing });
    this.#pendingBytes += bytes;
    if (this.#pending.size >= BATCH_ENTRIES_MAX || this.#pendingBytes >= BATCH_BYTES_MAX) await this.flush();
  }

  /** Medication is outside the patient's compartment, so an export may leave it out. */
  #missingDrug({ medicationReference: drug }: Resource): PendingCopy['missing'] {
    const key = this.#sourceKey(textOf(at(drug, 'reference')) ?? '');
    if (key === undefined || textOf(at(drug, 'display')) || this.#init.state.copyOf(key)) return undefined;
    return { reason: 'missing-drug', detail: key };
  }

  /**
   * The source Patient that a resource is about, either directly or through another resource (as for a
   * Provenance). Undefined unless there is exactly one.
   */
  #subjectOf(resource: Resource): string | undefined {
    const [subject, ...others] = new Set(
      subjectReferences(resource).flatMap(({ reference }) => {
        const key = this.#sourceKey(textOf(reference) ?? '') ?? '';
        return key.startsWith('Patient/') ? key : this.#init.state.copyOf(key)?.subject || [];
      }),
    );
    return others.length === 0 ? subject : undefined;
  }

  #sourceKey(reference: string): string | undefined {
    const { base } = this.#init.source;
    const relative = reference.startsWith(`${base}/`) ? reference.slice(base.length + 1) : reference;
    return /^\/?([A-Z][A-Za-z]{1,63}\/[^/?#]{1,256})(?:\/_history\/[^/]+)?$/.exec(relative)?.[1];
  }

  #localKey(key: string, patient: string): string {
    const { type = '' } = parseReference(key);
    const { source, state } = this.#init;
    const firstOwner = isSharedType(type) ? '' : patient;
    const owner = type === 'Device' && state.isFormerDevice(key) ? patient || 'shared' : firstOwner;
    const name = JSON.stringify([source.base, key, owner]);
    return `${type}/${PULLED_ID_PREFIX}${hash('sha256', name).slice(0, 40)}`;
  }

  /** A reference to a resource that is not copied becomes an absolute URL at the source. */
  #localReference(reference: string, patient: string): string {
    const { source, state } = this.#init;
    const key = this.#sourceKey(reference);
    if (key === undefined)
      return /^(?:#|[a-z][a-z0-9+.-]*:)/i.test(reference)
        ? reference
        : (URL.parse(reference, `${source.base}/`)?.href ?? source.base);
    const { type = '' } = parseReference(key);
    const atSource = `${source.base}/${key}`;
    if (type === 'Binary') return atSource + splitVersion(reference)[1];
    if (!isSupportedType(type)) return atSource;
    const copy = state.copyOf(key);
    // A device may have passed to another patient, and our server refuses a link into her record.
    if (type === 'Device' && patient !== '' && copy?.patient && copy.patient !== patient) return atSource;
    return copy?.local ?? (type === 'Patient' ? atSource : this.#localKey(key, patient));
  }
}

/** A first match is strict. A later one allows another family name, if all else still points to the same patient. */
async function matchPatient(
  destination: Destination,
  resource: Resource,
  last: string | undefined,
): Promise<string | undefined> {
  const name = namesOf(resource).flatMap(({ given }) => (given === '' ? [] : { given: [given] }));
  if (last === undefined || name.length === 0 || resource['birthDate'] === undefined)
    return await destination.match(resource);
  const patient = await destination.match(resource).catch((error: unknown) => {
    if (!(error instanceof IncompleteMatchError)) throw error;
    return undefined;
  });
  return patient ?? ((await destination.match({ ...resource, name })) === last ? last : undefined);
}
