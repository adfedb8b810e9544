import { useState } from 'preact/hooks';
import {
  Button,
  EmptyState,
  LevelTag,
  Link,
  Literal,
  Notice,
  PageLayout,
  Table,
  TextField,
} from '../../design/index.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import { urgentAlerts } from '../../state/worklist.ts';
import type { WardBanner } from '../../worker/team/ward-banners.ts';
import { CallResult } from '../common/call-result.tsx';
import { PersonName } from '../common/person-name.tsx';
import { CareEnd } from './care-teams.tsx';
import { OwnTeam } from './own-team.tsx';
import { Roster } from './roster.tsx';
import { RosterMatches } from './roster-search.tsx';
import { navigate } from '../../router/location.ts';
import { PatientSearch } from '../common/patient-search.tsx';

/** The patients of a ward or a practice, a page at a time. */
export function Page() {
  return (
    <PageLayout title={t('team.list.title')} isWide>
      <OwnTeam>
        {(team, _, { isReceptionist, hasRoster }) => (
          <>
            <p class="soft">{t(isReceptionist ? 'team.roster.lead' : 'team.list.lead')}</p>
            {isReceptionist ? (
              <Roster team={team} />
            ) : (
              <Searchable key={team} team={team} hasRoster={hasRoster} />
            )}
          </>
        )}
      </OwnTeam>
    </PageLayout>
  );
}

/** Without a roster, the names of patients on other pages are unknown, so only the network can find them. */
function Searchable({ team, hasRoster }: { team: string; hasRoster: boolean }) {
  const [query, setQuery] = useState('');
  const isSearching = query.trim() !== '';
  return (
    <>
      {hasRoster ? (
        <div class="filters" role="search">
          <TextField
            name="roster-search"
            type="search"
            label={t('team.roster.search')}
            value={query}
            onInput={setQuery}
          />
        </div>
      ) : (
        <div>
          <PatientSearch onFound={({ id }) => navigate(`/doctor/patients/${id}`)} />
        </div>
      )}
      {isSearching ? <RosterMatches team={team} query={query} /> : null}
      <div class={isSearching ? undefined : 'stack'} hidden={isSearching}>
        <Patients team={team} />
      </div>
    </>
  );
}

function Patients({ team }: { team: string }) {
  const [wanted, setWanted] = useState(1);
  const state = useCall('team.patients', { team, page: wanted });
  const urgent = new Set(urgentAlerts.value.map(({ chart }) => chart.patient));
  return (
    <CallResult state={state}>
      {({ rows, page, pages, ending }) =>
        rows.length === 0 ? (
          <EmptyState title={t('team.list.none')} />
        ) : (
          <>
            {ending === 0 ? null : <Notice tone="wait" text={t('team.list.ending', { patients: ending })} />}
            <Table
              caption={t('team.list.title')}
              isCaptionHidden
              rows={rows}
              keyOf={({ id }) => id}
              columns={[
                {
                  label: t('doctor.column.patient'),
                  isHead: true,
                  sort: ({ banner }) => banner.name,
                  cell: ({ id, banner }) => (
                    <div>
                      <Link to={`/doctor/patients/${id}`}>
                        <PersonName name={banner.name} id={id} />
                      </Link>{' '}
                      {urgent.has(id) ? <LevelTag level="urgent" /> : null}
                      <div class="soft small sentence">{listText(banner.identity.map(formatPhrase))}</div>
                    </div>
                  ),
                },
                {
                  label: formatPhrase({ word: 'section.allergies' }),
                  cell: ({ banner }) => <Allergies {...banner} />,
                },
                { label: t('team.until'), cell: (row) => <CareEnd {...row} /> },
              ]}
            />
            {pages === 1 ? null : (
              <div class="actions">
                <Button kind="secondary" disabled={page === 1} onClick={() => setWanted(page - 1)}>
                  {t('team.list.previous')}
                </Button>
                <span>{t('team.list.page', { page, pages })}</span>
                <Button kind="secondary" disabled={page === pages} onClick={() => setWanted(page + 1)}>
                  {t('team.list.next')}
                </Button>
              </div>
            )}
          </>
        )
      }
    </CallResult>
  );
}

/** As in the chart's banner, a record that was not read in full never says "none". */
function Allergies({ allergies, allergyNotes, noAllergies, omittedAllergies, gap }: WardBanner) {
  const absence = gap === null ? formatPhrase(noAllergies) : t(`clinical.gap.${gap}`);
  return (
    <div>
      {allergies.length === 0 ? (
        absence
      ) : (
        <strong>
          <Literal>{listText(allergies.map(formatPhrase), '; ')}</Literal>
        </strong>
      )}
      {allergyNotes.length === 0 ? null : <div>{listText(allergyNotes.map(formatPhrase), '; ')}</div>}
      {gap === null || allergies.length === 0 ? null : (
        <div class="soft small">{t(`clinical.gap.rest.${gap}`)}</div>
      )}
      {omittedAllergies === '' ? null : <div class="soft small">{formatPhrase(omittedAllergies)}</div>}
    </div>
  );
}
