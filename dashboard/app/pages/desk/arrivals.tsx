import { useEffect, useState } from 'preact/hooks';
import type { Arrival } from '#client/sdk';
import {
  Button,
  EmptyState,
  FocusOnMount,
  Literal,
  Notice,
  PageLayout,
  Table,
  Tag,
  TextField,
  Time,
} from '../../design/index.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { listText } from '../../i18n/locale.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import type { ArrivalOutcome } from '../../worker/desk/arrivals.ts';
import type { Enrolment } from '../../worker/desk/enrolment.ts';
import type { TeamRow } from '../../worker/team/teams.ts';
import { CallResult } from '../common/call-result.tsx';
import { OwnTeam } from '../team/own-team.tsx';
import { CardForm } from './card-form.tsx';
import { EnrolForm } from './enrol-form.tsx';
import { HandOver, KeptEnrolments } from './enrol.tsx';
import { findPatients } from '../common/find-patients.ts';

const REFRESH_MS = 5_000;
const ROWS_SHOWN_MAX = 50;
const TONES = { recorded: 'good', pending: 'wait', mismatch: 'halt' } as const;

type Step =
  | { kind: 'list' }
  | { kind: 'scan'; arrival: Arrival }
  | { kind: 'enrol'; arrival: Arrival; failed?: Enrolment }
  | { kind: 'hand-over'; enrolment: Enrolment; arrival?: Arrival };

const nameOf = ({ family, given, number }: Arrival): string =>
  [family, given].filter(Boolean).join(', ') || number;

const identityOf = ({ birthDate, number }: Arrival): string =>
  listText([birthDate && formatPhrase({ date: birthDate }), number].filter(Boolean));

/**
 * Lists the people whom the hospital's systems have placed on the team's ward. Each one is either admitted by
 * card, or enrolled and given a card.
 */
export function Page() {
  return (
    <PageLayout title={t('desk.arrivals.title')} lead={t('desk.arrivals.lead')}>
      <OwnTeam>{(_, __, team) => <Desk team={team} />}</OwnTeam>
    </PageLayout>
  );
}

function Desk({ team }: { team: TeamRow }) {
  const [step, setStep] = useState<Step>({ kind: 'list' });
  // An admission can end during the next person's turn, so its outcome waits for the list.
  const [admissions, setAdmissions] = useState<{ outcome: ArrivalOutcome; name: string }[]>([]);
  const leaveList = (next: Step): void => {
    setAdmissions([]);
    setStep(next);
  };
  if (step.kind === 'list')
    return (
      <>
        {admissions.map(({ outcome, name }, i) => (
          <FocusOnMount key={i}>
            <Notice
              tone={TONES[outcome]}
              title={t(`desk.arrivals.${outcome}`, { name })}
              text={t(`desk.arrivals.${outcome}.text`)}
            />
          </FocusOnMount>
        ))}
        <KeptEnrolments onOpen={(enrolment) => leaveList({ kind: 'hand-over', enrolment })} />
        <ArrivalList team={team.id} onChoose={leaveList} />
      </>
    );
  if (step.kind === 'hand-over') {
    const { arrival, enrolment } = step;
    const leave = (hasFailed: boolean): void =>
      setStep(hasFailed && arrival ? { kind: 'enrol', arrival, failed: enrolment } : { kind: 'list' });
    return (
      <FocusOnMount>
        <HandOver enrolment={enrolment} onLeave={leave} />
      </FocusOnMount>
    );
  }
  const { arrival } = step;
  const { family, given, birthDate, sex, number } = arrival;
  return (
    <>
      <FocusOnMount key={step.kind}>
        <h3>
          <Literal>{nameOf(arrival)}</Literal>
        </h3>
        <p>
          <Literal>{identityOf(arrival)}</Literal>
        </p>
      </FocusOnMount>
      {step.kind === 'scan' ? (
        <CardForm
          hint={t('desk.arrivals.scan.hint')}
          action={t('team.admit.only')}
          call="desk.admitArrival"
          input={(card) => ({ team: team.id, arrival: arrival.id, card })}
          onDone={(outcome) => {
            setAdmissions((before) => [...before, { outcome, name: nameOf(arrival) }]);
            setStep((now) => (now === step ? { kind: 'list' } : now));
          }}
        />
      ) : (
        <EnrolForm
          teams={[team]}
          initial={
            step.failed ?? {
              profile: { family, given, birthDate, sex, number, contact: '' },
              team,
              stay: true,
            }
          }
          onSubmit={(enrolment) => setStep({ kind: 'hand-over', enrolment, arrival })}
        />
      )}
      <div class="actions">
        <Button kind="quiet" onClick={() => setStep({ kind: 'list' })}>
          {t('desk.arrivals.back')}
        </Button>
      </div>
    </>
  );
}

