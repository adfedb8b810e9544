import { calendarDay } from '#base';
import type { ComponentChildren } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import {
  Button,
  DateField,
  DraftNotice,
  EmptyState,
  ErrorMessage,
  fieldErrorIf,
  FocusOnMount,
  Form,
  Literal,
  Notice,
  PageLayout,
  Panel,
  ProgressBar,
  SelectField,
  SubmitRow,
  Table,
  type FieldError,
} from '../../design/index.ts';
import { dateText } from '../../i18n/format.ts';
import { listText } from '../../i18n/locale.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { followChanges } from '../../state/follow-changes.ts';
import { useAction, type ActionState } from '../../state/use-action.ts';
import { useCall } from '../../state/use-call.ts';
import { useDraft } from '../../state/use-draft.ts';
import { CallError } from '../../worker/rpc/call-error.ts';
import type { Arrangement, LeftOut } from '../../worker/team/cover.ts';
import { CallResult } from '../common/call-result.tsx';
import { ConfirmDialog } from '../common/confirm-dialog.tsx';
import { patientNameText, personNameText, personOptions } from '../common/name-text.ts';
import { shortId } from '../common/person-name.tsx';
import { useOfferedPeople } from '../common/person-finder.tsx';

const DEFAULT_DAYS = 14;
/**
 * Maximum days of cover. This is below the ledger's limit of 92, because the last day extends to local
 * midnight.
 */
const DAYS_MAX = 90;

type Terms = Pick<Arrangement, 'doctor' | 'untilMs'>;

/** Whether somebody chose to leave this patient out. */
const isChosen = ({ why }: LeftOut): boolean => why === 'removed' || why === 'ended';

/** Summarises whom an arrangement covers, whatever its last day. */
const coverageOf = ({ isActive, covered, otherEnds, inTeam, leftOut }: Arrangement): string =>
  JSON.stringify([
    isActive,
    otherEnds.reduce((sum, { patients }) => sum + patients, covered),
    inTeam,
    leftOut.map(({ id }) => id).toSorted(),
  ]);

/** Whether the result of a run still agrees with the ledger, which lists only the colleagues who are named. */
function isCurrent(result: Arrangement, arrangements: readonly Arrangement[]): boolean {
  const listed = arrangements.find(({ doctor }) => doctor === result.doctor);
  return listed === undefined ? !result.isNamed : coverageOf(listed) === coverageOf(result);
}

/** Lets a doctor arrange, resume and end cover for all patients at once. */
export function Page() {
  const state = useCall('team.getCoverOverview', undefined);
  const arrange = useAction('team.arrangeCover', {
    isComplete: ({ leftOut, otherEnds }) => leftOut.every(isChosen) && otherEnds.length === 0,
  });
  const end = useAction('team.endAllCover', {
    isComplete: (leftOut) => leftOut.every(({ why }) => why === 'shared'),
  });
  /** Keep the result of the last run: it says why a patient was skipped, which the ledger does not record. */
  const [result, setResult] = useState<Arrangement>();
  const [ended, setEnded] = useState<{ doctor: string; leftOut: LeftOut[] }>();
  const [lastAction, setLastAction] = useState<'arrange' | 'end'>();
  const isBusy = arrange.isRunning || end.isRunning;
  // A run changes every patient, so the page follows changes only between runs.
  useEffect(
    () => (isBusy ? undefined : followChanges({ also: ['account', 'time'] }, { onDue: state.reload }).stop),
    [isBusy],
  );
  const overview = state.kind === 'ready' ? state.value : undefined;
  useEffect(() => {
    if (overview) setResult((last) => (last && isCurrent(last, overview.arrangements) ? last : undefined));
  }, [overview]);
  const start = async (terms: Terms): Promise<void> => {
    setResult(undefined);
    setEnded(undefined);
    setLastAction('arrange');
    setResult(await arrange.run({ doctor: terms.doctor, untilMs: terms.untilMs }));
    state.reload();
  };
  const stop = async ({ doctor }: Terms): Promise<void> => {
    setResult(undefined);
    setLastAction('end');
    const leftOut = await end.run({ doctor });
    setEnded(leftOut && { doctor, leftOut });
    state.reload();
  };
  const refresh = (): void => {
    setResult(undefined);
    state.reload();
  };
  return (
    <PageLayout title={t('doctor.cover.title')} lead={t('doctor.cover.lead')}>
      <Progress of={lastAction === 'end' ? end : arrange} />
      {ended === undefined ? null : <Ended leftOut={ended.leftOut} />}
      <CallResult state={state}>
        {({ patients, arrangements }) => {
          if (isBusy) return null;
          const actions = { onResume: start, onEnd: stop, onRestored: refresh };
          const isEnded = (one: Terms): boolean => one.doctor === ended?.doctor && ended.leftOut.length === 0;
          const others = arrangements.filter((one) => one.doctor !== result?.doctor && !isEnded(one));
          return (
            <>
              {result === undefined ? null : (
                <FocusOnMount>
                  <ArrangementPanel arrangement={result} {...actions} />
                </FocusOnMount>
              )}
              {others.map((one) => (
                <ArrangementPanel key={one.doctor} arrangement={one} {...actions} />
              ))}
              {patients === 0 ? (
                <EmptyState {...titleAndText('doctor.cover.nobody')} />
              ) : (
                <CoverForm
                  patients={patients}
                  isAnother={others.length > 0 || (result?.covered ?? 0) > 0}
                  onStart={start}
                />
              )}
            </>
          );
        }}
      </CallResult>
    </PageLayout>
  );
}

