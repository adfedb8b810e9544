import { useEffect, useRef, useState } from 'preact/hooks';
import type { AppKind, AppStatus } from '#client/sdk';
import {
  Button,
  CopyCode,
  ErrorSummary,
  fieldErrorIf,
  Notice,
  Panel,
  QrCode,
  RadiosField,
  SubmitRow,
  type FieldError,
} from '../../design/index.ts';
import { minuteText } from '../../i18n/format.ts';
import { t } from '../../i18n/translate.ts';
import { useAction } from '../../state/use-action.ts';
import type { ConnectedApp, DeviceRow } from '../../worker/patient/devices.ts';
import { ActionStatus } from '../common/action-status.tsx';
import { textFor } from './ward-text.ts';

const APPS: readonly AppKind[] = ['health-auto-export', 'health-connect', 'nightscout'];

interface ConnectAppProps {
  patient: string;
  devices: readonly DeviceRow[];
  apps: readonly AppStatus[];
  onConnected: () => void;
}

/** Connects a phone app to the institution's gateway, and shows its address once. */
export function ConnectApp({ patient, devices, apps, onConnected }: ConnectAppProps) {
  const connect = useAction('patient.connectApp');
  const [app, setApp] = useState<AppKind>();
  const [outcome, setOutcome] = useState<ConnectedApp>();
  const [problems, setProblems] = useState<FieldError[]>([]);
  const send = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault();
    setProblems(fieldErrorIf(app === undefined, 'phone-app', t('apps.choose.wrong')));
    if (app === undefined) return;
    setOutcome(undefined);
    setOutcome(await connect.run({ patient, app }));
    onConnected();
  };
  const isRevoked = (device: string): boolean =>
    devices.some(({ id, status }) => id === device && status === 'revoked');
  return (
    <Panel title={t('apps.title')}>
      {outcome?.kind === 'connected' && !isRevoked(outcome.device) ? (
        <Address
          {...outcome}
          status={apps.find(({ device }) => device === outcome.device)}
          onDone={() => setOutcome(undefined)}
        />
      ) : (
        <form noValidate onSubmit={(event) => void send(event)}>
          <ErrorSummary problems={problems} />
          <p>{t('apps.intro')}</p>
          <RadiosField
            name="phone-app"
            label={t('apps.choose')}
            problems={problems}
            value={app}
            onChange={setApp}
            choices={APPS.map((value) => ({
              value,
              label: t(`apps.name.${value}`),
              hint: t(`apps.hint.${value}`),
            }))}
          />
          <p>{textFor(patient, 'apps.sees')}</p>
          <p>{textFor(patient, 'apps.late')}</p>
          {outcome === undefined || outcome.kind === 'connected' ? null : (
            <Notice tone="halt" text={t(`apps.failed.${outcome.kind}`)} />
          )}
          <ActionStatus of={connect} working={t('design.commit.waiting')} />
          <SubmitRow label={t('apps.agree')} isBusy={connect.isRunning} />
        </form>
      )}
    </Panel>
  );
}

export const lastReadingText = ({ lastReadingMs }: AppStatus): string =>
  lastReadingMs === null ? t('apps.last.none') : t('apps.last', { time: minuteText(lastReadingMs) });

function Address({
  app,
  address,
  status,
  onDone,
}: {
  app: AppKind;
  address: string;
  status: AppStatus | undefined;
  onDone: () => void;
}) {
  const heading = useRef<HTMLHeadingElement>(null);
  useEffect(() => heading.current?.focus(), []);
  return (
    <div class="stack">
      <h3 ref={heading} tabIndex={-1}>
        {t('apps.address.title', { app: t(`apps.name.${app}`) })}
      </h3>
      <p>{t(`apps.steps.${app}`)}</p>
      <CopyCode code={address} label={t('apps.address')} />
      {/* The scanner in xDrip+ expects the address inside its own settings. */}
      <QrCode text={app === 'nightscout' ? JSON.stringify({ rest: { endpoint: [address] } }) : address} />
      <p>{t('apps.address.private')}</p>
      <p role="status">{status === undefined ? t('apps.last.asking') : lastReadingText(status)}</p>
      <div class="actions">
        <Button kind="secondary" onClick={onDone}>
          {t('apps.done')}
        </Button>
      </div>
    </div>
  );
}
