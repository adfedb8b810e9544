/** Tells whoever may share that a running share lacks older entries or a new pregnancy, and offers to share them. */
import { useState } from 'preact/hooks';
import { Button, Notice } from '../../design/index.ts';
import { categoryNames } from '../../i18n/clinical-names.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { useAction } from '../../state/use-action.ts';
import { useCall } from '../../state/use-call.ts';
import type { LateEntriesView } from '../../worker/sharing/late-entries.ts';
import { ActionStatus } from '../common/action-status.tsx';
import { LoadFailure } from '../common/load-failure.tsx';
import { personNameText } from '../common/name-text.ts';
import type { ChartLocation } from '../record/chart-location.ts';
import { WithholdButtons } from '../record/withhold-record.tsx';
import { EntryLinks } from './entry-links.tsx';
import { monthRangeText } from './share-period.ts';

const LISTED_AT_FIRST = 5;
const LISTED_PER_STEP = 200;

export function LateEntriesNotice({ chart }: { chart: ChartLocation }) {
  const { patient } = chart.chartRef;
  const [limit, setLimit] = useState(LISTED_AT_FIRST);
  const [sharedWith, setSharedWith] = useState<string>();
  const state = useCall('share.listLateEntries', { patient, limit });
  // The page around this notice reports a lost connection or missing keys.
  if (state.kind === 'failed')
    return ['unreachable', 'no-access'].includes(state.error.code) ? null : <LoadFailure of={state} />;
  const { shares = [], pregnancies = [] } = state.kind === 'ready' ? state.value : {};
  return (
    <>
      {sharedWith === undefined ? null : (
        <div role="status" class="no-print">
          <Notice tone="good" text={t('sharing.late.done', { name: sharedWith })} />
        </div>
      )}
      {pregnancies.length === 0 ? null : (
        <div class="no-print">
          <Notice tone="wait" {...titleAndText('sharing.pregnancy')}>
            {pregnancies.map((row) => (
              <div key={row.id} class="stack">
                <EntryLinks base={chart.base} rows={[row]} />
                <WithholdButtons
                  chart={chart}
                  record={row.id}
                  choices={['allow', 'withhold']}
                  isAlone
                  onDone={state.reload}
                >
                  <EntryLinks base={chart.base} rows={[row]} />
                </WithholdButtons>
              </div>
            ))}
          </Notice>
        </div>
      )}
      {shares.map((late) => (
        <LateShare
          key={late.grant}
          {...{ chart, late }}
          onMore={late.count > limit ? () => setLimit(limit + LISTED_PER_STEP) : undefined}
          onShared={(name) => {
            setSharedWith(name);
            state.reload();
          }}
        />
      ))}
    </>
  );
}

function LateShare(props: {
  chart: ChartLocation;
  late: LateEntriesView;
  onMore: (() => void) | undefined;
  /** Gets the delegate's name, unless somebody else has shared the entries meanwhile. */
  onShared: (name: string | undefined) => void;
}) {
  const { chart, late, onMore, onShared } = props;
  const { grant, scope, count, rows } = late;
  const action = useAction('share.shareLateEntries');
  const name = personNameText(late.delegateName, late.delegate);
  const share = async (): Promise<void> => {
    const done = await action.run({ patient: chart.chartRef.patient, grant, scope });
    if (done !== undefined) onShared(done.isShared ? name : undefined);
  };
  const extent = {
    names: categoryNames(scope.flatMap(({ categories }) => categories)),
    months: monthRangeText(scope.flatMap(({ months }) => months)),
  };
  return (
    <div class="no-print">
      <Notice tone="wait" title={t('sharing.late', { count, name })} text={t('sharing.late.text', extent)}>
        <EntryLinks base={chart.base} rows={rows} />
        {late.isIssuer ? null : <p>{t('sharing.late.separate')}</p>}
        <div class="actions">
          <Button kind="secondary" icon="share" isBusy={action.isRunning} onClick={() => void share()}>
            {t('sharing.late.share', { name })}
          </Button>
          {onMore && (
            <Button kind="quiet" onClick={onMore}>
              {t('sharing.late.more')}
            </Button>
          )}
        </div>
        <ActionStatus of={action} />
      </Notice>
    </div>
  );
}
