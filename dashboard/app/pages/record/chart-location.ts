import { t } from '../../i18n/translate.ts';
import { currentPath } from '../../router/location.ts';
import { patientBase } from '../../router/profile-paths.ts';
import type { PageProps } from '../../router/route.ts';
import type { ChartFormKind } from '../entry/chart-forms.ts';
import type { ChartRef } from '../../worker/record/resolve-access.ts';

/**
 * Identifies the record shown, the reader's role and the base path of the record's pages. A `colleague` reads
 * under a share.
 */
export interface ChartLocation {
  readonly reader: 'patient' | 'guardian' | 'doctor' | 'colleague';
  readonly chartRef: ChartRef;
  readonly base: string;
}

export function chartLocation({ patient = '', grant }: PageProps['parameters']): ChartLocation {
  if (grant !== undefined)
    return { reader: 'colleague', chartRef: { patient, grant }, base: `/doctor/shared/${grant}` };
  const chartRef = { patient };
  if (currentPath.value.startsWith('/doctor/'))
    return { reader: 'doctor', chartRef, base: `/doctor/patients/${patient}` };
  return { reader: patient === '' ? 'patient' : 'guardian', chartRef, base: patientBase(patient) };
}

/** The chart's own page. */
export const chartPath = ({ base }: Pick<ChartLocation, 'base'>): string =>
  base.startsWith('/patient') ? `${base}/records` : base;

/** The chart with a form open beside it. `record` is the hex id of the record that the form acts on. */
export const formPath = (base: string, kind: ChartFormKind, record?: string): string =>
  `${chartPath({ base })}?form=${kind}${record === undefined ? '' : `&record=${record}`}`;

/** The `back` link of a page below the chart. */
export const backToChart = (chart: ChartLocation) => ({ to: chartPath(chart), label: t('entry.back') });
