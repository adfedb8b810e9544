import { useState } from 'preact/hooks';
import { Literal, Panel, Table, Time } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import { ActorName } from '../administrator/actor-name.tsx';
import { CallResult } from '../common/call-result.tsx';
import { SHOW_MORE_COUNT, ShowMore } from '../common/show-more.tsx';

/** Each doctor's emergency searches by day, beside the emergencies that followed them. */
export function EmergencySearches() {
  const state = useCall('auditor.listEmergencySearches', undefined);
  const [shown, setShown] = useState(SHOW_MORE_COUNT);
  return (
    <Panel title={t('auditor.searches')}>
      <CallResult state={state}>
        {(rows) => (
          <div class="stack">
            {rows.length === 0 ? (
              <p>{t('auditor.searches.none')}</p>
            ) : (
              <Table
                caption={t('auditor.searches')}
                isCaptionHidden
                rows={rows.slice(0, shown)}
                keyOf={({ doctor, lastMs }) => `${doctor.id}/${lastMs}`}
                columns={[
                  {
                    label: t('auditor.searches.doctor'),
                    isHead: true,
                    cell: ({ doctor }) => <ActorName {...doctor} withHome />,
                  },
                  {
                    label: t('auditor.searches.count'),
                    isNumber: true,
                    cell: ({ count }) => <Literal>{count}</Literal>,
                  },
                  {
                    label: t('auditor.searches.emergencies'),
                    isNumber: true,
                    cell: ({ emergencies }) => <Literal>{emergencies}</Literal>,
                  },
                  { label: t('auditor.searches.last'), cell: ({ lastMs }) => <Time atMs={lastMs} /> },
                ]}
              />
            )}
            <ShowMore
              older={Math.max(0, rows.length - shown)}
              onMore={() => setShown(shown + SHOW_MORE_COUNT)}
            />
            <p class="soft small">{t('auditor.searches.text')}</p>
          </div>
        )}
      </CallResult>
    </Panel>
  );
}
