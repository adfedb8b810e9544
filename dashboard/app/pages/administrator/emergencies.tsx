import { useState } from 'preact/hooks';
import { PageLayout } from '../../design/index.ts';
import { currentPath } from '../../router/location.ts';
import { useCall } from '../../state/use-call.ts';
import { t } from '../../i18n/translate.ts';
import { EmergencySearches } from '../auditor/emergency-searches.tsx';
import { UnusualEmergencies } from '../auditor/unusual-emergencies.tsx';
import { EmergencyList } from '../common/emergency-list.tsx';
import { SHOW_MORE_COUNT, ShowMore } from '../common/show-more.tsx';
import { CallResult } from '../common/call-result.tsx';

/**
 * Emergency accesses to countersign, end or review: those that involve the institution, or all of them for an
 * auditor.
 */
export function Page() {
  const role = currentPath.value.startsWith('/auditor') ? 'auditor' : 'administrator';
  const [limit, setLimit] = useState(SHOW_MORE_COUNT);
  const emergencies = useCall(`${role}.listEmergencies`, { limit });
  const action = role === 'auditor' ? 'auditor.applyEmergencyAction' : 'administrator.applyEmergencyAction';
  return (
    <PageLayout isWide title={t(`${role}.emergencies.title`)} lead={t(`${role}.emergencies.lead`)}>
      {role === 'auditor' ? <UnusualEmergencies /> : null}
      <CallResult state={emergencies} what={t('administrator.reading')}>
        {({ rows, older }) => (
          <>
            <EmergencyList rows={rows} action={action} onDone={emergencies.reload} />
            <ShowMore older={older} onMore={() => setLimit(limit + SHOW_MORE_COUNT)} />
          </>
        )}
      </CallResult>
      {role === 'auditor' ? <EmergencySearches /> : null}
    </PageLayout>
  );
}
