import { t } from '../../i18n/translate.ts';
import { currentPath } from '../../router/location.ts';
import { patientBase } from '../../router/profile-paths.ts';
import type { PageProps } from '../../router/route.ts';
import { lastPreview } from '../../state/share-preview.ts';
import type { ChartFormKind } from '../entry/chart-forms.ts';
import type { ChartRef } from '../../worker/record/resolve-access.ts';
import type { Treatment } from '#client/sdk';

/**
 * Identifies the record shown, the reader's role and the base path of the record's pages. A `colleague` reads
 * under a share, or previews one.
 */
export interface ChartLocation {
  readonly reader: 'patient' | 'guardian' | 'doctor' | 'colleague';
  readonly chartRef: ChartRef;
  readonly base: string;
  /** Set for a colleague who may treat, once his shares have been read. */
  readonly treatment?: Treatment | undefined;
  /** Set for a clinician who has only the summary, once that is known. */
  readonly isSummary?: boolean;
}

/** Stands in a preview's address for the share that the form would create. The form's `to` and `request` follow it. */
export const PLANNED_SHARE = 'new';
const PREVIEW = '/sharing/preview/';

export function chartLocation({ patient = '', grant, share }: PageProps['parameters']): ChartLocation {
  if (share !== undefined) {
    const { visit, planned } = lastPreview;
    const isPlanned = share.startsWith(PLANNED_SHARE) && planned?.patient === patient;
    const chartRef = { patient, preview: { visit, share: isPlanned ? planned.input : share } };
    return { reader: 'colleague', chartRef, base: chartLocation({ patient }).base + PREVIEW + share };
  }
  if (grant !== undefined)
    return { reader: 'colleague', chartRef: { patient, grant }, base: `/doctor/shared/${grant}` };
  const chartRef = { patient };
  if (currentPath.value.startsWith('/doctor/'))
    return { reader: 'doctor', chartRef, base: `/doctor/patients/${patient}` };
  return { reader: patient === '' ? 'patient' : 'guardian', chartRef, base: patientBase(patient) };
}

/** Whether the screen names the patient above her record. She needs no introduction to herself. */
export const showsBanner = ({ reader }: ChartLocation): boolean => reader !== 'patient';

/** The chart's own page. */
export const chartPath = ({ base }: Pick<ChartLocation, 'base'>): string =>
  base.startsWith('/patient') && !base.includes(PREVIEW) ? `${base}/records` : base;

/** The chart with a form open beside it. `record` is the hex id of the record that the form acts on. */
export const formPath = (base: string, kind: ChartFormKind, record?: string): string =>
  `${chartPath({ base })}?form=${kind}${record === undefined ? '' : `&record=${record}`}`;

/** The `back` link of a page below the chart. */
export const backToChart = (chart: ChartLocation) => ({ to: chartPath(chart), label: t('entry.back') });