function ArrivalList({ team, onChoose }: { team: string; onChoose: (step: Step) => void }) {
  const state = useCall('desk.listArrivals', { team });
  const [query, setQuery] = useState('');
  const isSettled = state.kind === 'failed' || (state.kind === 'ready' && !state.isReloading);
  useEffect(() => {
    const timer = isSettled ? window.setInterval(state.reload, REFRESH_MS) : undefined;
    return () => window.clearInterval(timer);
  }, [isSettled]);
  return (
    <CallResult state={state}>
      {({ arrivals, omitted, postedMs }) => {
        if (postedMs === null) return <EmptyState {...titleAndText('desk.arrivals.no-list')} />;
        if (arrivals.length === 0) return <EmptyState {...titleAndText('desk.arrivals.none')} />;
        const { found, isSimilar } = findPatients(arrivals, query, (one) => ({
          name: nameOf(one),
          born: one.birthDate,
          number: one.number,
        }));
        return (
          <>
            <div class="filters" role="search">
              <TextField
                name="arrival-search"
                type="search"
                label={t('team.roster.search')}
                value={query}
                onInput={setQuery}
              />
            </div>
            <div role="status" class="stack">
              {isSimilar ? <p>{t('doctor.patients.similar')}</p> : null}
              {found.length === 0 ? <p>{t('desk.arrivals.no-match')}</p> : null}
              {found.length > ROWS_SHOWN_MAX ? (
                <p>{t('team.roster.more', { shown: ROWS_SHOWN_MAX, patients: found.length })}</p>
              ) : null}
              {omitted > 0 ? <p>{t('desk.arrivals.omitted', { people: omitted })}</p> : null}
            </div>
            {found.length === 0 ? null : <Rows rows={found.slice(0, ROWS_SHOWN_MAX)} onChoose={onChoose} />}
          </>
        );
      }}
    </CallResult>
  );
}

function Rows({ rows, onChoose }: { rows: Arrival[]; onChoose: (step: Step) => void }) {
  const button = (arrival: Arrival, kind: 'scan' | 'enrol') => (
    <Button
      kind="secondary"
      label={`${t(`desk.arrivals.${kind}`)}: ${nameOf(arrival)}`}
      onClick={() => onChoose({ kind, arrival })}
    >
      {t(`desk.arrivals.${kind}`)}
    </Button>
  );
  return (
    <Table
      caption={t('desk.arrivals.title')}
      isCaptionHidden
      rows={rows}
      keyOf={({ id }) => id}
      columns={[
        {
          label: t('doctor.column.patient'),
          isHead: true,
          cell: (row) => (
            <div>
              <Literal>{nameOf(row)}</Literal>
              <div class="soft small">
                <Literal>{identityOf(row)}</Literal>
              </div>
              {row.status === 'new' ? null : (
                <Tag tone={row.status === 'mismatch' ? 'halt' : 'plain'}>
                  {t(`desk.arrivals.status.${row.status}`)}
                </Tag>
              )}
            </div>
          ),
        },
        {
          label: t('desk.arrivals.arrived'),
          cell: ({ place, sinceMs }) => (
            <div>
              <Time atMs={sinceMs} />
              <div class="soft small">
                <Literal>{place}</Literal>
              </div>
            </div>
          ),
        },
        {
          label: t('team.actions'),
          cell: (row) => (
            <div class="actions">
              {button(row, 'scan')}
              {row.status === 'has-record' ? null : button(row, 'enrol')}
            </div>
          ),
        },
      ]}
    />
  );
}
