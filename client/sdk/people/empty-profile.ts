/** A profile with every field empty, as the initial value of a form. */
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
