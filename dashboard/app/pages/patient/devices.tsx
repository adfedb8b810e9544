import '../record/record.css';
import { localStartMs } from '#base';
import { useEffect, useRef } from 'preact/hooks';
import type { AppStatus } from '#client/sdk';
import {
  Button,
  CommitNotice,
  EmptyState,
  Literal,
  Notice,
  PageLayout,
  Panel,
  ResultFlags,
  Tag,
  DateOrTime,
} from '../../design/index.ts';
import { useAction } from '../../state/use-action.ts';
import { useCall } from '../../state/use-call.ts';
import type { DeviceRow } from '../../worker/patient/devices.ts';
import type { DeviceReading } from '../../worker/patient/device-readings.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { inOwnUnit } from '../record/measurements/other-units.ts';
import { deviceName } from './device-name.ts';
import { categoryNames, measurementName } from '../../i18n/clinical-names.ts';
import { dateText, minuteText, numberText } from '../../i18n/format.ts';
import { t } from '../../i18n/translate.ts';
import { ActionStatus } from '../common/action-status.tsx';
import { ConnectApp, lastReadingText } from './connect-app.tsx';
import { DeviceEmails } from './device-emails.tsx';
import { EnrolDevice } from './enrol-device.tsx';
import { CallResult } from '../common/call-result.tsx';
import { monthRangeText } from '../sharing/share-period.ts';
import { useConfirmation } from '../../state/use-confirmation.ts';
import { ConfirmDialog } from '../common/confirm-dialog.tsx';
import type { PageProps } from '../../router/route.ts';
import { backToChart, chartLocation } from '../record/chart-location.ts';
import { textFor } from './ward-text.ts';

const STATUS_POLL_MS = 10_000;
const REFUSALS = ['message-malformed', 'message-too-large', 'readings-averaged'] as const;

/** Lists and connects a patient's apps and wearables, for the patient, a guardian or a doctor. */
export function Page({ parameters }: PageProps) {
  const chart = chartLocation(parameters);
  const { patient } = chart.chartRef;
  const state = useCall('patient.listDevices', { patient });
  const readings = useCall('patient.listDeviceReadings', { patient });
  const { asked, ask, height, ...answer } = useConfirmation<DeviceRow>(state.reload);
  const gateway = useCall('patient.getAppStatus', { patient });
  const apps = gateway.kind === 'ready' ? gateway.value.apps : null;
  // A failed poll must not remove an address that is shown only once.
  const isOffered = useRef(false);
  isOffered.current ||= gateway.kind === 'ready' && gateway.value.isOffered;
  const isPolling = apps?.length !== 0;
  useEffect(() => {
    const timer = window.setInterval(() => isPolling && !document.hidden && gateway.reload(), STATUS_POLL_MS);
    return () => window.clearInterval(timer);
  }, [isPolling]);
  const reload = (): void => {
    state.reload();
    gateway.reload();
  };
  const factsOf = (device: DeviceRow): DeviceFacts => ({
    device,
    app: apps?.find((one) => one.device === device.id),
    reading: readings.kind === 'ready' ? readings.value.find((one) => one.device === device.id) : undefined,
    base: chart.base,
  });
  return (
    <PageLayout
      title={t('patient.devices.title')}
      lead={textFor(patient, 'patient.devices.lead')}
      back={backToChart(chart)}
    >
      <CommitNotice height={height} />
      {patient !== '' && state.kind === 'failed' && state.error.code === 'no-access' ? (
        <Notice text={t('patient.devices.not-allowed')} />
      ) : (
        <CallResult state={gateway.kind === 'loading' ? gateway : state}>
          {(devices: DeviceRow[]) => (
            <Panel title={textFor(patient, 'patient.devices.list')}>
              {isOffered.current && apps === null ? (
                <Notice tone="wait" text={t('apps.unreachable')} />
              ) : null}
              {readings.kind === 'failed' ? <Notice tone="wait" text={t('patient.devices.unread')} /> : null}
              {devices.length === 0 ? (
                <EmptyState title={t('patient.devices.empty')} text={t('patient.devices.empty.text')} />
              ) : (
                <ul class="lines">
                  {devices.map((device) => (
                    <Device
                      key={device.id}
                      patient={patient}
                      {...factsOf(device)}
                      onExtended={state.reload}
                      onRevoke={() => ask(device)}
                    />
                  ))}
                </ul>
              )}
            </Panel>
          )}
        </CallResult>
      )}
      {state.kind === 'ready' ? <DeviceEmails key={`emails ${patient}`} patient={patient} /> : null}
      {isOffered.current ? (
        <ConnectApp
          key={`app ${patient}`}
          patient={patient}
          devices={state.kind === 'ready' ? state.value : []}
          apps={apps ?? []}
          onConnected={reload}
        />
      ) : null}
      {state.kind === 'failed' || gateway.kind === 'loading' ? null : (
        <EnrolDevice key={patient} patient={patient} onDone={state.reload} />
      )}
      {asked === undefined ? null : (
        <ConfirmDialog
          title={t('patient.devices.revoke.title', { name: nameOf(factsOf(asked)) })}
          call="patient.revokeDevice"
          input={{ device: asked.id }}
          action={t('patient.devices.revoke')}
          {...answer}
        >
          {/* Two devices may have the same name. */}
          {asked.registeredMs === 0 ? null : (
            <p>{t('patient.devices.connected', { time: minuteText(asked.registeredMs) })}</p>
          )}
          <p>
            <LastReading {...factsOf(asked)} />
          </p>
          <p>{textFor(patient, 'patient.devices.revoke.does')}</p>
          {factsOf(asked).app ? <p>{t('apps.remove')}</p> : null}
        </ConfirmDialog>
      )}
    </PageLayout>
  );
}

