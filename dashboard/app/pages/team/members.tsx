import { useState } from 'preact/hooks';
import { PageLayout, SelectField, Table, Tag, type DataTableColumn } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { CallResult } from '../common/call-result.tsx';
import { PersonName, shortId } from '../common/person-name.tsx';
import { ConfirmButton } from './confirm-button.tsx';
import { KeyNotices } from './key-notices.tsx';
import { OwnTeam } from './own-team.tsx';

/** A team's members. A lead adds, promotes and removes them. */
export function Page() {
  return (
    <PageLayout title={t('team.members.title')} isWide>
      <OwnTeam>{(team, reload) => <Members team={team} onChanged={reload} />}</OwnTeam>
    </PageLayout>
  );
}

export function Members({ team, onChanged }: { team: string; onChanged: () => void }) {
  const state = useCall('team.members', { team });
  const [chosen, setChosen] = useState('');
  const onDone = (): void => {
    setChosen('');
    state.reload();
    onChanged();
  };
  const actions = (canPromote: boolean): DataTableColumn<OutputOf<'team.members'>['members'][number]> => ({
    label: t('team.actions'),
    cell: (member) => (
      <div class="actions">
        <ConfirmButton
          action="remove"
          subject={member}
          call="team.remove-member"
          input={{ team, person: member.id }}
          onDone={onDone}
        />
        {member.isLead || !canPromote ? null : (
          <ConfirmButton
            action="promote"
            subject={member}
            call="team.add-member"
            input={{ team, person: member.id, isLead: true }}
            onDone={onDone}
          />
        )}
      </div>
    ),
  });
  return (
    <CallResult state={state}>
      {({ members, candidates, canManage, canRemove, renewal, earlierKeyHolders }) => {
        const candidate = candidates.find(({ id }) => id === chosen);
        return (
          <>
            <KeyNotices renewal={renewal} earlierKeyHolders={earlierKeyHolders} />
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
                  cell: ({ role, isLead }) => (
                    <span>
                      {t(`shell.role.${role}`)} {isLead ? <Tag>{t('team.members.lead')}</Tag> : null}
                    </span>
                  ),
                },
                ...(canRemove ? [actions(canManage && renewal === null)] : []),
              ]}
            />
            {candidates.length === 0 || renewal !== null ? null : (
              <SelectField
                name="colleague"
                label={t('team.members.colleague')}
                value={chosen}
                onChange={setChosen}
                options={[
                  { value: '', label: t('team.choose') },
                  ...candidates.map(({ id, name }) => ({
                    value: id,
                    label: `${name} (${shortId(id)})`,
                    isLiteral: true,
                  })),
                ]}
              />
            )}
            {candidate === undefined ? null : (
              <div class="actions">
                <ConfirmButton
                  action="add"
                  subject={candidate}
                  call="team.add-member"
                  input={{ team, person: chosen, isLead: false }}
                  onDone={onDone}
                />
              </div>
            )}
          </>
        );
      }}
    </CallResult>
  );
}
