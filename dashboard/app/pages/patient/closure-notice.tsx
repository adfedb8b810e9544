import { useState } from 'preact/hooks';
import { Button, Link, Notice } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { patientBase } from '../../router/profile-paths.ts';
import { useAction } from '../../state/use-action.ts';
import { useCall, type CallState } from '../../state/use-call.ts';
import type { ClosureView } from '../../worker/patient/closure.ts';
import { ActionStatus } from '../common/action-status.tsx';
import { ConfirmDialog } from '../common/confirm-dialog.tsx';
import { LoadFailure } from '../common/load-failure.tsx';
import { textFor } from './ward-text.ts';

interface Props<Kind> {
  view: Extract<ClosureView, { kind: Kind }>;
  ward: string;
  /** Adds the ward's name to a title, on a page that is not hers. */
  titled: (title: string) => string;
  onChange: () => void;
}

interface NoticeProps {
  ward?: string;
  name?: string;
  /** Leaves out the offers that follow a reopening. */
  isClosedOnly?: boolean;
}

/** Tells the patient, or the guardian of `ward`, that the record is closed. After a reopening, it offers what the closure ended. */
export function ClosureNotice(props: NoticeProps) {
  return <ClosureStatus {...props} state={useCall('patient.getClosure', { patient: props.ward ?? '' })} />;
}

export function ClosureStatus({
  state,
  ward = '',
  name,
  isClosedOnly,
}: NoticeProps & { state: CallState<ClosureView> }) {
  if (state.kind === 'failed') return <LoadFailure of={state} />;
  if (state.kind === 'loading' || state.value === null) return null;
  const titled = (title: string): string => (name === undefined ? title : t('ward.titled', { name, title }));
  const shared = { ward, titled, onChange: state.reload };
  if (state.value.kind === 'closed') return <Closed view={state.value} {...shared} />;
  return isClosedOnly ? null : <Reopened view={state.value} {...shared} />;
}

function Closed({ view: { reason, home, reopening }, ward, titled, onChange }: Props<'closed'>) {
  const [isOpen, setOpen] = useState(false);
  return (
    <Notice tone="halt" title={titled(textFor(ward, 'closure.title'))}>
      <p>
        {textFor(ward, `closure.${reason}`)} {t('closure.effect')}
      </p>
      <p role="status">{textFor(ward, `closure.${reopening}`, { home })}</p>
      {reopening === 'possible' ? (
        <div class="actions">
          <Button label={titled(t('closure.ask'))} onClick={() => setOpen(true)}>
            {t('closure.ask')}
          </Button>
        </div>
      ) : null}
      {reopening === 'needs-move' && ward === '' ? (
        <p>
          <Link to="/account/institution">{t('ties.moving.begin')}</Link>
        </p>
      ) : null}
      {isOpen ? (
        <ConfirmDialog
          title={titled(t('closure.ask'))}
          call="patient.requestReopening"
          input={{ patient: ward }}
          action={t('closure.ask.action')}
          kind="primary"
          onClose={() => setOpen(false)}
          onDone={onChange}
        >
          <p>{t('closure.ask.text', { home })}</p>
          {reason === 'duplicate' ? <p>{t('closure.ask.copies')}</p> : null}
        </ConfirmDialog>
      ) : null}
    </Notice>
  );
}

function Reopened({ view, ward, titled, onChange }: Props<'reopened'>) {
  const dismiss = useAction('patient.dismissReopening');
  const base = patientBase(ward);
  return (
    <Notice tone="wait" title={titled(textFor(ward, 'closure.reopened'))}>
      {view.needsCard ? <p>{t('closure.reopened.card')}</p> : null}
      {view.needsEmergencyAccess ? <p>{t('closure.reopened.emergency')}</p> : null}
      <div class="actions">
        {view.needsCard ? (
          <Link kind="secondary" to={ward === '' ? '/patient/card' : `${base}/account`}>
            {t('desk.offer.action')}
          </Link>
        ) : null}
        {view.needsEmergencyAccess ? (
          <Link kind="secondary" to={`${base}/emergency`}>
            {t('patient.home.start.emergency')}
          </Link>
        ) : null}
        <Button
          kind="quiet"
          isBusy={dismiss.isRunning}
          onClick={() => void dismiss.run({ patient: ward, height: view.height }).then(onChange)}
        >
          {t('team.card-use.seen')}
        </Button>
      </div>
      <ActionStatus of={dismiss} />
    </Notice>
  );
}