interface DeviceFacts {
  device: DeviceRow;
  app: AppStatus | undefined;
  reading: DeviceReading | undefined;
  base: string;
}

const nameOf = ({ device, app, reading }: Omit<DeviceFacts, 'base'>): string =>
  deviceName(device.id, app ? [app.app] : reading?.sources);

interface DeviceProps extends DeviceFacts {
  patient: string;
  onExtended: () => void;
  onRevoke: () => void;
}

function Device({ patient, device, app, reading, base, onExtended, onRevoke }: DeviceProps) {
  const { id, categories, months, registeredMs } = device;
  const name = nameOf({ device, app, reading });
  const extend = useAction('patient.extendDevice');
  const isActive = device.status === 'active';
  const endMs = isActive ? device.endMs : undefined;
  const status = endMs !== undefined && endMs <= Date.now() ? 'expired' : device.status;
  const known = status === 'active' || status === 'revoked' || status === 'expired' ? status : undefined;
  return (
    <li>
      <span class="line-title">
        <Literal>{name}</Literal>
      </span>
      <span class="line-facts">
        <LastReading reading={reading} app={isActive ? app : undefined} base={base} />
      </span>
      <span class="line-facts">
        <Tag tone={status === 'active' ? 'good' : 'plain'}>
          {known === undefined ? status : t(`patient.devices.status.${known}`)}
        </Tag>
        {registeredMs === 0 ? null : (
          <span>{t('patient.devices.since', { date: dateText(registeredMs) })}</span>
        )}
        {categories.length === 0 ? null : (
          <span>
            {t('patient.devices.writes')}: {categoryNames(categories)}
          </span>
        )}
        {months.length === 0 ? null : <span>{monthRangeText(months)}</span>}
        {endMs === undefined ? null : (
          <strong>{t('patient.devices.ends', { date: dateText(endMs - 1, 'UTC') })}</strong>
        )}
        {isActive && app ? <AppFacts app={app} /> : null}
      </span>
      {isActive ? (
        <span class="actions">
          {endMs === undefined ? null : (
            <Button
              kind="secondary"
              isBusy={extend.isRunning}
              onClick={() => void extend.run({ patient, device: id }).then(onExtended)}
            >
              {t('patient.devices.extend')}
            </Button>
          )}
          <Button kind="danger" onClick={onRevoke} label={`${t('patient.devices.revoke')}: ${name}`}>
            {t('patient.devices.revoke')}
          </Button>
        </span>
      ) : null}
      {extend.error ? <ActionStatus of={extend} /> : null}
    </li>
  );
}

/** An app's gateway may know of a reading that has not reached the record yet. */
function LastReading({ reading, app, base }: Omit<DeviceFacts, 'device'>) {
  const last = reading?.last;
  if (app && (last === undefined || (app.lastReadingMs ?? 0) > localStartMs(last.when)))
    return <>{lastReadingText(app)}</>;
  if (reading === undefined) return null;
  if (last === undefined)
    return (
      <>
        {reading.sentMs === null
          ? t('apps.last.none')
          : t('patient.devices.sent', { time: minuteText(reading.sentMs) })}
      </>
    );
  return (
    <span>
      {t('patient.devices.last')}{' '}
      <a class="last-reading" href={`${base}/records/${last.record}`}>
        {measurementName(last.code)} <Literal>{formatPhrase(inOwnUnit(last))}</Literal>
      </a>{' '}
      <ResultFlags flags={last.flags} /> · <DateOrTime when={last.when} />
    </span>
  );
}

function AppFacts({ app }: { app: AppStatus }) {
  const refusal = REFUSALS.find((code) => code === app.refusal);
  return (
    <>
      {app.skipped === 0 ? null : <span>{t('apps.skipped', { number: numberText(app.skipped) })}</span>}
      {app.thinned === undefined ? null : (
        <span>
          {t('apps.thinned', { time: minuteText(app.thinned.timeMs), number: numberText(app.thinned.count) })}
        </span>
      )}
      {app.waiting > 0 && app.isFailing ? <strong>{t('apps.stuck')}</strong> : null}
      {refusal === undefined ? null : <strong>{t(`apps.refusal.${refusal}`)}</strong>}
    </>
  );
}
