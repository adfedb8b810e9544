/**
 * Grades how well two Patients match: http://hl7.org/fhir/R4/valueset-match-grade.html
 * Twins share nearly all demographics, so a certain match requires a unique number and no conflicting
 * details.
 */
import { compareDetails, detailsAgree, type Agreement, type JsonObject } from '#client/clinical';
import type { PatientNumbers } from '../account/patient-matching.ts';

export interface MatchGrade {
  readonly grade: 'certain' | 'probable' | 'possible';
  /** From 0 to 1. It orders the candidates, and is not a probability. */
  readonly score: number;
}

const POINTS: Readonly<Record<Agreement, number>> = {
  same: 1,
  partial: 0.75,
  close: 0.6,
  unknown: 0.4,
  different: 0,
};
/** Each grade has its own range of scores. */
const SCORES = { certain: [0.9, 1], probable: [0.6, 0.89], possible: [0.2, 0.59] } as const;

/**
 * Grades a match. Returns undefined if the Patients have too little in common.
 * @param isUnique whether the submitted identifiers belong to exactly one patient
 */
export function gradeMatch(
  sent: JsonObject,
  stored: JsonObject,
  { numbers, isUnique }: { numbers: PatientNumbers; isUnique: boolean },
): MatchGrade | undefined {
  const details = compareDetails(sent, stored);
  const { given, family, born, sex, birthOrder, contact, postcode } = details;
  const identity = [given, family, born];
  const count = (...wanted: Agreement[]): number => identity.filter((one) => wanted.includes(one)).length;
  const isSibling =
    given === 'different' ||
    sex === 'different' ||
    birthOrder === 'different' ||
    numbers.differ(sent, stored);
  let grade: MatchGrade['grade'] = 'possible';
  if (numbers.share(sent, stored)) {
    if (isUnique && !isSibling && detailsAgree(details)) grade = 'certain';
    else if (!isSibling && given !== 'close' && born !== 'different') grade = 'probable';
  } else if (born === 'different' || count('same', 'partial', 'close') < 2 || count('same') === 0)
    return undefined;
  else if (!isSibling && born === 'same' && count('same', 'partial') === 3) grade = 'probable';

  const evidence = [...identity, ...identity, sex, birthOrder, contact, postcode];
  const share = evidence.reduce((sum, one) => sum + POINTS[one], 0) / evidence.length;
  const [low, high] = SCORES[grade];
  return { grade, score: Number((low + share * (high - low)).toFixed(3)) };
}
