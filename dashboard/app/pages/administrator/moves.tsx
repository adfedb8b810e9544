import { Link, Literal, Page as Frame, Panel, Table, Time } from '../../design/index.ts';
import type { PageProps } from '../../router/route.ts';
import { useCall } from '../../state/use-call.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { t } from '../../i18n/translate.ts';
import { CallResult } from '../common/call-result.tsx';
import { MovePage } from './review-move.tsx';
import { BlockTime } from '../common/block-time.tsx';
import { ActorName } from './actor-name.tsx';

type Line = OutputOf<'administrator.moves'>['coming'][number];

/** All of them, or one. */
export function Page({ parameters }: PageProps) {
  const id = parameters['id'];
  return id === undefined ? <MovesPage /> : <MovePage id={id} />;
}

/** Patients between two institutions, one of them the administrator's. */
function MovesPage() {
  const moves = useCall('administrator.moves', undefined);
  return (
    <Frame isWide title={t('administrator.moves.title')} lead={t('administrator.moves.lead')}>
      <CallResult state={moves} what={t('administrator.reading')}>
        {({ coming, leaving }) => (
          <>
            <Panel title={t('administrator.moves.coming')}>
              <Moves lines={coming} way="coming" />
            </Panel>
            <Panel title={t('administrator.moves.leaving')}>
              <Moves lines={leaving} way="leaving" />
              <p class="soft">{t('administrator.moves.leaving.text')}</p>
            </Panel>
          </>
        )}
      </CallResult>
    </Frame>
  );
}

function Moves({ lines, way }: { lines: readonly Line[]; way: 'coming' | 'leaving' }) {
  const isComing = way === 'coming';
  if (lines.length === 0) return <p class="soft">{t(`administrator.moves.${way}.none`)}</p>;
  return (
    <Table
      caption={t(`administrator.moves.${way}`)}
      isCaptionHidden
      rows={lines}
      keyOf={({ id }) => id}
      columns={[
        {
          id: 'name',
          label: t('administrator.column.name'),
          isHead: true,
          cell: ({ id, name }) => (
            <Link to={`/administrator/${isComing ? 'moves' : 'people'}/${id}`}>
              <ActorName id={id} name={name} role="patient" />
            </Link>
          ),
        },
        {
          id: 'institution',
          label: t(isComing ? 'administrator.moves.from' : 'administrator.moves.to'),
          cell: ({ institution }) => <Literal>{institution}</Literal>,
        },
        {
          id: 'since',
          label: t('administrator.moves.since'),
          sort: ({ height }) => height,
          cell: ({ askedMs }) => <BlockTime atMs={askedMs} />,
        },
        {
          id: 'due',
          label: t('administrator.moves.due'),
          sort: ({ receiveFromMs }) => receiveFromMs,
          cell: ({ isDue, receiveFromMs }) =>
            isDue ? t(`administrator.moves.due.${isComing ? 'now' : 'left'}`) : <Time atMs={receiveFromMs} />,
        },
      ]}
    />
  );
}
