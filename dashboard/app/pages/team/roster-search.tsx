import { EmptyState, LevelTag, Link, Literal, Table } from '../../design/index.ts';
import { matchesName } from '../../i18n/name-match.ts';
import { t } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import { urgentAlerts } from '../../state/worklist.ts';
import type { RosterRow } from '../../worker/team/roster.ts';
import { CallResult } from '../common/call-result.tsx';
import { CareEnd } from './care-teams.tsx';
import { identityOf, nameOf } from './roster.tsx';

/**
 * The patients of one team, or of all the clinician's teams, who match what she typed. It searches the roster on this device,
 * so it opens no record. `listed` are patients that the page has found already.
 */
export function RosterMatches(props: { team?: string; query: string; listed?: readonly string[] }) {
  const { team, query, listed = [] } = props;
  const state = useCall('team.roster', team === undefined ? {} : { team });
  return (
    <CallResult state={state}>
      {(all) => {
        const others = [...new Map(all.map((row) => [row.id, row])).values()].filter(
          ({ id }) => !listed.includes(id),
        );
        const found = others.filter(
          ({ details }) => details !== null && matchesName(Object.values(details).join(' '), query),
        );
        const unnamed = others.filter(({ details }) => details === null).length;
        return (
          <>
            <div role="status" class="stack">
              {found.length + listed.length === 0 ? (
                <EmptyState title={t('doctor.patients.unfound')} />
              ) : null}
              {unnamed === 0 ? null : (
                <p class="soft">
                  {t('team.search.unnamed', { patients: unnamed })}{' '}
                  <Link to="/doctor/team">{t('team.search.add-names')}</Link>
                </p>
              )}
            </div>
            {found.length === 0 ? null : <Matches rows={found} isTitled={team === undefined} />}
          </>
        );
      }}
    </CallResult>
  );
}

function Matches({ rows, isTitled }: { rows: readonly RosterRow[]; isTitled: boolean }) {
  const urgent = new Set(urgentAlerts.value.map(({ chart }) => chart.patient));
  return (
    <Table
      caption={t('team.list.title')}
      isCaptionHidden={!isTitled}
      rows={rows}
      keyOf={({ id }) => id}
      columns={[
        {
          label: t('doctor.column.patient'),
          isHead: true,
          cell: (row) => (
            <div>
              <Link to={`/doctor/patients/${row.id}`}>
                <Literal>{nameOf(row)}</Literal>
              </Link>{' '}
              {urgent.has(row.id) ? <LevelTag level="urgent" /> : null}
              <div class="soft small">
                <Literal>{identityOf(row)}</Literal>
              </div>
            </div>
          ),
        },
        { label: t('team.until'), cell: (row) => <CareEnd {...row} /> },
      ]}
    />
  );
}
