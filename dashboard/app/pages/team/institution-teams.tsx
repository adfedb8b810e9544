import { EmptyState, Link, Literal, PageLayout, Table, Tag } from '../../design/index.ts';
import { numberText } from '../../i18n/format.ts';
import { listText } from '../../i18n/locale.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import { CallResult } from '../common/call-result.tsx';
import { personNameText } from '../common/name-text.ts';
import { ArchiveCell, DoctorsWithoutArchive } from './archive.tsx';

/** Lists the teams of the administrator's institution. */
export function Page() {
  const state = useCall('team.listInstitutionTeams', undefined);
  const archives = useCall('team.listArchives', undefined);
  const actions =
    state.kind === 'ready' && state.value.isAvailable ? (
      <Link to="/administrator/teams/new" kind="primary" icon="add">
        {t('team.create')}
      </Link>
    ) : undefined;
  return (
    <PageLayout title={t('team.care.title')} lead={t('team.institution.lead')} actions={actions} isWide>
      <CallResult state={state}>
        {({ teams, isAvailable }) =>
          teams.length === 0 ? (
            <EmptyState {...titleAndText(isAvailable ? 'team.institution.none' : 'team.institution.off')} />
          ) : (
            <Table
              caption={t('team.care.title')}
              isCaptionHidden
              rows={teams}
              keyOf={({ id }) => id}
              columns={[
                {
                  label: t('team.name'),
                  isHead: true,
                  cell: ({ id, name }) => (
                    <Link to={`/administrator/teams/${id}`}>
                      <Literal>{name}</Literal>
                    </Link>
                  ),
                },
                { label: t('team.scope'), cell: ({ scope }) => t(`team.scope.${scope}`) },
                {
                  label: t('team.leads'),
                  cell: ({ leads }) =>
                    leads.length === 0 ? (
                      <Tag tone="halt">{t('team.leads.none')}</Tag>
                    ) : (
                      <Literal>{listText(leads.map(({ name, id }) => personNameText(name, id)))}</Literal>
                    ),
                },
                {
                  label: t('team.members.title'),
                  cell: ({ members, canTakePatients }) => (
                    <span>
                      <Literal>{numberText(members)}</Literal>{' '}
                      {canTakePatients ? null : <Tag tone="wait">{t('team.not-ready')}</Tag>}
                    </span>
                  ),
                },
                {
                  label: t('archive.title'),
                  cell: ({ id }) =>
                    archives.kind === 'ready' ? <ArchiveCell team={id} archives={archives.value} /> : null,
                },
              ]}
            />
          )
        }
      </CallResult>
      <CallResult state={archives}>{(view) => <DoctorsWithoutArchive {...view} />}</CallResult>
    </PageLayout>
  );
}
