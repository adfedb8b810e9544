/** A profile in which nothing was said yet. On its own, because forms of the pages begin with it. */
export const emptyProfile = {
  family: '',
  given: '',
  birthDate: '',
  sex: '',
  number: '',
  speciality: '',
  contact: '',
  message: '',
} as const;
