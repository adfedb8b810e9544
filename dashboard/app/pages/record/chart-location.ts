import { currentPath } from '../../router/location.ts';
import type { PageProps } from '../../router/route.ts';
import type { ChartRef } from '../../worker/record/resolve-access.ts';

/** Whose record a page shows, to whom, and where the other pages of it are. A colleague reads under a share. */
export interface ChartLocation {
  readonly reader: 'patient' | 'guardian' | 'doctor' | 'colleague';
  readonly whose: ChartRef;
  readonly base: string;
}

export function chartLocation({ patient = '', grant }: PageProps['parameters']): ChartLocation {
  if (grant !== undefined)
    return { reader: 'colleague', whose: { patient, grant }, base: `/doctor/shared/${grant}` };
  const whose = { patient };
  if (currentPath.value.startsWith('/doctor/'))
    return { reader: 'doctor', whose, base: `/doctor/patients/${patient}` };
  return patient === ''
    ? { reader: 'patient', whose, base: '/patient' }
    : { reader: 'guardian', whose, base: `/patient/wards/${patient}` };
}
