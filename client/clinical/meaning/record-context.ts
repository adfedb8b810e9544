import type { Clock } from '../datatypes/clock.ts';
import type { ResultFlag } from '../codes/result-flag.ts';
import type { Phrase } from '../wording/phrase.ts';
import { toR4 } from '../fhir-versions/to-r4.ts';
import { authorshipOf } from '../identity/authorship.ts';
import { originOf, sourceNameOf } from '../identity/origin.ts';
import { referenceKeyOf, referencesIn, resourceSubject } from '../identity/reference.ts';
import { ReferenceResolver } from '../identity/resolver.ts';
import { Subjects, type SubjectsInit } from '../identity/subjects.ts';
import { findVersions } from '../identity/versions.ts';
import { resourceTypeOf, textOf, type JsonObject, type Resource } from '../resource.ts';
import { patientLimitsIn, type PatientLimits } from '../laboratory/urgent-limits.ts';
import type { HistoryCount } from './sections.ts';

export { isSamePerson } from '../identity/people.ts';
export { resourceSubject } from '../identity/reference.ts';
export { isEnteredInError } from '../identity/versions.ts';

/** Uncertainties about a resource's identity. Views still show the resource, with a warning. */
export interface IdentityDoubts {
  /** Whether the resource's subject may be somebody other than the patient. */
  readonly isSubjectUnsure: boolean;
  /** Another resource has the same id, and it is unknown whether one replaces the other. */
  readonly hasIdClash: boolean;
  /** The candidate targets of each ambiguous reference. */
  readonly unsureTargets: readonly (readonly Resource[])[];
}

/** Record-wide information needed to interpret a single resource. */
export interface RecordContext extends Clock {
  /** The marks that values without a range borrow from other results. See `withBorrowedMarks`. @internal */
  readonly borrowedMarks?: ReadonlyMap<
    JsonObject,
    { readonly flags: readonly ResultFlag[]; readonly rangeNote: Phrase }
  >;
  /** Set while the emergency summary is composed. See `isListable`. @internal */
  readonly isStored?: boolean | undefined;
  /** The patient who owns the record; null if no Patient resource identifies the owner. */
  readonly patient: Resource | null;
  /** The patient as she is shown: the chart's own details, completed from imports. @internal */
  readonly details?: Resource | null;
  /** Names the sources that disagree about her death; '' if none do. @internal */
  readonly deathDispute?: Phrase;
  readonly resources: readonly Resource[];
  /** Counts of further entries that are not among `resources`, because the key information only counts them. */
  readonly history?: readonly HistoryCount[] | undefined;
  /** Set if the record is read through a share. */
  readonly share?:
    | {
        /** The list categories in the share, and those of them that may lack an entry. */
        readonly shared: readonly string[];
        readonly incomplete: readonly string[];
        /** Whether any record in the shared categories and months is out of the reader's reach, and not just withheld. */
        readonly hasGaps: boolean;
        /** Where entries are withheld: in a list category, in `document`, or in `other` for any of the rest. */
        readonly withheld?: readonly string[];
        /** For an export that leaves out the conditions: whether its reader could check them for an allergy. @internal */
        readonly readsConditions?: boolean;
      }
    | undefined;
  /** The patient's own urgent limits. */
  readonly limits: PatientLimits;
  /**
   * The patient's date of birth, as a FHIR date. A reader may know it without access to the Patient resource.
   */
  readonly birthDate: string | undefined;
  /** The reader's language, used to choose among translated names. */
  readonly language: string;
  /**
   * Resolves a reference to a resource in the record or contained in `from`. Undefined if it is ambiguous.
   * @param from the resource that holds the reference; a relative reference is resolved against its server
   */
  resolve(reference: unknown, from?: JsonObject): Resource | undefined;
  /** All possible targets of a reference: several if it is ambiguous. */
  candidatesFor(reference: unknown, from?: JsonObject): readonly Resource[];
  /** Whether a reference is to somebody who is not the patient. */
  isSomebodyElse(reference: unknown, from?: JsonObject): boolean;
  /** Whether the record has a newer version of the same resource. */
  isSuperseded(resource: unknown): boolean;
  /** For a patient's or guardian's correction: the clinician's entry that it is attached to. */
  correctedEntry(resource: unknown): Resource | undefined;
  /** The corrections attached to a clinician's entry. */
  correctionsOf(resource: unknown): Resource[];
  /** A short name for the hospital, server or file that a resource came from; undefined when that is not known. */
  sourceOf(resource: unknown): string | undefined;
  doubtsAbout(resource: JsonObject): IdentityDoubts;
}

export interface RecordContextInit extends SubjectsInit, Clock, Pick<RecordContext, 'history' | 'share'> {
  readonly language?: string;
  /** Resources by the full URL that a document gives them, in addition to the URL in their origin. */
  readonly urls?: ReadonlyMap<string, Resource>;
}

/** Whether two references name the same thing. */
export const isSameReference = (a: unknown, b: unknown): boolean =>
  referenceKeyOf(a) !== undefined && referenceKeyOf(a) === referenceKeyOf(b);

/**
 * Analyses a whole record once to find its patient and the superseded versions. Pass imported resources
 * through `withOrigin` first.
 */
export function createRecordContext(resources: readonly unknown[], init: RecordContextInit): RecordContext {
  const all = resources.map(toR4).filter((one): one is Resource => resourceTypeOf(one) !== '');
  const { superseded, successors, clashing, corrections } = findVersions(all);
  // References resolve to the clinician's resource, never to an attached correction.
  const resolver = new ReferenceResolver(all, new Map([...successors, ...corrections]));
  for (const [url, resource] of init.urls ?? []) resolver.add(url, toR4(resource));
  const subjects = new Subjects(all, resolver, init, superseded);
  const unsureTargetsOf = (resource: JsonObject): (readonly Resource[])[] =>
    [...new Set(referencesIn(resource))]
      .map((reference) => resolver.resolve(reference, resource))
      .map(({ targets, doubted = [] }) => (targets.length > 1 ? targets : doubted))
      .filter(({ length }) => length > 0);
  return {
    patient: subjects.patient,
    details: subjects.details,
    deathDispute: subjects.deathDispute,
    resources: all,
    history: init.history,
    share: init.share,
    // Limits that were imported into a chart raise no alerts, so they must not mark values either.
    limits: patientLimitsIn(
      all.filter((one) => !superseded.has(one) && !(authorshipOf(one) && originOf(one).fileId)),
    ),
    birthDate: textOf(subjects.patient?.['birthDate'] ?? subjects.details?.['birthDate']),
    language: init.language ?? 'en',
    nowMs: init.nowMs,
    calendar: init.calendar,
    resolve(reference, from) {
      const { targets } = resolver.resolve(reference, from);
      return targets.length === 1 ? targets[0] : undefined;
    },
    candidatesFor: (reference, from) => resolver.resolve(reference, from).targets,
    isSomebodyElse: (reference, from) => subjects.of(reference, from) === 'other',
    isSuperseded: (resource) => superseded.has(toR4(resource)),
    correctedEntry: (resource) => corrections.get(toR4(resource)),
    correctionsOf: (resource) =>
      [...corrections].flatMap(([correction, entry]) =>
        entry === toR4(resource) ? [correction as Resource] : [],
      ),
    sourceOf: sourceNameOf,
    doubtsAbout: (resource) => ({
      isSubjectUnsure: subjects.of(resourceSubject(resource), resource) === 'unsure',
      hasIdClash: clashing.has(toR4(resource)),
      unsureTargets: all.length < 2 ? [] : unsureTargetsOf(resource),
    }),
  };
}
