import { useState } from 'preact/hooks';
import {
  Button,
  Dialog,
  Notice,
  PageLayout,
  SelectField,
  Table,
  Tag,
  type DataTableColumn,
} from '../../design/index.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { CallResult } from '../common/call-result.tsx';
import { PersonName, shortId } from '../common/person-name.tsx';
import { TeamArchive } from './archive.tsx';
import { ConfirmButton } from './confirm-button.tsx';
import { JobButton } from './job-button.tsx';
import { KeyNotices } from './key-notices.tsx';
import { OwnTeam } from './own-team.tsx';
import { MissingNames } from './missing-names.tsx';
import { useOfferedPeople } from '../common/person-finder.tsx';

/** A team's members. A lead adds, promotes and removes them, and chooses the jobs of staff. */
export function Page() {
  return (
    <PageLayout title={t('team.members.title')} isWide>
      <OwnTeam>{(team, reload) => <Members team={team} onChanged={reload} />}</OwnTeam>
    </PageLayout>
  );
}

type MembersView = OutputOf<'team.getMembers'>;

export function Members({ team, onChanged }: { team: string; onChanged: () => void }) {
  const state = useCall('team.getMembers', { team });
  const onDone = (): void => {
    state.reload();
    onChanged();
  };
  return (
    <CallResult state={state}>
      {(view) => (
        <>
          <KeyNotices renewal={view.renewal} earlierKeyHolders={view.earlierKeyHolders} />
          {view.members.some(({ isLead, isSuspended }) => isLead && !isSuspended) ? null : (
            <Notice tone="wait" {...titleAndText('team.no-lead')} />
          )}
          <JobsNotice view={view} />
          <TeamArchive team={team} />
          <MemberTable team={team} view={view} onDone={onDone} />
          {view.renewal !== null ? null : <AddMember team={team} view={view} onDone={onDone} />}
          {view.canFillRoster ? <MissingNames team={team} /> : null}
        </>
      )}
    </CallResult>
  );
}

interface MembersProps {
  team: string;
  view: MembersView;
  onDone: () => void;
}

function MemberTable({ team, view, onDone }: MembersProps) {
  const { members, canManage, canRemove, hasJobs, hasNoSpare, renewal } = view;
  const canChange = canManage && renewal === null;
  const actions: DataTableColumn<MembersView['members'][number]> = {
    label: t('team.actions'),
    cell: (member) => (
      <div class="actions">
        {canChange && hasJobs && member.role === 'staff' ? (
          <JobButton team={team} person={member} onDone={onDone} />
        ) : null}
        {member.job !== 'receptionist' && hasNoSpare ? (
          <KeptMember name={member.name} />
        ) : (
          <ConfirmButton
            action="remove"
            subject={member}
            call="team.removeMember"
            input={{ team, person: member.id }}
            onDone={onDone}
          />
        )}
        {member.isLead || member.job === 'receptionist' || !canChange ? null : (
          <ConfirmButton
            action="promote"
            subject={member}
            call="team.addMember"
            input={{ team, person: member.id, isLead: true }}
            onDone={onDone}
          />
        )}
      </div>
    ),
  };
  return (
    <Table
      caption={t('team.members.title')}
      isCaptionHidden
      rows={members}
      keyOf={({ id }) => id}
      columns={[
        {
          label: t('team.members.name'),
          isHead: true,
          cell: ({ name, id }) => <PersonName name={name} id={id} />,
        },
        {
          label: t('team.members.role'),
          cell: ({ role, job, isLead, isSuspended }) => (
            <span>
              {t(role === 'doctor' || job === null ? `shell.role.${role}` : `team.job.${job}`)}{' '}
              {job === null && hasJobs ? <Tag tone="wait">{t('team.job.none')}</Tag> : null}{' '}
              {isLead ? <Tag>{t('team.members.lead')}</Tag> : null}{' '}
              {isSuspended ? <Tag tone="halt">{t('account.state.suspended')}</Tag> : null}
            </span>
          ),
        },
        ...(canRemove ? [actions] : []),
      ]}
    />
  );
}

/** Explains why one of the last two key holders cannot be removed. */
function KeptMember({ name }: { name: string }) {
  const [isOpen, setOpen] = useState(false);
  const title = `${t('team.remove')}: ${name}`;
  return (
    <>
      <Button kind="secondary" label={title} onClick={() => setOpen(true)}>
        {t('team.remove')}
      </Button>
      {isOpen ? (
        <Dialog isOpen title={title} closeLabel={t('design.cancel')} onClose={() => setOpen(false)}>
          <p>{t('team.remove.last', { name })}</p>
          <p>{t('team.remove.last.now')}</p>
        </Dialog>
      ) : null}
    </>
  );
}

function AddMember({ team, view: { candidates, hasJobs }, onDone }: MembersProps) {
  const [chosen, setChosen] = useState('');
  const { people, finder, isEmpty } = useOfferedPeople(candidates);
  if (isEmpty) return null;
  const candidate = people.find(({ id }) => id === chosen);
  const onAdded = (): void => {
    setChosen('');
    onDone();
  };
  return (
    <>
      <SelectField
        name="colleague"
        label={t('team.members.colleague')}
        value={chosen}
        onChange={setChosen}
        options={[
          { value: '', label: t('team.choose') },
          ...people.map(({ id, name }) => ({
            value: id,
            label: `${name} (${shortId(id)})`,
            isLiteral: true,
          })),
        ]}
      />
      {finder('colleague', ({ id }) => setChosen(id))}
      {candidate === undefined ? null : (
        <div class="actions">
          {candidate.role === 'staff' && hasJobs ? (
            <JobButton team={team} person={candidate} onDone={onAdded} />
          ) : (
            <ConfirmButton
              action="add"
              subject={candidate}
              call="team.addMember"
              input={{ team, person: chosen, isLead: false }}
              onDone={onAdded}
            />
          )}
        </div>
      )}
    </>
  );
}

function JobsNotice({ view: { members, canManage, hasJobs } }: { view: MembersView }) {
  if (!canManage) return null;
  if (!hasJobs) return <Notice {...titleAndText('team.job.off')} />;
  return members.some(({ job }) => job === null) ? (
    <Notice tone="wait" {...titleAndText('team.job.due')} />
  ) : null;
}
