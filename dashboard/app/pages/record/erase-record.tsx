import '../common/common.css';
import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import { Button, CheckboxesField, FocusOnMount, Link, Notice, Time } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { ALERTS_PATH } from '../../state/tasks.ts';
import { useAction } from '../../state/use-action.ts';
import type { CopyKind, ErasureView } from '../../worker/patient/erase.ts';
import type { RecordView } from '../../worker/record/record-view.ts';
import { ActionStatus } from '../common/action-status.tsx';
import { ConfirmDialog } from '../common/confirm-dialog.tsx';
import { ErasureGuard } from '../common/erasure-guard.tsx';
import { EntryLinks } from '../sharing/entry-links.tsx';
import type { ChartLocation } from './chart-location.ts';
import { OtherReadings } from './other-readings.tsx';
import { WithholdButtons } from './withhold-record.tsx';

/** Shows what erasing an entry will and will not remove, then erases it or requests its erasure. */
export function EraseRecord({
  chart,
  view,
  subject,
  onAsking,
  onDone,
  children,
}: {
  chart: ChartLocation;
  view: Pick<RecordView, 'id'> & Partial<Pick<RecordView, 'read' | 'withholding'>>;
  /** Says which entry it is. */
  subject: ComponentChildren;
  /** Told whether the dialog is open. */
  onAsking?: (isAsking: boolean) => void;
  onDone: (result: ErasureView) => void;
  /** Further consequences, for the dialog. */
  children?: ComponentChildren;
}) {
  const { reader, chartRef } = chart;
  const check = useAction('patient.eraseEntry');
  const [plan, setPlan] = useState<ErasureView>();
  const [includeShared, setIncludeShared] = useState(false);
  useLayoutEffect(() => {
    onAsking?.(plan !== undefined);
    return () => onAsking?.(false);
  }, [plan]);
  if (reader !== 'patient' && reader !== 'guardian') return null;
  const entry = { patient: chartRef.patient, record: view.id, corrects: view.read?.corrects };
  const ask = async (): Promise<void> => {
    setIncludeShared(false);
    setPlan(await check.run({ ...entry, dryRun: true }));
  };
  const isRequest = plan?.erased.length === 0;
  return (
    <div class="actions no-print">
      <Button kind="quiet" isBusy={check.isRunning} onClick={() => void ask()}>
        {t(`ties.erase.${reader}`)}
      </Button>
      <ActionStatus of={check} working={t('ties.erase.checking')} />
      {plan === undefined ? null : (
        <ConfirmDialog
          title={t(isRequest ? 'ties.erase.guardian' : 'ties.erase.patient')}
          call="patient.eraseEntry"
          input={{ ...entry, includeShared, ignoreUnavailable: !plan.isComplete }}
          action={t(isRequest ? 'alerts.request-erasure.action' : 'alerts.complete-erasure.action')}
          guard={plan.isByClinician && !isRequest ? ErasureGuard : undefined}
          onClose={() => setPlan(undefined)}
          onDone={onDone}
        >
          {subject}
          <Copies lead={t('ties.erase.now')} kinds={plan.erased} />
          {plan.count > 1 ? (
            <p>{t(includeShared ? 'ties.erase.count.shared' : 'ties.erase.count', { number: plan.count })}</p>
          ) : null}
          {children}
          <Remainder base={chart.base} view={plan} />
          {isRequest && view.withholding?.canChange === true && !view.withholding.isWithheld ? (
            <>
              <p>{t('ties.erase.meanwhile')}</p>
              <WithholdButtons chart={chart} record={view.id} choices={['withhold']}>
                {subject}
              </WithholdButtons>
            </>
          ) : null}
          <OtherReadings count={plan.otherReadings} />
          {plan.kept.some((kind) => kind === 'file' || kind === 'original') ? (
            <CheckboxesField
              name="shared"
              label={t('ties.erase.shared')}
              choices={[
                { value: 'erase', label: t('ties.erase.shared.choice'), hint: t('ties.erase.shared.hint') },
              ]}
              values={includeShared ? ['erase'] : []}
              onChange={({ length }) => setIncludeShared(length > 0)}
            />
          ) : null}
          {plan.leavesTrace ? <Notice tone="wait" text={t('ties.erase.trace')} /> : null}
          {view.read?.corrects === undefined ? null : <p>{t('ties.erase.correction')}</p>}
          <p>{t('ties.erase.limits')}</p>
        </ConfirmDialog>
      )}
    </div>
  );
}

/** Shown in place of an erased entry, which must not stay on screen. */
export function ErasureOutcome({ chart, result }: { chart: ChartLocation; result: ErasureView }) {
  const isRequest = result.waiting.includes('version');
  return (
    <FocusOnMount>
      <Notice tone="good" title={t(isRequest ? 'ties.erase.guardian.done' : 'ties.erase.patient.done')} />
      <Remainder base={chart.base} view={result} />
      {result.waiting.length > 0 ? <Link to={ALERTS_PATH}>{t('ties.guardian.ward.erasure')}</Link> : null}
      {result.keptSummary === undefined ? null : (
        <Link to={`${chart.base}/records/${result.keptSummary}`}>{t('ties.erase.view-summary')}</Link>
      )}
    </FocusOnMount>
  );
}

/** Lists the copies that are awaiting deletion, are retained, or may not have been found. */
function Remainder({ base, view }: { base: string; view: ErasureView }) {
  const { waiting, fromMs, kept, keptRows, isComplete, isOwnDecision } = view;
  return (
    <>
      <Copies lead={t(isOwnDecision ? 'ties.erase.waiting.own' : 'ties.erase.waiting')} kinds={waiting} />
      {waiting.length === 0 ? null : (
        <p>
          {t(isOwnDecision ? 'ties.erase.waiting.own.from' : 'ties.erase.waiting.from')}{' '}
          <Time atMs={fromMs} />
        </p>
      )}
      {kept.map((kind) =>
        kind === 'version' || kind === 'readings' ? null : (
          <Notice key={kind} tone="wait" text={t(`ties.erase.kept.${kind}`)}>
            {kind === 'part' || kind === 'drug' ? <EntryLinks base={base} rows={keptRows[kind]} /> : null}
          </Notice>
        ),
      )}
      {isComplete ? null : <Notice tone="wait" text={t('ties.erase.incomplete')} />}
    </>
  );
}

function Copies({ lead, kinds }: { lead: string; kinds: readonly CopyKind[] }) {
  if (kinds.length === 0) return null;
  return (
    <>
      <p>{lead}</p>
      <ul class="bullets">
        {kinds.map((kind) =>
          kind === 'duplicate' || kind === 'part' || kind === 'drug' ? null : (
            <li key={kind}>{t(`ties.erase.copy.${kind}`)}</li>
          ),
        )}
      </ul>
    </>
  );
}
