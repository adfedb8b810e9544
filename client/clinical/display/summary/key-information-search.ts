/** How to find the records that a patient's key information comes from. */
import { CATEGORIES } from '../../category.ts';
import { KEY_INFORMATION_CODES } from './key-information.ts';

const typesOf = (types: string): string[] => types.split(' ').map((type) => `type:${type}`);

/**
 * What to open for it: by type, and by codes and words where a type would be half of the record. What is found too much
 * does no harm: `buildKeyInformation` decides.
 */
export const KEY_INFORMATION_KEYWORDS: readonly string[] = [
  ...typesOf('Patient AllergyIntolerance Condition MedicationStatement MedicationRequest Medication List'),
  ...typesOf(
    'Device DeviceUseStatement Procedure Immunization FamilyMemberHistory Flag DetectedIssue ServiceRequest Consent',
  ),
  ...KEY_INFORMATION_CODES.map((code) => `${code.includes('-') ? 'loinc' : 'snomed'}:${code}`),
  ...'resuscitation resuscitate reanimation réanimation réanimer lata dnr dnacpr directive directives patientenverfügung'.split(
    ' ',
  ),
  // A newer code status takes a directive back. `status` alone would be every answer on smoking.
  ...'code cpr reanimatie reanimationsstatus'.split(' '),
  ...'group groupage abo blutgruppe bloedgroep sanguin sanguineo sanguíneo'.split(' '),
  ...'antibody antibodies anti antiglobulin coombs antikörper antikörpersuchtest anticorps agglutinines rai'.split(
    ' ',
  ),
  ...'pregnancy pregnant schwangerschaft schwanger grossesse enceinte embarazo embarazada zwanger'.split(' '),
];
/** Copies of what is shared lie in `administrative`. */
export const KEY_INFORMATION_CATEGORIES: readonly string[] = CATEGORIES.filter(
  (category) => !['administrative', 'emergency'].includes(category),
);
