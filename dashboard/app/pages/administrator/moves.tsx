import { Link, Literal, PageLayout, Panel, Table, Time } from '../../design/index.ts';
import type { PageProps } from '../../router/route.ts';
import { useCall } from '../../state/use-call.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { t } from '../../i18n/translate.ts';
import { CallResult } from '../common/call-result.tsx';
import { FindPatientToMove } from './request-move.tsx';
import { MovePage } from './review-move.tsx';
import { BlockTime } from '../common/block-time.tsx';
import { ActorName } from './actor-name.tsx';
import { useLimit } from '../common/show-more.tsx';

type Row = OutputOf<'administrator.listPendingMoves'>['coming'][number];

/** The list of moves, or a single move. */
export function Page({ parameters }: PageProps) {
  const id = parameters['id'];
  return id === undefined ? <MovesPage /> : <MovePage id={id} />;
}

/** Patients who are moving to or from the administrator's institution. */
function MovesPage() {
  const [limit, more] = useLimit();
  const moves = useCall('administrator.listPendingMoves', { limit });
  return (
    <PageLayout isWide title={t('administrator.moves.title')} lead={t('administrator.moves.lead')}>
      <CallResult state={moves} what={t('administrator.reading')}>
        {({ coming, leaving, older }) => (
          <>
            <Panel title={t('administrator.moves.coming')}>
              <Moves rows={coming} direction="coming" isWhole={older === 0} />
            </Panel>
            <Panel title={t('administrator.moves.leaving')}>
              <Moves rows={leaving} direction="leaving" isWhole={older === 0} />
              <p class="soft">{t('administrator.moves.leaving.text')}</p>
            </Panel>
            {more(older)}
          </>
        )}
      </CallResult>
      <FindPatientToMove />
    </PageLayout>
  );
}

function Moves({
  rows,
  direction,
  isWhole,
}: {
  isWhole: boolean;
  rows: readonly Row[];
  direction: 'coming' | 'leaving';
}) {
  const isComing = direction === 'coming';
  if (rows.length === 0)
    return (
      <p class="soft">
        {t(isWhole ? `administrator.moves.${direction}.none` : 'administrator.none-checked')}
      </p>
    );
  return (
    <Table
      caption={t(`administrator.moves.${direction}`)}
      isCaptionHidden
      rows={rows}
      keyOf={({ id }) => id}
      columns={[
        {
          label: t('administrator.column.name'),
          isHead: true,
          cell: ({ id, name }) => (
            <Link to={`/administrator/${isComing ? 'moves' : 'people'}/${id}`}>
              <ActorName id={id} name={name} role="patient" />
            </Link>
          ),
        },
        {
          label: t(isComing ? 'administrator.moves.from' : 'administrator.moves.to'),
          cell: ({ institution }) => <Literal>{institution}</Literal>,
        },
        {
          label: t('administrator.moves.since'),
          sort: ({ height }) => height,
          cell: ({ askedMs }) => <BlockTime atMs={askedMs} />,
        },
        {
          label: t('administrator.moves.due'),
          sort: ({ receiveFromMs }) => receiveFromMs,
          cell: ({ isDue, isStopped, receiveFromMs }) => {
            if (isStopped) return t('administrator.move.stopped');
            return isDue ? (
              t(`administrator.moves.due.${isComing ? 'now' : 'left'}`)
            ) : (
              <Time atMs={receiveFromMs} />
            );
          },
        },
      ]}
    />
  );
}
