import { Icon, List, ListRow, Loading, PageLayout, Panel } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import type { PageProps } from '../../router/route.ts';
import { useCall } from '../../state/use-call.ts';
import { chartPath, isWorklistStale, worklist } from '../../state/worklist.ts';
import { Inbox } from '../alerts/inbox.tsx';
import { SilentDevicesPanel } from '../alerts/worklist-panels.tsx';
import { CallResult } from '../common/call-result.tsx';
import { backToChart, chartLocation } from '../record/chart-location.ts';
import { workFor } from './pending-work.tsx';
import { CorrectionRows } from './task-panels.tsx';

/** One patient's part of the worklist, in her frame. The frame itself shows her urgent values. */
export function Page({ parameters }: PageProps) {
  const { patient = '', grant } = parameters;
  const chart = chartLocation(parameters);
  const share = useCall('doctor.getSharedGrant', { grant: grant ?? '' }, grant !== undefined);
  return (
    <PageLayout title={t('doctor.tasks.title')} back={backToChart(chart)} isWide>
      {grant === undefined ? (
        <Tasks patient={patient} />
      ) : (
        <CallResult state={share}>{(ready) => <Tasks patient={ready.patient} />}</CallResult>
      )}
    </PageLayout>
  );
}

const LINKS = [
  { kind: 'message', icon: 'message', path: '?form=message' },
  { kind: 'request', icon: 'share', path: '/requests' },
  { kind: 'referral', icon: 'people', path: '?tab=teams' },
] as const;

function Tasks({ patient }: { patient: string }) {
  const { charts, kinds } = workFor(patient);
  const isEmpty = kinds.size === 0 && charts.every(({ review, silent }) => !review && silent.length === 0);
  if (isEmpty) return <NoTasks isIncomplete={charts.some((chart) => chart.isIncomplete)} />;
  return (
    <>
      {kinds.size === 0 ? null : (
        <Panel title={t('doctor.home.waiting')} icon="message">
          <List>
            {LINKS.filter(({ kind }) => kinds.has(kind)).map(({ kind, icon, path }) => (
              <ListRow
                key={kind}
                to={chartPath({ patient, grant: null }) + path}
                icon={icon}
                title={t(`doctor.tasks.${kind}`)}
                action={<Icon name="next" />}
              />
            ))}
            {kinds.has('correction') ? <CorrectionRows only={patient} /> : null}
          </List>
        </Panel>
      )}
      <Inbox only={charts} />
      <SilentDevicesPanel only={charts} />
    </>
  );
}

/** It says that there are none only if her record was searched and the worklist is up to date. */
function NoTasks({ isIncomplete }: { isIncomplete: boolean }) {
  if (isIncomplete || isWorklistStale.value) return <p class="soft">{t('urgent.stale')}</p>;
  return worklist.value?.isWhole ? <p class="soft">{t('doctor.tasks.none')}</p> : <Loading />;
}
