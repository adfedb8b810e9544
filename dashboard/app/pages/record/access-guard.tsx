import type { ComponentChildren } from 'preact';
import { useRef } from 'preact/hooks';
import { EmptyState, ErrorMessage, Link, Notice } from '../../design/index.ts';
import type { CallState } from '../../state/use-call.ts';
import type { CallError } from '../../worker/rpc/call-error.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import type { ChartLocation } from './chart-location.ts';
import { CallResult } from '../common/call-result.tsx';
import { isStaff } from '../../state/session.ts';

/** Like `CallResult`, but a reader without access sees how to get it, including emergency access. */
export function RecordAccessGuard<T>(props: {
  state: CallState<T>;
  chart: ChartLocation;
  /** The call loads the entry that the address names. */
  isOneEntry?: boolean;
  children: (value: T) => ComponentChildren;
}) {
  const { state, chart, children } = props;
  const shownPatient = useRef<string | undefined>(undefined);
  if (state.kind === 'ready') shownPatient.current = chart.chartRef.patient;
  const hasEnded = shownPatient.current === chart.chartRef.patient;
  const refusal =
    state.kind === 'failed' && state.error.code === 'no-access'
      ? refusalOf(state.error, chart, hasEnded)
      : null;
  if (state.kind === 'failed' && state.error.code === 'not-found' && props.isOneEntry)
    return <NoSuchEntry chart={chart} />;
  if (refusal === null) return <CallResult state={state}>{children}</CallResult>;
  return (
    <div class="stack" data-code="no-access">
      {refusal}
    </div>
  );
}

function refusalOf(error: CallError, { reader, chartRef, base }: ChartLocation, hasEnded: boolean) {
  if (error.reason === 'receptionist')
    return (
      <EmptyState {...titleAndText('team.reception.no-chart')}>
        <Link to={`${base}/registration`}>{t('team.reception.registration')}</Link>
      </EmptyState>
    );
  if (isStaff())
    return (
      <EmptyState {...titleAndText('team.no-access')}>
        <Link to="/doctor/admit">{t('team.admit.title')}</Link>
      </EmptyState>
    );
  if (reader === 'doctor')
    return <NotInCharge error={error} hasEnded={hasEnded} patient={chartRef.patient} />;
  if (reader === 'guardian') return <NotTheGuardian />;
  return chartRef.preview === undefined && reader === 'colleague' ? <ShareEndedNotice /> : null;
}

/** Trying again would not help. A share does not show whether an entry outside it exists. */
function NoSuchEntry({ chart: { reader, chartRef, base } }: { chart: ChartLocation }) {
  return (
    <div data-code="not-found">
      <EmptyState {...titleAndText(reader === 'colleague' ? 'record.missing.shared' : 'record.missing')}>
        {chartRef.grant !== undefined && <Link to={`${base}/request`}>{t('record.missing.ask')}</Link>}
      </EmptyState>
    </div>
  );
}

export function ShareEndedNotice({ children }: { children?: ComponentChildren }) {
  return <EmptyState {...titleAndText('doctor.granted.over')}>{children}</EmptyState>;
}

function NotTheGuardian() {
  return (
    <Notice tone="halt" {...titleAndText('ties.guardian.ward.not')}>
      <Link to="/patient">{t('profile.back')}</Link>
    </Notice>
  );
}

/** Explains that access was refused, or has ended while the page was open, with links to request it. */
function NotInCharge({ error, hasEnded, patient }: { error: CallError; hasEnded: boolean; patient: string }) {
  return (
    <>
      {hasEnded ? (
        <Notice tone="halt" {...titleAndText('team.access-ended')} />
      ) : (
        <ErrorMessage error={error} />
      )}
      <Notice title={t('doctor.no-access.ways')}>
        <p>{t('doctor.no-access.text')}</p>
        <div class="actions">
          <Link to={`/doctor/requests/new?patient=${patient}`} kind="secondary">
            {t('doctor.no-access.ask')}
          </Link>
          <Link to={`/doctor/emergency?patient=${patient}`} kind="secondary">
            {t('doctor.no-access.emergency')}
          </Link>
        </div>
      </Notice>
    </>
  );
}
