import { patientAddEn } from './patient-add.ts';
import { patientHomeEn as homeWords } from './patient-home.ts';
import { patientImportEn } from './patient-import.ts';
import { patientSharingEn } from './patient-sharing.ts';

export const patientEn = { ...homeWords, ...patientAddEn, ...patientImportEn, ...patientSharingEn };
