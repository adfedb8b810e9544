import { useState } from 'preact/hooks';
import {
  Button,
  ErrorMessage,
  Form,
  Link,
  Notice,
  Panel,
  ProgressBar,
  SubmitRow,
  type FieldError,
} from '../../design/index.ts';
import { useAction } from '../../state/use-action.ts';
import { useIsUnchanged } from '../../state/use-check.ts';
import type { CallError } from '../../worker/rpc/call-error.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { IdentityFields, missingIdentityErrors, type IdentityValues } from '../common/identity-fields.tsx';
import { FailedLimitText } from '../common/identity-limit.tsx';
import { ActorName } from './actor-name.tsx';

type Detail = Pick<OutputOf<'administrator.getMove'>, 'id' | 'profile'>;
type Found = OutputOf<'administrator.findIdentityMatches'>;

export const IDENTITY_LABELS = { family: 'family', given: 'given', birthDate: 'born' } as const;

/** The state of the check for whether somebody is already registered under another number. */
export interface DuplicateCheckState {
  readonly values: IdentityValues;
  readonly found: Found | undefined;
  readonly action: ReturnType<typeof useAction<'administrator.findIdentityMatches'>>;
  /** Whether the check failed for the current values. */
  readonly hasFailed: boolean;
  readonly problems: readonly FieldError[];
  readonly change: (values: IdentityValues) => void;
  readonly ask: () => Promise<Found | undefined>;
}

/**
 * Runs a blinded check of a document's identity with all institutions. The result includes the tags by which
 * the patient can be found later.
 */
export function useDuplicateCheck({ id, profile }: Detail): DuplicateCheckState {
  const action = useAction('administrator.findIdentityMatches');
  const [values, setValues] = useState<IdentityValues>({
    family: profile?.family ?? '',
    given: profile?.given ?? '',
    birthDate: profile?.birthDate ?? '',
  });
  const [answer, setAnswer] = useState<Found | 'failed'>();
  const [problems, setProblems] = useState<readonly FieldError[]>([]);
  const change = (next: IdentityValues): void => {
    setValues(next);
    setAnswer(undefined);
  };
  const isUnchanged = useIsUnchanged([id, values]);
  const ask = async (): Promise<Found | undefined> => {
    if (action.isRunning) return undefined;
    const missing = missingIdentityErrors(values, t('administrator.move.missing'));
    setProblems(missing);
    const next = missing.length === 0 ? await action.run({ id, ...values }) : undefined;
    if (!isUnchanged()) return undefined;
    setAnswer(next ?? 'failed');
    return next;
  };
  const hasFailed = answer === 'failed';
  return { values, found: hasFailed ? undefined : answer, action, hasFailed, problems, change, ask };
}

/** `onUnavailable` is for moves: if the check gets no answer or has no date of birth, the administrator must choose to continue. */
export function DuplicateCheck({
  duplicateCheck,
  onUnavailable,
}: {
  duplicateCheck: DuplicateCheckState;
  onUnavailable?: () => void;
}) {
  const { values, found, action, hasFailed, problems, change } = duplicateCheck;
  const lacksBirthDate = hasFailed && values.birthDate === '' && problems.length === 1;
  return (
    <Panel title={t('administrator.move.document')}>
      <div class="stack">
        <p class="soft">{t('administrator.move.document.text')}</p>
        <Form onSubmit={duplicateCheck.ask} problems={problems}>
          <IdentityFields
            labelOf={(field) => t(`administrator.profile.${IDENTITY_LABELS[field]}`)}
            values={values}
            onChange={change}
            problems={problems}
          />
          {action.isRunning ? (
            <ProgressBar step={action.step} label={t('administrator.move.looking')} />
          ) : null}
          <SubmitRow label={t('administrator.move.look')} kind="secondary" isBusy={action.isRunning} />
        </Form>
        {found === undefined ? null : (
          <DuplicateMatches
            found={found}
            advice={t(onUnavailable ? 'administrator.move.matches.text' : 'administrator.decide.matches')}
          />
        )}
        {action.error === undefined ? null : (
          <CheckUnavailable error={action.error} onChosen={onUnavailable} />
        )}
        {lacksBirthDate && onUnavailable && action.error === undefined ? (
          <ContinueUnchecked onChosen={onUnavailable} />
        ) : null}
      </div>
    </Panel>
  );
}

export function DuplicateMatches({
  found: { matches, unchecked, isYearOnly },
  advice,
}: {
  found: Found;
  advice: string;
}) {
  return (
    <div role="status">
      {matches.length === 0 ? (
        <Notice
          tone={unchecked.length === 0 && !isYearOnly ? 'good' : 'wait'}
          title={t('administrator.move.clear')}
        />
      ) : (
        <Notice tone="halt" title={t('administrator.move.matches', { count: matches.length })}>
          <ul>
            {matches.map(({ id, institution }) => (
              <li key={id}>
                <Link to={`/administrator/people/${id}`}>
                  <ActorName id={id} name="" role="patient" home={institution} />
                </Link>
              </li>
            ))}
          </ul>
          <p>{advice}</p>
        </Notice>
      )}
      <p class="soft small">{t(isYearOnly ? 'doctor.find.year.compared' : 'doctor.find.year.try')}</p>
      {unchecked.length === 0 ? null : (
        <p>{t('administrator.move.unchecked', { names: listText(unchecked) })}</p>
      )}
    </div>
  );
}

/** Shown when the check could not run. Continuing without it is the administrator's own decision. */
function CheckUnavailable(props: { error: CallError; onChosen: (() => void) | undefined }) {
  return (
    <>
      <ErrorMessage error={props.error} />
      <FailedLimitText error={props.error} />
      {props.onChosen === undefined ? (
        <p>{t('administrator.decide.blind')}</p>
      ) : (
        <ContinueUnchecked onChosen={props.onChosen} />
      )}
    </>
  );
}

function ContinueUnchecked({ onChosen }: { onChosen: () => void }) {
  return (
    <>
      <p>{t('administrator.move.blind.text')}</p>
      <Button kind="quiet" onClick={onChosen}>
        {t('administrator.move.blind')}
      </Button>
    </>
  );
}
