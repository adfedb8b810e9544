/** The elements that identify the patient of a resource. The import follows the same rule. */
export {
  hasSeveralSubjects,
  isNeverPersonal,
  isShared,
  isSharedType,
  mapSubjects,
  subjectPathOf,
  subjectReferences,
} from '#client/clinical';
