/** LOINC's "Tobacco smoking status". */
export const SMOKING_CODE = '72166-2';

/** The answers that the form offers, with their SNOMED CT codes. */
export const SMOKING_STATUSES = {
  never: { code: '266919005', text: 'Never smoked' },
  former: { code: '8517006', text: 'Former smoker' },
  occasional: { code: '428041000124106', text: 'Smokes occasionally' },
  daily: { code: '449868002', text: 'Smokes daily' },
} as const;

export type SmokingStatus = keyof typeof SMOKING_STATUSES;
