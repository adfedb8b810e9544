import { Link, Notice } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { currentPath } from '../../router/location.ts';
import { taskCounts } from '../../state/tasks.ts';
import { useCall } from '../../state/use-call.ts';
import { personNameText } from '../common/name-text.ts';
import type { ChartLocation } from '../record/chart-location.ts';

export const WARD_SECTIONS = [
  ['', 'ties.guardian.section.record'],
  ['/doctors', 'ties.guardian.section.doctors'],
  ['/teams', 'team.care.title'],
  ['/sharing', 'ties.guardian.section.sharing'],
  ['/requests', 'patient.requests.title'],
  ['/accesses', 'ward.patient.accesses.title'],
  ['/emergency', 'patient.emergency.title'],
  ['/devices', 'patient.devices.title'],
  ['/messages', 'ties.guardian.section.messages'],
] as const;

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
        {WARD_SECTIONS.map(([path, label]) => {
          const count = taskCounts.value[base + path] ?? 0;
          const text = count === 0 ? t(label) : t('ward.section.count', { label: t(label), count });
          return currentPath.value === base + path ? (
            <strong key={path} aria-current="page">
              {text}
            </strong>
          ) : (
            <Link key={path} to={base + path}>
              {text}
            </Link>
          );
        })}
      </nav>
    </Notice>
  );
}
