/**
 * Builds the new version of an entry when a medicine is stopped or its dose is changed, or when a condition
 * or allergy is resolved or refuted.
 */
import { hasPassed, isAhead } from '../datatypes/clock.ts';
import { withoutConceptExtensions } from './concept-extensions.ts';
import { durationMs } from '../datatypes/duration.ts';
import { metaWithSourceMark } from '../identity/not-at-source.ts';
import { at, objectsOf, textOf, type JsonObject, type Resource } from '../resource.ts';
import {
  CHANGE_URL,
  dosageMember,
  isRenderedDosage,
  type ClinicalChange,
} from '../identity/clinical-change.ts';
import { withoutReinstatedTag } from '../identity/reinstated.ts';
import { CERTAINTY_URL } from '../meaning/standing.ts';
import { lastingInstructions } from './dose-change.ts';
import { BEFORE_CHANGE, withoutNarrative } from './outdated-narrative.ts';

const HL7 = 'http://terminology.hl7.org/CodeSystem/';

/**
 * The next version of an entry.
 * @param now the time of writing, with its zone
 * @param dropsInstructions whether a new dose also replaces the route and the instructions
 */
export function changedResource(
  before: Resource,
  change: ClinicalChange,
  now: string,
  dropsInstructions = false,
): Resource {
  const isOutdated = (extension: JsonObject): boolean =>
    extension['url'] === CHANGE_URL || (change.action === 'dose' && isRenderedDosage(extension));
  const parts = Object.entries(change).flatMap(([url, valueString]) =>
    valueString ? { url, valueString } : [],
  );
  const members = Object.entries({
    ...withoutNarrative(before, BEFORE_CHANGE),
    // The entry is now the clinician's own, whether or not its source still has it.
    meta: { ...metaWithSourceMark(withoutReinstatedTag(before), false), lastUpdated: now },
    extension: [
      ...objectsOf(before['extension']).filter((one) => !isOutdated(one)),
      { url: CHANGE_URL, extension: parts },
    ],
    ...changedMembers(before, change, dropsInstructions),
  });
  return Object.fromEntries(members.filter(([, value]) => value !== undefined)) as Resource;
}

function changedMembers(
  before: Resource,
  { action, date, reason, dose }: ClinicalChange,
  dropsInstructions: boolean,
): JsonObject {
  const isAllergy = before.resourceType === 'AllergyIntolerance';
  const coded = (system: string, code: string): JsonObject => ({ coding: [{ system: HL7 + system, code }] });
  const clinical = isAllergy ? 'allergyintolerance-clinical' : 'condition-clinical';
  const verification = isAllergy ? 'allergyintolerance-verification' : 'condition-ver-status';
  if (action === 'stop') return stoppedMembers(before, date, reason);
  // Clear the requester, because the previous prescriber did not order the new dose.
  if (action === 'dose')
    return {
      [dosageMember(before)]: [
        {
          text: dose,
          ...(!dropsInstructions && lastingInstructions(before)),
          ...remainingCourse(before, date),
        },
      ],
      requester: undefined,
      informationSource: undefined,
    };
  if (action === 'refute')
    return {
      code: withoutConceptExtensions(before['code'], CERTAINTY_URL),
      verificationStatus: coded(verification, 'refuted'),
      clinicalStatus: coded(clinical, 'inactive'),
    };
  const abatements = Object.keys(before).filter((name) => name.startsWith('abatement'));
  return {
    ...Object.fromEntries(abatements.map((name) => [name, undefined])),
    clinicalStatus: coded(clinical, 'resolved'),
    ...(!isAllergy && { abatementDateTime: date }),
  };
}

/** A course's coming start and end, if every instruction has them, or else the length of its sole, running instruction. */
function remainingCourse(before: Resource, date: string): JsonObject {
  const clock = { nowMs: Date.parse(date) };
  const bounds = (side: string): string[] => {
    const dates = objectsOf(before[dosageMember(before)]).map((one) =>
      textOf(at(one, 'timing', 'repeat', 'boundsPeriod', side)),
    );
    return dates.every((one) => one !== undefined) ? dates.toSorted() : [];
  };
  const [start, end] = [bounds('start')[0], bounds('end').at(-1)];
  const boundsPeriod = {
    ...(isAhead(start, clock) && { start }),
    ...(end !== undefined && !hasPassed(end, clock) && { end }),
  };
  if (Object.keys(boundsPeriod).length > 0) return { timing: { repeat: { boundsPeriod } } };
  const [only, other] = objectsOf(before[dosageMember(before)]);
  const boundsDuration = other ? undefined : at(only, 'timing', 'repeat', 'boundsDuration');
  const begun = textOf(
    at(before, 'effectivePeriod', 'start') ?? before['effectiveDateTime'] ?? before['authoredOn'],
  );
  const isRunning = boundsDuration !== undefined && !hasPassed(begun, clock, durationMs(boundsDuration));
  return isRunning ? { timing: { repeat: { boundsDuration } } } : {};
}

function stoppedMembers(before: Resource, end: string, reason: string | undefined): JsonObject {
  const statusReason = reason ? { text: reason } : undefined;
  if (before.resourceType === 'MedicationRequest') return { status: 'stopped', statusReason };
  const written = textOf(at(before, 'effectivePeriod', 'start') ?? before['effectiveDateTime']);
  const start = written?.startsWith(end) ? end : written;
  // A period cannot end before it starts, which would happen when a planned medicine is stopped.
  const hasBegun = start !== undefined && Date.parse(start) <= Date.parse(end);
  return {
    status: 'stopped',
    statusReason: statusReason && [statusReason],
    effectiveDateTime: undefined,
    effectivePeriod: { ...(hasBegun && { start }), end },
  };
}
