import { Link, Notice } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { currentPath } from '../../router/location.ts';
import { useCall } from '../../state/use-call.ts';
import { personNameText } from '../common/name-text.ts';
import type { ChartLocation } from '../record/chart-location.ts';

const SECTIONS = { record: '', doctors: '/doctors', sharing: '/sharing', messages: '/messages' } as const;

/** Tells a guardian whose record a page is about, and links to that person's other pages. Nothing for other readers. */
export function WardBar({ chart }: { chart: ChartLocation }) {
  return chart.reader === 'guardian' ? <Bar patient={chart.chartRef.patient} base={chart.base} /> : null;
}

function Bar({ patient, base }: { patient: string; base: string }) {
  const state = useCall('patient.guardians', undefined);
  const ward = state.kind === 'ready' ? state.value.wards.find((one) => one.patient === patient) : undefined;
  const title = t('ties.guardian.acting', { name: personNameText(ward?.patientName ?? '', patient) });
  return (
    <Notice title={title}>
      <nav class="actions no-print" aria-label={title}>
        {(['record', 'doctors', 'sharing', 'messages'] as const).map((section) =>
          currentPath.value === base + SECTIONS[section] ? (
            <strong key={section} aria-current="page">
              {t(`ties.guardian.section.${section}`)}
            </strong>
          ) : (
            <Link key={section} to={base + SECTIONS[section]}>
              {t(`ties.guardian.section.${section}`)}
            </Link>
          ),
        )}
      </nav>
    </Notice>
  );
}
