import '../common/common.css';
import { useState } from 'preact/hooks';
import {
  ErrorMessage,
  fieldErrorIf,
  FocusOnMount,
  Form,
  Link,
  Notice,
  PageLayout,
  Panel,
  RadiosField,
  SubmitRow,
  SummaryList,
  TextArea,
  type FieldError,
} from '../../design/index.ts';
import type { PageProps } from '../../router/route.ts';
import { useAction } from '../../state/use-action.ts';
import { useCall } from '../../state/use-call.ts';
import { useIsUnchanged } from '../../state/use-check.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { t } from '../../i18n/translate.ts';
import { CallResult } from '../common/call-result.tsx';
import { DuplicateCheck, useDuplicateCheck, type DuplicateCheckState } from './duplicate-check.tsx';
import { personPageName, profileRows } from './profile-rows.tsx';

type Detail = OutputOf<'administrator.getPerson'>;
type Decided = OutputOf<'administrator.voteOnAccount'>;
type Choice = 'approve' | 'refuse';

const REASON_LENGTH_MAX = 1000;

/** One application: the applicant's details and the administrator's vote. */
export function Page({ parameters }: PageProps) {
  const id = parameters['id'] ?? '';
  const person = useCall('administrator.getPerson', { id });
  const [decided, setDecided] = useState<Decided & { choice: Choice }>();
  return (
    <PageLayout
      title={personPageName(person) || t('administrator.decide.title')}
      lead={t('administrator.decide.lead')}
      back={{ to: '/administrator/approvals', label: t('administrator.decide.back') }}
      isWide
    >
      <CallResult state={person} what={t('administrator.reading')}>
        {(detail) => (
          <>
            {decided === undefined ? null : (
              <FocusOnMount>
                <Decision id={id} decided={decided} role={detail.role} />
              </FocusOnMount>
            )}
            <div class="grid">
              <Panel title={t('administrator.person.details')} icon="demographics">
                <SummaryList rows={profileRows({ ...detail, state: decided?.state ?? detail.state })} />
              </Panel>
              {decided === undefined ? (
                <Application
                  detail={detail}
                  onDecided={(next) => {
                    setDecided(next);
                    person.reload();
                  }}
                />
              ) : null}
            </div>
          </>
        )}
      </CallResult>
    </PageLayout>
  );
}

function Decision({
  id,
  decided,
  role,
}: {
  id: string;
  decided: Decided & { choice: Choice };
  role: string;
}) {
  const { choice, remaining } = decided;
  const key =
    choice === 'refuse' ? ('refused' as const) : remaining > 0 ? ('half' as const) : ('approved' as const);
  return (
    <Notice
      tone={key === 'refused' ? 'plain' : 'good'}
      title={t(`administrator.decided.${key}`, { count: remaining })}
    >
      <p>{t(`administrator.decided.${key}.text`)}</p>
      {key === 'approved' ? (
        <div class="actions">
          <Link kind="secondary" to={`/administrator/people/${id}/slip`}>
            {t('administrator.slip.make')}
          </Link>
          {role === 'patient' ? (
            <Link kind="secondary" to={`/administrator/people/${id}/assign`}>
              {t('administrator.assign.title')}
            </Link>
          ) : null}
        </div>
      ) : null}
    </Notice>
  );
}

interface VoteProps {
  detail: Detail;
  onDecided: (decided: Decided & { choice: Choice }) => void;
}

/** The review of one application. For a patient it includes the duplicate check. */
function Application(props: VoteProps) {
  const { detail } = props;
  const duplicateCheck = useDuplicateCheck(detail);
  const isPatient = detail.role === 'patient' && detail.state === 'pending';
  return (
    <>
      {isPatient ? <DuplicateCheck duplicateCheck={duplicateCheck} /> : null}
      <VoteForm {...props} duplicateCheck={isPatient ? duplicateCheck : undefined} />
    </>
  );
}

/** Runs the duplicate check if it has not run. A match or a failed check must be shown before the approval is signed. */
async function beforeApproval(
  duplicateCheck: DuplicateCheckState,
): Promise<{ identifiers?: Uint8Array[]; warning?: string }> {
  const found = duplicateCheck.hasFailed ? undefined : (duplicateCheck.found ?? (await duplicateCheck.ask()));
  if (found === undefined) return { warning: t('administrator.decide.unasked') };
  const { matches, identifiers } = found;
  if (found.isHidden) return { warning: t('administrator.decide.namesake') };
  return { identifiers, ...(matches.length === 0 ? {} : { warning: t('administrator.decide.twice') }) };
}

function VoteForm({
  detail,
  duplicateCheck,
  onDecided,
}: VoteProps & { duplicateCheck: DuplicateCheckState | undefined }) {
  const [choice, setChoice] = useState<Choice>();
  const [reason, setReason] = useState('');
  const [problems, setProblems] = useState<readonly FieldError[]>([]);
  const act = useAction('administrator.voteOnAccount');
  const isUnchanged = useIsUnchanged([choice, duplicateCheck?.values]);
  if (detail.state !== 'pending') {
    return <Notice title={t('administrator.decide.over')}>{t('administrator.decide.over.text')}</Notice>;
  }
  const isBusy = act.isRunning || duplicateCheck?.action.isRunning === true;
  const submit = async (): Promise<void> => {
    if (isBusy) return;
    const found: FieldError[] = [
      ...fieldErrorIf(choice === undefined, 'choice', t('administrator.decide.choice.missing')),
      ...fieldErrorIf(
        choice === 'refuse' && reason.trim() === '',
        'reason',
        t('administrator.decide.reason.missing'),
      ),
    ];
    setProblems(found);
    if (found.length > 0 || choice === undefined) return;
    const { warning, ...known } =
      choice === 'approve' && duplicateCheck !== undefined ? await beforeApproval(duplicateCheck) : {};
    if (!isUnchanged()) return;
    if (warning !== undefined && !problems.some(({ text }) => text === warning))
      return setProblems([{ field: 'choice', text: warning }]);
    const done = await act.run({ id: detail.id, decision: choice, reason, ...known });
    if (done !== undefined) onDecided({ ...done, choice });
  };
  const { approvals, needed, isDecidedByMe } = detail;
  return (
    <Panel title={t('administrator.decide.voice')}>
      <p class="soft">{t(needed > 1 ? 'administrator.decide.dual' : 'administrator.decide.single')}</p>
      <p>
        {t('administrator.voices', { count: approvals, needed })}{' '}
        {isDecidedByMe ? t('administrator.decide.given') : null}
      </p>
      <Form onSubmit={submit} problems={problems}>
        <RadiosField
          name="choice"
          label={t('administrator.decide.choice')}
          value={choice}
          onChange={setChoice}
          choices={[
            {
              value: 'approve',
              label: t('administrator.decide.approve'),
              hint: t('administrator.decide.approve.hint'),
              disabled: isDecidedByMe,
            },
            {
              value: 'refuse',
              label: t('administrator.decide.refuse'),
              hint: t('administrator.decide.refuse.hint'),
            },
          ]}
        />
        {choice === 'refuse' ? (
          <TextArea
            name="reason"
            label={t('administrator.decide.reason')}
            hint={t('administrator.decide.reason.hint')}
            value={reason}
            onInput={setReason}
            lengthMax={REASON_LENGTH_MAX}
          />
        ) : null}
        <ErrorMessage error={act.error} />
        <SubmitRow
          label={t('administrator.decide.submit')}
          kind={choice === 'refuse' ? 'danger' : 'primary'}
          isBusy={isBusy}
        />
      </Form>
    </Panel>
  );
}
