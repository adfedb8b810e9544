import { path } from '../../router/location.ts';
import type { PageProps } from '../../router/route.ts';
import type { Whose } from '../../worker/record/resolve-access.ts';

/** Whose record a page shows, to whom, and where the other pages of it are. A colleague reads under a share. */
export interface Place {
  readonly reader: 'patient' | 'guardian' | 'doctor' | 'colleague';
  readonly whose: Whose;
  readonly base: string;
}

export function placeOf({ patient = '', grant }: PageProps['parameters']): Place {
  if (grant !== undefined)
    return { reader: 'colleague', whose: { patient, grant }, base: `/doctor/shared/${grant}` };
  const whose = { patient };
  if (path.value.startsWith('/doctor/'))
    return { reader: 'doctor', whose, base: `/doctor/patients/${patient}` };
  return patient === ''
    ? { reader: 'patient', whose, base: '/patient' }
    : { reader: 'guardian', whose, base: `/patient/wards/${patient}` };
}
