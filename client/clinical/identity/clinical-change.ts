/** Reads the clinical action that produced a version of an entry. `changed-resource.ts` writes it. */
import { firstConceptCode } from '../datatypes/codeable-concept.ts';
import { at, objectsOf, textOf, type JsonObject } from '../resource.ts';

export const CHANGE_URL = 'urn:phr-mesh:change';

/** Repeats an end date that a person entered for a course. An imported period may be only that of a supply. */
export const COURSE_END_URL = 'urn:phr-mesh:course-end';

export type ChangeAction = 'stop' | 'dose' | 'resolve' | 'refute';

/**
 * The action taken on an entry, with its date and reason. FHIR has no common elements for this, so it is
 * stored in an extension.
 */
export interface ClinicalChange {
  readonly action: ChangeAction;
  /** A FHIR date or dateTime. */
  readonly date: string;
  readonly reason?: string | undefined;
  /** For `dose`: the new dose and the one before it. */
  readonly dose?: string | undefined;
  readonly formerDose?: string | undefined;
}

export const dosageMember = ({ resourceType }: JsonObject): string =>
  resourceType === 'MedicationRequest' ? 'dosageInstruction' : 'dosage';

/** Whether an extension holds all dosage instructions as one text. */
export const isRenderedDosage = ({ url }: JsonObject): boolean =>
  /renderedDosageInstruction$/i.test(textOf(url) ?? '');

/** Checks that a change is still in effect. A later edit may copy the extension but undo the change. */
const HOLDS: Readonly<Record<ChangeAction, (resource: JsonObject, dose: string | undefined) => boolean>> = {
  stop: ({ status }) => status === 'stopped',
  dose: (resource, dose) => dose !== undefined && at(resource, dosageMember(resource), 'text') === dose,
  resolve: ({ clinicalStatus }) => firstConceptCode(clinicalStatus) === 'resolved',
  refute: ({ verificationStatus }) => firstConceptCode(verificationStatus) === 'refuted',
};

/** The change that produced this version, if any. */
export function changeOf(resource: JsonObject): ClinicalChange | undefined {
  const extension = objectsOf(resource['extension']).find(({ url }) => url === CHANGE_URL);
  if (extension === undefined) return undefined;
  const [name, date, reason, dose, formerDose] = ['action', 'date', 'reason', 'dose', 'formerDose'].map(
    (member) => textOf(objectsOf(extension['extension']).find(({ url }) => url === member)?.['valueString']),
  );
  const action = (Object.keys(HOLDS) as ChangeAction[]).find((one) => one === name);
  return action && date && HOLDS[action](resource, dose)
    ? { action, date, reason, dose, formerDose }
    : undefined;
}
