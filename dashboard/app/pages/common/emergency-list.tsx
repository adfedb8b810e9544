import './common.css';
import {
  Button,
  CommitNotice,
  EmptyState,
  Literal,
  Panel,
  SummaryList,
  Tag,
  Time,
  type SummaryRow,
  type Tone,
} from '../../design/index.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { listText } from '../../i18n/locale.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { actorLabel, ActorName } from '../administrator/actor-name.tsx';
import { useConfirmation } from '../../state/use-confirmation.ts';
import { ConfirmDialog } from './confirm-dialog.tsx';
import { dateText } from '../../i18n/format.ts';
import { BlockTime } from './block-time.tsx';

type Row = OutputOf<'administrator.listEmergencies'>['rows'][number];
type Action = (typeof ACTIONS)[number];

const ACTIONS = ['countersign', 'end', 'justified', 'not-justified'] as const;

const PHASES = { waiting: 'busy', open: 'halt', lapsed: 'plain', over: 'plain' } as const satisfies Record<
  string,
  Tone
>;
const REASONS = ['ETREAT', 'BTG', 'DISASTER'] as const;
const HOUR_MS = 3_600_000;

const kindOf = (act: Action): 'danger' | 'primary' =>
  act === 'end' || act === 'not-justified' ? 'danger' : 'primary';
const isUrgent = ({ phase }: Row): boolean => phase === 'waiting' || phase === 'open';

/**
 * Lists emergency accesses with the user's available actions: pending and open ones first, then the newest.
 */
export function EmergencyList(props: {
  rows: readonly Row[];
  action: 'administrator.applyEmergencyAction' | 'auditor.applyEmergencyAction';
  onDone: () => void;
}) {
  const { rows, onDone } = props;
  const { asked, ask, height, ...answer } = useConfirmation<{ row: Row; act: Action }>(onDone);
  if (rows.length === 0) {
    return <EmptyState {...titleAndText('administrator.emergencies.empty')} />;
  }
  return (
    <>
      <CommitNotice height={height} />
      <div class="stack">
        {[...rows.filter(isUrgent), ...rows.filter((row) => !isUrgent(row))].map((row) => (
          <EmergencyItem key={row.id} row={row} onAsk={(what) => ask({ row, act: what })} />
        ))}
      </div>
      {asked === undefined ? null : (
        <ConfirmDialog
          title={t(`administrator.emergency.${asked.act}.title`)}
          call={props.action}
          input={{ id: asked.row.id, act: asked.act }}
          action={t(`administrator.emergency.${asked.act}`)}
          kind={kindOf(asked.act)}
          {...answer}
        >
          <p>
            <Parties row={asked.row} />
          </p>
          <p>{t(`administrator.emergency.${asked.act}.text`)}</p>
        </ConfirmDialog>
      )}
    </>
  );
}

function EmergencyItem({ row, onAsk }: { row: Row; onAsk: (act: Action) => void }) {
  const { may, phase } = row;
  const known = (Object.keys(PHASES) as (keyof typeof PHASES)[]).find((each) => each === phase) ?? 'over';
  return (
    <Panel>
      <div class="panel-head">
        <h2>
          <Parties row={row} />
        </h2>
        <Tag tone={PHASES[known]}>{t(`administrator.emergency.phase.${known}`)}</Tag>
      </div>
      <SummaryList rows={rowsOf(row)} />
      <EmergencyActions may={may} onAsk={onAsk} />
    </Panel>
  );
}

/** For a patient of another institution, the only known name is the one that the doctor gave. */
function Parties({ row }: { row: Row }) {
  return (
    <>
      <ActorName name={row.doctorName} id={row.doctor} role="doctor" home={row.doctorHome} />{' '}
      <span class="arrow" aria-hidden="true" />
      <span class="hidden">{t('administrator.emergency.for')}</span>{' '}
      <ActorName
        name={row.patientName || (row.about?.name ?? '')}
        id={row.patient}
        role="patient"
        home={row.patientHome}
      />
    </>
  );
}

function aboutRows({ about }: Row): SummaryRow[] {
  if (about === null) return [];
  const bornMs = Date.parse(about.born);
  const born = Number.isNaN(bornMs) ? [] : [about.born.includes('-') ? dateText(bornMs, 'UTC') : about.born];
  return [
    {
      label: t('administrator.emergency.about'),
      value: <Literal>{listText([about.name, ...born])}</Literal>,
    },
  ];
}

function EmergencyActions({ may, onAsk }: { may: Row['may']; onAsk: (act: Action) => void }) {
  const allowed = ACTIONS.filter((act) => (act === 'countersign' || act === 'end' ? may[act] : may.review));
  if (allowed.length === 0) return null;
  return (
    <div class="actions">
      {allowed.map((act) => (
        <Button key={act} kind={kindOf(act)} onClick={() => onAsk(act)}>
          {t(`administrator.emergency.${act}`)}
        </Button>
      ))}
    </div>
  );
}

function rowsOf(row: Row): (SummaryRow | false)[] {
  const reason = REASONS.find((each) => each === row.reason);
  const isJudged = row.verdict !== null;
  return [
    ...aboutRows(row),
    {
      label: t('administrator.emergency.reason'),
      value: reason === undefined ? row.reason : t(`administrator.emergency.reason.${reason}`),
    },
    {
      label: t('administrator.emergency.text'),
      value: row.text === null ? t('administrator.emergency.text.sealed') : <Literal>{row.text}</Literal>,
    },
    {
      label: t('administrator.emergency.requested'),
      value: <Time atMs={row.requestedAtMs} />,
    },
    {
      label: t('administrator.emergency.homes'),
      value: t('administrator.emergency.homes.text', {
        doctor: row.doctorHome,
        patient: row.patientHome,
      }),
    },
    {
      label: t('administrator.emergency.countersigned'),
      value:
        row.countersignedBy === null ? (
          t('administrator.emergency.nobody')
        ) : (
          <ActorName {...row.countersignedBy} />
        ),
    },
    {
      label: t('administrator.emergency.until'),
      value:
        row.expiresAtMs === null ? (
          t('administrator.emergency.hours', { count: Math.round(row.lifetimeMs / HOUR_MS) })
        ) : (
          <Time atMs={row.expiresAtMs} />
        ),
    },
    row.endedAtMs !== null && {
      label: t('administrator.emergency.ended'),
      value: <BlockTime atMs={row.endedAtMs} />,
    },
    {
      label: t('administrator.emergency.verdict'),
      value: isJudged
        ? t(
            `administrator.emergency.verdict.${row.verdict === 'justified' ? 'justified' : 'not-justified'}`,
            {
              name: listText(row.reviewedBy.map(actorLabel)),
            },
          )
        : t('administrator.emergency.verdict.none'),
    },
  ];
}
