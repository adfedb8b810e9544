import { objectsOf, type JsonObject } from '#client/clinical';
import type { PatientMessage } from '#client/clinical/hl7';

/**
 * What a message says about its patient: a number with the name and date of birth. Once a message with this identity has
 * matched a patient, a later one is about her too, even after her care has ended and the server has forgotten her number.
 */
export const identitiesOf = ({ patient }: PatientMessage): string[] =>
  objectsOf(patient['identifier']).map(({ system, value }) =>
    JSON.stringify([system, value, nameOf(patient), patient['birthDate']]),
  );

const nameOf = (patient: JsonObject): unknown =>
  objectsOf(patient['name']).map(({ family, given }) => [family, given])[0];
