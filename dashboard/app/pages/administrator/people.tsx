import '../common/common.css';
import { useState } from 'preact/hooks';
import { EmptyState, Link, Literal, PageLayout, SelectField, Table, TextField } from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { matchesName } from '../../i18n/name-match.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { SHOW_MORE_COUNT, ShowMore } from '../common/show-more.tsx';
import { CallResult } from '../common/call-result.tsx';
import { roleText, StatusTag } from './status-tag.tsx';
import { actorLabel, ActorName } from './actor-name.tsx';
import { currentQuery } from '../../router/location.ts';
import { dateText } from '../../i18n/format.ts';

type Row = OutputOf<'administrator.listPeople'>['people'][number];

const ROLES = ['', 'patient', 'doctor', 'staff', 'researcher', 'auditor', 'administrator'] as const;
const STATES = ['', 'pending', 'active', 'suspended', 'refused'] as const;

/** All people of the institution, whatever the outcome of their application. */
export function Page() {
  const asked = new URLSearchParams(currentQuery.value);
  const [role, setRole] = useState(ROLES.find((each) => each === asked.get('role')) ?? '');
  const [state, setState] = useState(STATES.find((each) => each === asked.get('state')) ?? '');
  const [text, setText] = useState('');
  const [limit, setLimit] = useState(SHOW_MORE_COUNT);
  // Filtering by name or state needs the full list.
  const people = useCall('administrator.listPeople', {
    role,
    limit: `${text.trim()}${state}` === '' ? limit : null,
  });
  return (
    <PageLayout isWide title={t('administrator.people.title')} lead={t('administrator.people.lead')}>
      <div class="filters" role="search">
        <TextField
          name="people-text"
          type="search"
          label={t('administrator.people.search')}
          value={text}
          onInput={setText}
        />
        <SelectField
          name="people-role"
          label={t('administrator.column.role')}
          value={role}
          onChange={setRole}
          options={ROLES.map((each) => ({
            value: each,
            label: each === '' ? t('administrator.people.all') : roleText(each),
          }))}
        />
        <SelectField
          name="people-state"
          label={t('administrator.column.state')}
          value={state}
          onChange={setState}
          options={STATES.map((value) => ({ value, label: t(`administrator.state.${value || 'any'}`) }))}
        />
      </div>
      <CallResult state={people} what={t('administrator.reading')}>
        {({ people: all, older }) => (
          <>
            <Found all={all.filter((one) => state === '' || one.state === state)} older={older} text={text} />
            <ShowMore older={older} onMore={() => setLimit(limit + SHOW_MORE_COUNT)} />
          </>
        )}
      </CallResult>
    </PageLayout>
  );
}

/** Sort people without a name last. */
const byName = (a: Row, b: Row): number =>
  Number(a.name === '') - Number(b.name === '') || a.name.localeCompare(b.name);

function Found({ all, older, text }: { all: readonly Row[]; older: number; text: string }) {
  const wanted = text.trim().toLowerCase();
  const found = all.filter((one) => matchesName(actorLabel(one), text) || one.id.startsWith(wanted));
  if (found.length === 0) {
    return <EmptyState {...titleAndText('administrator.people.empty')} />;
  }
  return (
    <Table
      caption={t('administrator.people.caption', { count: found.length + (wanted === '' ? older : 0) })}
      // Keep the newest first while the list is partial, since a partial alphabetical list would look
      // complete.
      rows={older === 0 ? found.toSorted(byName) : found}
      pageSize={Number.MAX_SAFE_INTEGER}
      keyOf={({ id }) => id}
      columns={[
        {
          label: t('administrator.column.name'),
          isHead: true,
          sort: (one) => actorLabel(one).toLowerCase(),
          cell: (one) => (
            <Link to={`/administrator/people/${one.id}`}>
              <ActorName {...one} />
            </Link>
          ),
        },
        {
          label: t('administrator.column.role'),
          sort: ({ role: own }) => own,
          cell: (one) => roleText(one.role),
        },
        {
          label: t('administrator.column.state'),
          sort: ({ state }) => state,
          cell: ({ state }) => <StatusTag state={state} />,
        },
        {
          label: t('administrator.column.applied'),
          sort: ({ registeredAtMs }) => registeredAtMs,
          cell: ({ registeredAtMs }) => <Literal>{dateText(registeredAtMs)}</Literal>,
        },
      ]}
    />
  );
}
