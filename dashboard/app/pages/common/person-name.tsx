import './common.css';
import { Literal } from '../../design/index.ts';
import type { PatientIdentityView } from '../../worker/record/patient-identity.ts';
import { t } from '../../i18n/translate.ts';

/** Letters of an id that tell two people of one page apart. */
const SHORT = 8;

export const shortId = (id: string): string => id.slice(0, SHORT);

/** A name where the reader may know it, else the first letters of the number; the whole number is in the tooltip. */
export function PersonName({ name, id }: { name: string; id: string }) {
  return (
    <span title={id} class={name === '' ? 'short-id' : undefined}>
      {name === '' ? <Literal isCode>{shortId(id)}</Literal> : <Literal>{name}</Literal>}
    </span>
  );
}

/** `FAMILY NAME, Given`; the first digits of the account when nobody said. */
export const patientNameText = ({ name }: PatientIdentityView, id: string): string =>
  personNameText(name, id);

/** Somebody by name, or by the first digits of the account when the name is not known here. */
export const personNameText = (name: string, id: string): string => (name === '' ? unnamed(id) : name);

const unnamed = (id: string): string => t('clinical.unnamed', { id: id.slice(0, 8) });