function Progress({ of: { isRunning, step, error } }: { of: Omit<ActionState<never, unknown>, 'run'> }) {
  if (isRunning) {
    const label = step
      ? t('doctor.cover.progress', { done: step.done, total: step.total })
      : t('design.loading');
    return (
      <FocusOnMount>
        <ProgressBar step={step} label={label} />
        <p class="soft">{t('doctor.cover.stay')}</p>
      </FocusOnMount>
    );
  }
  return <ErrorMessage error={error} />;
}

function CoverForm(props: {
  patients: number;
  isAnother: boolean;
  onStart: (terms: Terms) => Promise<void>;
}) {
  const recipients = useCall('doctor.listShareRecipients', { role: 'doctor' });
  const form = useDraft(
    'cover',
    { doctor: '', until: calendarDay(Date.now(), DEFAULT_DAYS) },
    { label: null },
  );
  const { doctor, until } = form.values;
  const choices = recipients.kind === 'ready' ? recipients.value : { people: [], search: null };
  const { people, finder } = useOfferedPeople(choices, [doctor]);
  const [today, last] = [calendarDay(Date.now()), calendarDay(Date.now(), DAYS_MAX)];
  const [problems, setProblems] = useState<FieldError[]>([]);
  const submit = async (): Promise<void> => {
    const untilMs = new Date(`${until}T23:59:00`).getTime();
    const found = [
      ...fieldErrorIf(!people.some(({ id }) => id === doctor), 'cover', t('team.cover.choose')),
      ...fieldErrorIf(!(untilMs > Date.now() && until <= last), 'until', t('doctor.cover.until.wrong')),
    ];
    setProblems(found);
    if (found.length > 0) return;
    form.clear();
    await props.onStart({ doctor, untilMs });
  };
  return (
    <Panel title={t(props.isAnother ? 'doctor.cover.another' : 'doctor.cover.new')}>
      <CallResult state={recipients}>
        {() => (
          <Form onSubmit={submit} problems={problems}>
            <DraftNotice of={form} onDiscard={form.clear} />
            <p>{t('doctor.cover.patients', { patients: props.patients })}</p>
            <SelectField
              name="cover"
              label={t('team.cover.doctor')}
              value={doctor}
              onChange={(next) => form.set({ doctor: next })}
              options={[
                { value: '', label: t('team.cover.choose') },
                ...personOptions(people, ({ id, name, home }) => listText([personNameText(name, id), home])),
              ]}
            />
            {finder('cover', ({ id }) => form.set({ doctor: id }))}
            <DateField
              name="until"
              label={t('doctor.cover.until')}
              min={today}
              max={last}
              value={until}
              onInput={(next) => form.set({ until: next })}
            />
            <p>
              {t('doctor.cover.rights')}{' '}
              {doctor === '' ? null : t('team.job.check', { number: shortId(doctor) })}
            </p>
            <SubmitRow label={t('doctor.cover.start')} />
          </Form>
        )}
      </CallResult>
    </Panel>
  );
}

