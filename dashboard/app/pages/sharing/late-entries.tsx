/** Tells whoever may share that older entries lie outside a share of the whole history, and shares them in one step. */
import '../common/common.css';
import { useState } from 'preact/hooks';
import { Button, Literal, Notice } from '../../design/index.ts';
import { categoryNames } from '../../i18n/clinical-names.ts';
import { monthText } from '../../i18n/format.ts';
import { t } from '../../i18n/translate.ts';
import { useAction } from '../../state/use-action.ts';
import { useCall } from '../../state/use-call.ts';
import type { LateEntriesView } from '../../worker/sharing/late-entries.ts';
import { ActionStatus } from '../common/action-status.tsx';
import { LoadFailure } from '../common/load-failure.tsx';
import { personNameText } from '../common/name-text.ts';
import type { ChartLocation } from '../record/chart-location.ts';
import { ResourceTitle } from '../record/resource-row.tsx';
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
  return (
    <>
      {sharedWith === undefined ? null : (
        <div role="status" class="no-print">
          <Notice tone="good" text={t('sharing.late.done', { name: sharedWith })} />
        </div>
      )}
      {(state.kind === 'ready' ? state.value : []).map((late) => (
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
        <ul class="bullets">
          {rows.map(({ id, period, read }) => (
            <li key={id}>
              <a href={`${chart.base}/records/${id}`}>
                <Literal>
                  <ResourceTitle read={read} />
                </Literal>
              </a>{' '}
              <span class="soft">
                <Literal>{monthText(period)}</Literal>
              </span>
            </li>
          ))}
        </ul>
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
