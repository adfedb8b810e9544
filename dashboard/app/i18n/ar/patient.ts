import { patientAddAr } from './patient-add.ts';
import { patientHomeAr as homeWords } from './patient-home.ts';
import { patientImportAr } from './patient-import.ts';
import { patientSharingAr } from './patient-sharing.ts';

export const patientAr = { ...homeWords, ...patientAddAr, ...patientImportAr, ...patientSharingAr };
