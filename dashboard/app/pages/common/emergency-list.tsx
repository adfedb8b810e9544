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
import { t } from '../../i18n/translate.ts';
import { actorLabel, ActorName } from '../administrator/actor-name.tsx';
import { useConfirmation } from '../../state/use-confirmation.ts';
import { ConfirmDialog } from './confirm-dialog.tsx';
import { dateText } from '../../i18n/format.ts';
import { BlockTime } from './block-time.tsx';

type Line = OutputOf<'administrator.emergencies'>['lines'][number];
type Act = 'countersign' | 'end' | 'justified' | 'not-justified';

const PHASES = { waiting: 'busy', open: 'halt', lapsed: 'plain', over: 'plain' } as const satisfies Record<
  string,
  Tone
>;
const REASONS = ['ETREAT', 'BTG', 'DISASTER'] as const;
const HOUR_MS = 3_600_000;

const isUrgent = ({ phase }: Line): boolean => phase === 'waiting' || phase === 'open';

/** Emergency accesses, what waits or is open first and then the newest, with what the reader may do about each. */
export function EmergencyList(props: {
  lines: readonly Line[];
  action: 'administrator.emergency-act' | 'auditor.review';
  onDone: () => void;
}) {
  const { lines, onDone } = props;
  const { asked, ask, height, ...answer } = useConfirmation<{ line: Line; act: Act }>(onDone);
  if (lines.length === 0) {
    return (
      <EmptyState title={t('administrator.emergencies.empty')}>
        <p>{t('administrator.emergencies.empty.text')}</p>
      </EmptyState>
    );
  }
  return (
    <>
      <CommitNotice height={height} />
      <div class="stack">
        {[...lines.filter(isUrgent), ...lines.filter((line) => !isUrgent(line))].map((line) => (
          <EmergencyItem key={line.id} line={line} onAsk={(what) => ask({ line, act: what })} />
        ))}
      </div>
      {asked === undefined ? null : (
        <ConfirmDialog
          title={t(`administrator.emergency.${asked.act}.title`)}
          call={props.action}
          input={{ id: asked.line.id, act: asked.act }}
          action={t(`administrator.emergency.${asked.act}`)}
          kind={asked.act === 'end' || asked.act === 'not-justified' ? 'danger' : 'primary'}
          {...answer}
        >
          <p>
            <Parties line={asked.line} />
          </p>
          <p>{t(`administrator.emergency.${asked.act}.text`)}</p>
        </ConfirmDialog>
      )}
    </>
  );
}

function EmergencyItem({ line, onAsk }: { line: Line; onAsk: (act: Act) => void }) {
  const { may, phase } = line;
  const known = (Object.keys(PHASES) as (keyof typeof PHASES)[]).find((each) => each === phase) ?? 'over';
  return (
    <Panel>
      <div class="panel-head">
        <h2>
          <Parties line={line} />
        </h2>
        <Tag tone={PHASES[known]}>{t(`administrator.emergency.phase.${known}`)}</Tag>
      </div>
      <SummaryList rows={rowsOf(line)} />
      <EmergencyActions may={may} onAsk={onAsk} />
    </Panel>
  );
}

/** A patient of another institution has no name here but that which the doctor gave. */
function Parties({ line }: { line: Line }) {
  return (
    <>
      <ActorName name={line.doctorName} id={line.doctor} role="doctor" home={line.doctorHome} />{' '}
      <span class="arrow" aria-hidden="true" />
      <span class="hidden">{t('administrator.emergency.for')}</span>{' '}
      <ActorName
        name={line.patientName || (line.about?.name ?? '')}
        id={line.patient}
        role="patient"
        home={line.patientHome}
      />
    </>
  );
}

function aboutRows({ about }: Line): SummaryRow[] {
  if (about === null) return [];
  const bornMs = Date.parse(about.born);
  const born = Number.isNaN(bornMs) ? [] : [dateText(bornMs, 'UTC')];
  return [
    {
      label: t('administrator.emergency.about'),
      value: <Literal>{listText([about.name, ...born])}</Literal>,
    },
  ];
}

function EmergencyActions({ may, onAsk }: { may: Line['may']; onAsk: (act: Act) => void }) {
  if (!may.countersign && !may.end && !may.review) return null;
  return (
    <div class="actions">
      {may.countersign ? (
        <Button onClick={() => onAsk('countersign')}>{t('administrator.emergency.countersign')}</Button>
      ) : null}
      {may.end ? (
        <Button kind="danger" onClick={() => onAsk('end')}>
          {t('administrator.emergency.end')}
        </Button>
      ) : null}
      {may.review ? (
        <>
          <Button onClick={() => onAsk('justified')}>{t('administrator.emergency.justified')}</Button>
          <Button kind="danger" onClick={() => onAsk('not-justified')}>
            {t('administrator.emergency.not-justified')}
          </Button>
        </>
      ) : null}
    </div>
  );
}

function rowsOf(line: Line): SummaryRow[] {
  const reason = REASONS.find((each) => each === line.reason);
  const isJudged = line.verdict !== null;
  return [
    ...aboutRows(line),
    {
      label: t('administrator.emergency.reason'),
      value: reason === undefined ? line.reason : t(`administrator.emergency.reason.${reason}`),
    },
    {
      label: t('administrator.emergency.text'),
      value: line.text === null ? t('administrator.emergency.text.sealed') : <Literal>{line.text}</Literal>,
    },
    {
      label: t('administrator.emergency.requested'),
      value: <Time atMs={line.requestedAtMs} />,
    },
    {
      label: t('administrator.emergency.homes'),
      value: t('administrator.emergency.homes.text', {
        doctor: line.doctorHome,
        patient: line.patientHome,
      }),
    },
    {
      label: t('administrator.emergency.countersigned'),
      value:
        line.countersignedBy === null ? (
          t('administrator.emergency.nobody')
        ) : (
          <ActorName {...line.countersignedBy} />
        ),
    },
    {
      label: t('administrator.emergency.until'),
      value:
        line.expiresAtMs === null ? (
          t('administrator.emergency.hours', { count: Math.round(line.lifetimeMs / HOUR_MS) })
        ) : (
          <Time atMs={line.expiresAtMs} />
        ),
    },
    ...(line.endedAtMs === null
      ? []
      : [
          {
            label: t('administrator.emergency.ended'),
            value: <BlockTime atMs={line.endedAtMs} />,
          },
        ]),
    {
      label: t('administrator.emergency.verdict'),
      value: isJudged
        ? t(
            `administrator.emergency.verdict.${line.verdict === 'justified' ? 'justified' : 'not-justified'}`,
            {
              name: listText(line.reviewedBy.map(actorLabel)),
            },
          )
        : t('administrator.emergency.verdict.none'),
    },
  ];
}
