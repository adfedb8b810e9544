import { useState } from 'preact/hooks';
import {
  CopyCode,
  fieldErrorIf,
  Form,
  Notice,
  Panel,
  RadiosField,
  SubmitRow,
  type FieldError,
} from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { useAction } from '../../state/use-action.ts';
import { useCall } from '../../state/use-call.ts';
import { ActionStatus } from '../common/action-status.tsx';
import { LoadFailure } from '../common/load-failure.tsx';

/** Lets a suspended patient ask for another institution, once hers has left and can no longer reinstate her. */
export function StrandedMove({ patient }: { patient: string }) {
  const state = useCall('patient.getInstitution', undefined);
  const move = useAction('patient.requestMove');
  const [home, setHome] = useState<string>();
  const [problems, setProblems] = useState<FieldError[]>([]);
  if (state.kind !== 'ready') return state.kind === 'failed' ? <LoadFailure of={state} /> : null;
  const { isStranded, others, pendingMove } = state.value;
  if (!isStranded) return null;
  const submit = async (): Promise<void> => {
    setProblems(fieldErrorIf(home === undefined, 'home', t('ties.moving.choose.missing')));
    if (home !== undefined && (await move.run({ home })) !== undefined) state.reload();
  };
  return (
    <Panel title={t('ties.moving.home.left', { name: state.value.home.name })}>
      <p>{t('ties.moving.suspended')}</p>
      {pendingMove === null ? null : (
        <Notice
          tone="wait"
          title={t('ties.moving.waiting', { name: pendingMove.name })}
          text={t('ties.moving.waiting.next', { name: pendingMove.name })}
        >
          <p>{t('ties.moving.suspended.number')}</p>
          <CopyCode code={patient} label={t('ties.moving.suspended.number')} />
        </Notice>
      )}
      <Form onSubmit={submit} problems={problems}>
        <RadiosField
          name="home"
          label={t('ties.moving.choose')}
          value={home}
          onChange={setHome}
          choices={others.map(({ id, name }) => ({ value: id, label: name }))}
        />
        <ActionStatus of={move} working={t('ties.moving.working')} />
        <SubmitRow label={t('ties.moving.submit')} isBusy={move.isRunning} />
      </Form>
    </Panel>
  );
}
