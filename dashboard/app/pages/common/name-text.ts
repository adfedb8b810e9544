import type { PersonView } from '../../worker/record/patient-identity.ts';
import { t } from '../../i18n/translate.ts';

/** `FAMILY NAME, Given`; the first digits of the account when nobody said. */
export const patientText = ({ name }: PersonView, id: string): string => personText(name, id);

/** Somebody by name, or by the first digits of the account when the name is not known here. */
export const personText = (name: string, id: string): string => (name === '' ? unnamed(id) : name);

const unnamed = (id: string): string => t('clinical.unnamed', { id: id.slice(0, 8) });
