/** Finishes the merge of a closed duplicate, with the decisions that a doctor's client does not make by itself. */
import { useState } from 'preact/hooks';
import { Link, Literal, Notice, RadiosField, SummaryList } from '../../design/index.ts';
import { listText } from '../../i18n/locale.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import type { InputOf, OutputOf } from '../../worker/calls.ts';
import { CallResult } from '../common/call-result.tsx';
import { shortId } from '../common/person-name.tsx';
import { ReturningEntries } from '../record/returning-entries.tsx';
import { DeskAction } from './desk-action.tsx';

type Decisions = NonNullable<InputOf<'desk.copyDuplicate'>['decisions']>;
type Result = OutputOf<'desk.copyDuplicate'>;

const CHOICES = {
  shares: ['end', 'keep'],
  limits: ['copy', 'discard'],
  devices: ['disconnect', 'keep'],
} as const;

interface MergeProps {
  duplicate: string;
  name: string;
}

export function Merge({ isElsewhere = false, ...props }: MergeProps & { isElsewhere?: boolean }) {
  const state = useCall('desk.getMerge', { duplicate: props.duplicate });
  const [result, setResult] = useState<Result>();
  const onDone = (done: Result): void => {
    setResult(done);
    state.reload();
  };
  return (
    <div class="stack">
      {isElsewhere ? (
        <Link to={`/doctor/patients/${props.duplicate}`}>
          {t('desk.merge.open', { id: shortId(props.duplicate) })}
        </Link>
      ) : null}
      <CallResult state={state}>
        {(merge) =>
          merge.isFinished ? (
            <Notice tone="good" {...titleAndText('desk.merge.finished')} />
          ) : (
            <Unfinished
              {...props}
              merge={
                merge.obstacle || !result
                  ? merge
                  : { ...merge, obstacle: result.obstacle, returning: result.returning }
              }
              onDone={onDone}
            />
          )
        }
      </CallResult>
      <p role="status">
        {result && t('desk.copy.counts', { copied: result.copied, present: result.present })}
      </p>
    </div>
  );
}

function Unfinished(
  props: MergeProps & { merge: OutputOf<'desk.getMerge'>; onDone: (result: Result) => void },
) {
  const { duplicate: patient, merge, ...action } = props;
  const [decisions, setDecisions] = useState<Decisions>({});
  const isNeeded = { shares: merge.shares.length > 0, limits: merge.hasLimits, devices: merge.devices > 0 };
  const questions = (['shares', 'limits', 'devices'] as const).filter((one) => isNeeded[one]);
  const isDecided = questions.every((one) => decisions[one] !== undefined);
  const input = { patient, ...(isDecided && { decisions }) };
  const rows = (['teams', 'people', 'bars', 'shares', 'studies'] as const)
    .filter((kind) => merge[kind].length > 0)
    .map((kind) => ({
      label: t(`desk.merge.left.${kind}`),
      value: <Literal>{listText(merge[kind].map(({ id, name }) => name || shortId(id)))}</Literal>,
    }));
  const subject = <p>{t('desk.copy.source', { id: shortId(patient) })}</p>;
  return (
    <>
      <Notice
        tone={merge.obstacle ? 'halt' : 'wait'}
        {...titleAndText(`desk.merge.${merge.obstacle ?? 'unfinished'}`)}
      />
      {rows.length === 0 ? null : <SummaryList rows={rows} />}
      {questions.map((question) => (
        <RadiosField
          key={question}
          name={`${question}-${patient}`}
          label={t(`desk.merge.${question}`)}
          hint={t(`desk.merge.${question}.hint`)}
          choices={CHOICES[question].map((value) => ({ value, label: t(`desk.merge.choice.${value}`) }))}
          value={decisions[question]}
          onChange={(value) => setDecisions({ ...decisions, [question]: value })}
        />
      ))}
      <div class="actions">
        <DeskAction action="copy" call="desk.copyDuplicate" input={input} {...action}>
          {subject}
        </DeskAction>
        {merge.obstacle === null ? null : (
          <DeskAction
            action={`despite-${merge.obstacle}`}
            call="desk.copyDuplicate"
            input={{ ...input, despite: merge.obstacle }}
            {...action}
          >
            {subject}
            <ReturningEntries text={t('desk.merge.returning')} entries={merge.returning} />
          </DeskAction>
        )}
      </div>
    </>
  );
}
