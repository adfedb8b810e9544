import '../common/common.css';
import { useState } from 'preact/hooks';
import { Button, Literal, Notice } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { useAction } from '../../state/use-action.ts';
import type { RecordView } from '../../worker/record/record-view.ts';
import type { WithholdingPlan } from '../../worker/sharing/withholding.ts';
import { ActionStatus } from '../common/action-status.tsx';
import { ConfirmDialog } from '../common/confirm-dialog.tsx';
import type { ChartLocation } from './chart-location.ts';
import { OtherReadings } from './other-readings.tsx';
import { ResourceTitle } from './resource-row.tsx';

type Change = WithholdingPlan & { isWithheld: boolean };

/** Keeps an entry out of shares, or allows it in again, after saying what that means. */
export function WithholdRecord({ chart, view }: { chart: ChartLocation; view: RecordView }) {
  const check = useAction('share.planWithholding');
  const [asked, setAsked] = useState<Change>();
  const [isPartial, setPartial] = useState(false);
  const { isWithheld, canChange } = view.withholding;
  if (!canChange || view.category === 'emergency') return null;
  const entry = { patient: chart.chartRef.patient, record: view.id };
  const ask = async (): Promise<void> => {
    const plan = await check.run({ ...entry, isWithheld: !isWithheld });
    setAsked(plan && { ...plan, isWithheld: !isWithheld });
  };
  const action = t(asked?.isWithheld ? 'sharing.withhold' : 'sharing.allow');
  return (
    <div class="actions no-print">
      <Button kind="quiet" isBusy={check.isRunning} onClick={() => void ask()}>
        {t(isWithheld ? 'sharing.allow' : 'sharing.withhold')}
      </Button>
      <ActionStatus of={check} />
      {isPartial ? <Notice tone="wait" text={t('sharing.withhold.partial')} /> : null}
      {asked === undefined ? null : (
        <ConfirmDialog
          title={action}
          action={action}
          kind="primary"
          call="share.setWithheld"
          input={{ ...entry, isWithheld: asked.isWithheld }}
          onClose={() => setAsked(undefined)}
          onDone={({ isComplete }) => setPartial(!isComplete)}
        >
          <Consequences {...asked} />
        </ConfirmDialog>
      )}
    </div>
  );
}

function Consequences({ others, otherReadings, isSafetyRelevant, isComplete, isWithheld }: Change) {
  return (
    <>
      {isWithheld && isSafetyRelevant ? <Notice tone="halt" text={t('sharing.withhold.risk')} /> : null}
      <p>{t(isWithheld ? 'sharing.withhold.text' : 'sharing.allow.text')}</p>
      {others.length === 0 ? null : (
        <>
          <p>{t('sharing.withhold.others')}</p>
          <ul class="bullets">
            {others.map((read, i) => (
              <li key={i}>
                <Literal>
                  <ResourceTitle read={read} />
                </Literal>
              </li>
            ))}
          </ul>
        </>
      )}
      <OtherReadings count={otherReadings} />
      {isWithheld ? <p>{t('sharing.withhold.limits')}</p> : null}
      {isComplete ? null : <Notice tone="wait" text={t('sharing.withhold.partial')} />}
    </>
  );
}
