import '../record/record.css';
import {
  Button,
  CommitNotice,
  EmptyState,
  Literal,
  Notice,
  PageLayout,
  Panel,
  Tag,
} from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import type { DeviceRow } from '../../worker/patient/devices.ts';
import { categoryNames } from '../../i18n/clinical-names.ts';
import { dateText } from '../../i18n/format.ts';
import { t } from '../../i18n/translate.ts';
import { EnrolDevice } from './enrol-device.tsx';
import { CallResult } from '../common/call-result.tsx';
import { monthRangeText } from '../sharing/share-period.ts';
import { useConfirmation } from '../../state/use-confirmation.ts';
import { ConfirmDialog } from '../common/confirm-dialog.tsx';
import type { PageProps } from '../../router/route.ts';
import { backToChart, chartLocation } from '../record/chart-location.ts';
import { RecordBanner } from '../record/record-banner.tsx';
import { textFor } from './ward-text.ts';

/** Lists a patient's wearables, for the patient, a guardian or a doctor. */
export function Page({ parameters }: PageProps) {
  const chart = chartLocation(parameters);
  const { patient } = chart.chartRef;
  const state = useCall('patient.listDevices', { patient });
  const { asked, ask, height, ...answer } = useConfirmation<string>(state.reload);
  const isDoctor = chart.reader === 'doctor';
  return (
    <PageLayout
      title={t('patient.devices.title')}
      lead={textFor(patient, 'patient.devices.lead')}
      {...(isDoctor && { back: backToChart(chart) })}
    >
      {isDoctor ? <RecordBanner patient={patient} /> : null}
      <CommitNotice height={height} />
      {patient !== '' && state.kind === 'failed' && state.error.code === 'no-access' ? (
        <Notice text={t('patient.devices.not-allowed')} />
      ) : (
        <CallResult state={state}>
          {(devices) => (
            <Panel title={textFor(patient, 'patient.devices.list')}>
              {devices.length === 0 ? (
                <EmptyState
                  title={t('patient.devices.empty')}
                  text={textFor(patient, 'patient.devices.empty.text')}
                />
              ) : (
                <ul class="lines">
                  {devices.map((device) => (
                    <Device key={device.id} device={device} onRevoke={() => ask(device.id)} />
                  ))}
                </ul>
              )}
            </Panel>
          )}
        </CallResult>
      )}
      {state.kind === 'failed' ? null : <EnrolDevice key={patient} patient={patient} onDone={state.reload} />}
      {asked === undefined ? null : (
        <ConfirmDialog
          title={t('patient.devices.revoke.title')}
          call="patient.revokeDevice"
          input={{ device: asked }}
          action={t('patient.devices.revoke')}
          {...answer}
        >
          <p>{textFor(patient, 'patient.devices.revoke.does')}</p>
        </ConfirmDialog>
      )}
    </PageLayout>
  );
}

function Device({ device, onRevoke }: { device: DeviceRow; onRevoke: () => void }) {
  const { id, status, categories, months, registeredMs } = device;
  const known = status === 'active' || status === 'revoked' ? status : undefined;
  return (
    <li>
      <span class="line-title">
        {t('patient.devices.one')} <Literal isCode>{`${id.slice(0, 4)} ${id.slice(4, 8)}`}</Literal>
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
      </span>
      {status === 'active' ? (
        <span class="actions">
          <Button
            kind="danger"
            onClick={onRevoke}
            label={`${t('patient.devices.revoke')}: ${id.slice(0, 16)}`}
          >
            {t('patient.devices.revoke')}
          </Button>
        </span>
      ) : null}
    </li>
  );
}
