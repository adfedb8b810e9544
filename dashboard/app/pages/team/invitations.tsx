import { Button, CommitNotice, Notice } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import { useConfirmation } from '../../state/use-confirmation.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { ConfirmDialog } from '../common/confirm-dialog.tsx';
import { LoadFailure } from '../common/load-failure.tsx';

type Invitation = OutputOf<'team.listInvitations'>[number];

const namesOf = ({ team, archive }: Invitation) => ({ team: team.name, archive: archive.name });

/** Asks a doctor whom somebody added to a team whether its archive may keep her work for other patients. */
export function TeamInvitations() {
  const state = useCall('team.listInvitations', undefined);
  const { asked, ask, height, onClose, onDone } = useConfirmation<Invitation>(state.reload);
  if (state.kind !== 'ready') return state.kind === 'failed' ? <LoadFailure of={state} /> : null;
  return (
    <>
      {height === undefined ? null : <CommitNotice height={height} />}
      {state.value.map((one) => (
        <Notice
          key={one.team.id}
          tone="wait"
          title={t('archive.invited', namesOf(one))}
          text={t('archive.invited.text', namesOf(one))}
        >
          <Button onClick={() => ask(one)}>{t('archive.invited.accept')}</Button>
        </Notice>
      ))}
      {asked === undefined ? null : (
        <ConfirmDialog
          title={t('archive.invited', namesOf(asked))}
          call="team.accept"
          input={{ team: asked.team.id }}
          action={t('archive.invited.accept')}
          kind="primary"
          onClose={onClose}
          onDone={onDone}
        >
          <p>{t('archive.invited.accept.text', namesOf(asked))}</p>
        </ConfirmDialog>
      )}
    </>
  );
}