function ArrangementPanel(props: {
  arrangement: Arrangement;
  onResume: (terms: Terms) => Promise<void>;
  onEnd: (terms: Terms) => Promise<void>;
  onRestored: () => void;
}) {
  const { arrangement } = props;
  const { doctor, isActive, untilMs, covered, otherEnds, inTeam, leftOut, isNamed } = arrangement;
  const name = personNameText(arrangement.name, doctor);
  const canResume =
    isActive &&
    (otherEnds.length > 0 || leftOut.some(({ why }) => why === 'pending' || typeof why !== 'string'));
  const [asked, setAsked] = useState<LeftOut>();
  const titleOf = ({ person, id }: LeftOut): string =>
    `${t('doctor.cover.restore')}: ${patientNameText(person, id)}`;
  const restoreButton = (row: LeftOut) =>
    isChosen(row) ? (
      <Button kind="quiet" label={titleOf(row)} onClick={() => setAsked(row)}>
        {t('doctor.cover.restore')}
      </Button>
    ) : null;
  return (
    <Panel title={name}>
      <div class="stack">
        {!isActive ? (
          <Notice tone="halt" title={t('doctor.cover.inactive', { name })} />
        ) : (
          <Notice
            tone={leftOut.length > 0 ? 'halt' : otherEnds.length > 0 ? 'wait' : 'good'}
            title={
              leftOut.length === 0
                ? t('doctor.cover.all')
                : t('doctor.cover.some', { patients: leftOut.length })
            }
          >
            {covered === 0 ? null : (
              <p>{t('doctor.cover.covered', { patients: covered, date: dateText(untilMs) })}</p>
            )}
            {otherEnds.map(({ untilMs: endMs, patients }) => (
              <p key={endMs}>{t('doctor.cover.other-end', { patients, date: dateText(endMs) })}</p>
            ))}
            {inTeam === 0 ? null : <p>{t('doctor.cover.in-team', { patients: inTeam, name })}</p>}
          </Notice>
        )}
        {isActive && leftOut.length > 0 ? <LeftOutTable rows={leftOut} actionOf={restoreButton} /> : null}
        {asked === undefined ? null : (
          <ConfirmDialog
            title={titleOf(asked)}
            action={t('doctor.cover.restore')}
            call="team.restoreCover"
            input={{ patient: asked.id, doctor, untilMs }}
            onClose={() => setAsked(undefined)}
            onDone={props.onRestored}
          >
            {asked.why === 'removed' ? <Notice tone="halt" text={t('doctor.cover.restore.removed')} /> : null}
            <p>{t('doctor.cover.restore.text', { name })}</p>
          </ConfirmDialog>
        )}
        <div class="actions">
          {canResume ? (
            <Button onClick={() => void props.onResume(arrangement)}>{t('doctor.cover.resume')}</Button>
          ) : null}
          {isNamed ? (
            <Button
              kind="danger"
              label={`${t('team.end-cover')}: ${name}`}
              onClick={() => void props.onEnd(arrangement)}
            >
              {t('team.end-cover')}
            </Button>
          ) : null}
        </div>
      </div>
    </Panel>
  );
}

function Ended({ leftOut }: { leftOut: readonly LeftOut[] }) {
  return (
    <FocusOnMount>
      {leftOut.length === 0 ? (
        <Notice tone="good" {...titleAndText('doctor.cover.ended')} />
      ) : (
        <div class="stack">
          <Notice tone="halt" title={t('doctor.cover.not-ended', { patients: leftOut.length })} />
          <LeftOutTable rows={leftOut} />
        </div>
      )}
    </FocusOnMount>
  );
}

function LeftOutTable({
  rows,
  actionOf,
}: {
  rows: readonly LeftOut[];
  actionOf?: (row: LeftOut) => ComponentChildren;
}) {
  return (
    <Table
      caption={t('doctor.cover.left-out')}
      isCaptionHidden
      rows={rows}
      keyOf={({ id }) => id}
      columns={[
        {
          label: t('doctor.column.patient'),
          isHead: true,
          cell: ({ id, person }) => <Literal>{patientNameText(person, id)}</Literal>,
        },
        {
          label: t('doctor.cover.why'),
          cell: (row) => (
            <>
              {typeof row.why === 'string' ? t(`doctor.cover.why.${row.why}`) : new CallError(row.why).what}{' '}
              {actionOf?.(row)}
            </>
          ),
        },
      ]}
    />
  );
}
