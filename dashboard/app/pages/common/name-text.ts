import type { PatientIdentityView } from '../../worker/record/patient-identity.ts';
import { t } from '../../i18n/translate.ts';

/** `FAMILY NAME, Given`, or the start of the account number if the name is unknown. */
export const patientNameText = ({ name }: PatientIdentityView, id: string): string =>
  personNameText(name, id);

/** A person's name, or the start of the account number if the name is unknown. */
export const personNameText = (name: string, id: string): string => (name === '' ? unnamed(id) : name);

const unnamed = (id: string): string => t('clinical.unnamed', { id: id.slice(0, 8) });
