/** A team's archive: on its page with the lead's consent, in its form, and in the administrators' list. */
import { useState } from 'preact/hooks';
import { Button, Literal, Notice, Panel, SelectField, Tag } from '../../design/index.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import type { OutputOf } from '../../worker/calls.ts';
import type { TeamName } from '../../worker/team/teams.ts';
import { CallResult } from '../common/call-result.tsx';
import { ConfirmDialog } from '../common/confirm-dialog.tsx';
import { LoadFailure } from '../common/load-failure.tsx';
import { personNameText } from '../common/name-text.ts';
import { shortId } from '../common/person-name.tsx';

type Archives = OutputOf<'team.listArchives'>;

export function TeamArchive({ team }: { team: string }) {
  const state = useCall('team.getArchive', { team });
  // The dialog keeps the archive that it showed, whatever the administrators propose meanwhile.
  const [shown, setShown] = useState<TeamName>();
  if (state.kind !== 'ready') return state.kind === 'failed' ? <LoadFailure of={state} /> : null;
  const { archive, asked, isLead } = state.value;
  return (
    <>
      {asked === null ? null : (
        <Notice
          tone="wait"
          title={t('archive.team.asked', { name: asked.name })}
          text={t('archive.team.asked.text')}
        >
          {isLead ? <Button onClick={() => setShown(asked)}>{t('archive.agree')}</Button> : null}
        </Notice>
      )}
      {archive === null && asked !== null ? null : (
        <p>{archive === null ? t('archive.team.none') : t('archive.team.named', { name: archive.name })}</p>
      )}
      {shown && (
        <ConfirmDialog
          title={t('archive.agree')}
          call="team.agreeToArchive"
          input={{ team, archive: shown.id }}
          action={t('archive.agree')}
          kind="primary"
          onClose={() => setShown(undefined)}
          onDone={state.reload}
        >
          <p>{t('archive.agree.text', { name: `${shown.name} (${shortId(shown.id)})` })}</p>
        </ConfirmDialog>
      )}
    </>
  );
}

const UNANSWERED = 'unanswered';

/** @param props.value undefined while the team's present archive is unchanged, or a new team's is not chosen yet */
export function ArchiveField(props: {
  /** Empty for a new team. */
  team: string;
  value: string | undefined;
  onChange: (archive: string | undefined) => void;
}) {
  const state = useCall('team.listArchives', undefined);
  const isNew = props.team === '';
  return (
    <CallResult state={state}>
      {({ teams }) => (
        <SelectField
          name="archive"
          label={t('archive.title')}
          hint={[
            t('archive.field.hint'),
            t('archive.field.loss'),
            ...(isNew ? [t('archive.field.self')] : []),
          ].join(' ')}
          value={
            props.value ?? (isNew ? UNANSWERED : (teams.find(({ id }) => id === props.team)?.archive ?? ''))
          }
          onChange={(archive) => props.onChange(archive === UNANSWERED ? undefined : archive)}
          options={[
            ...(isNew ? [{ value: UNANSWERED, label: t('archive.field.choose') }] : []),
            { value: '', label: t('archive.none') },
            ...teams
              .filter(({ hasKey }) => hasKey)
              .map(({ id, name }) => ({ value: id, label: name, isLiteral: true })),
          ]}
        />
      )}
    </CallResult>
  );
}

export function ArchiveCell({ team, archives: { teams } }: { team: string; archives: Archives }) {
  const { archive = '', isAgreed = false } = teams.find(({ id }) => id === team) ?? {};
  if (archive === '') return <Tag tone="wait">{t('archive.none')}</Tag>;
  return (
    <span>
      <Literal>{teams.find(({ id }) => id === archive)?.name ?? shortId(archive)}</Literal>{' '}
      {isAgreed ? null : <Tag tone="wait">{t('archive.awaited')}</Tag>}
    </span>
  );
}

export function DoctorsWithoutArchive({ doctors, moreDoctors }: Archives) {
  return doctors.length === 0 ? null : (
    <Panel title={t('archive.doctors.title')}>
      <p>{t('archive.doctors.text')}</p>
      <p>
        <Literal>{listText(doctors.map(({ name, id }) => personNameText(name, id)))}</Literal>
      </p>
      {moreDoctors === 0 ? null : <p>{t('archive.doctors.more', { number: moreDoctors })}</p>}
    </Panel>
  );
}
