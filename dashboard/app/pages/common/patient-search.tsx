import './common.css';
import { useState } from 'preact/hooks';
import { Button, EmptyState, Literal, Notice, Panel, type FieldError } from '../../design/index.ts';
import { useAction } from '../../state/use-action.ts';
import { useIsUnchanged } from '../../state/use-check.ts';
import { useWhileMounted } from '../../state/use-while-mounted.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { listText } from '../../i18n/locale.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import {
  IdentityFields,
  isYearOnly,
  missingIdentityErrors,
  type IdentityValues,
} from './identity-fields.tsx';
import { LimitText } from './identity-limit.tsx';
import { ActionStatus } from './action-status.tsx';

/**
 * Finds an unknown patient by the details on an identity document. It is used inside forms, so it is not a
 * form itself.
 */
export function PatientSearch({
  onFound,
  isEmergency = false,
  typed = '',
}: {
  /** The text previously typed into the search box. A single word prefills the family name. */
  typed?: string;
  onFound: (patient: { id: string; name: string }) => void;
  isEmergency?: boolean | undefined;
}) {
  const [values, setValues] = useState<IdentityValues>();
  const [problems, setProblems] = useState<readonly FieldError[]>([]);
  const [answer, setAnswer] = useState<OutputOf<'doctor.findPatient'>>();
  const findPatient = useAction('doctor.findPatient');
  const isUnchanged = useIsUnchanged(values);
  // The enclosing form may change while the search runs, so always call the latest `onFound`.
  const newest = useWhileMounted(onFound);
  if (values === undefined)
    return (
      <Button
        kind="secondary"
        icon="search"
        onClick={() =>
          setValues({
            family: /^[\p{L}'’-]+$/u.test(typed.trim()) ? typed.trim() : '',
            given: '',
            birthDate: '',
          })
        }
      >
        {t('doctor.find.open')}
      </Button>
    );
  const name = `${values.given} ${values.family}`.trim();
  const find = async (): Promise<void> => {
    const missing = missingIdentityErrors(values, t('doctor.find.missing'));
    setProblems(missing);
    setAnswer(undefined);
    if (missing.length > 0) return;
    const next = await findPatient.run({ ...values, isEmergency });
    if (!isUnchanged()) return;
    setAnswer(next);
    // Select a single match automatically, to save a click. A name and a year are too little for that, and so is a changed name.
    const [only, ...others] = isYearOnly(values) ? [] : (next?.found ?? []);
    if (only !== undefined && !only.isAlias && others.length === 0 && next?.unchecked.length === 0)
      newest.current?.({ id: only.id, name });
  };
  return (
    <div
      role="search"
      onKeyDown={(event) => {
        if (event.key !== 'Enter' || !(event.target instanceof HTMLInputElement)) return;
        event.preventDefault();
        void find();
      }}
    >
      <Panel title={t('doctor.find.open')}>
        <div class="stack">
          <IdentityFields
            values={values}
            onChange={(next) => {
              setValues(next);
              setAnswer(undefined);
            }}
            labelOf={(field) => t(`doctor.find.${field}`)}
            problems={problems}
          />
          {isEmergency ? <p class="soft small">{t('doctor.find.emergency')}</p> : null}
          <div class="actions">
            <Button kind="secondary" isBusy={findPatient.isRunning} onClick={() => void find()}>
              {t('doctor.find.action')}
            </Button>
          </div>
          <ActionStatus of={findPatient} working={t('doctor.find.looking')} />
          {answer === undefined ? null : <Answer answer={answer} name={name} onFound={onFound} />}
          {answer && (answer.found.length === 0 || isYearOnly(values)) ? (
            <p>{t(isYearOnly(values) ? 'doctor.find.year.compared' : 'doctor.find.year.try')}</p>
          ) : null}
        </div>
      </Panel>
    </div>
  );
}

function Answer(props: {
  answer: OutputOf<'doctor.findPatient'>;
  /** The name as it was searched for. */
  name: string;
  onFound: (patient: { id: string; name: string }) => void;
}) {
  const { answer, name, onFound } = props;
  if (answer.limit !== null && answer.found.length === 0)
    return (
      <div role="status">
        <Notice tone="halt" title={t('doctor.find.limit')}>
          <LimitText limit={answer.limit} />
          <p>{t('doctor.find.limit.text')}</p>
        </Notice>
      </div>
    );
  return (
    <div role="status">
      {answer.found.length === 0 ? (
        <EmptyState
          {...titleAndText(answer.unchecked.length === 0 ? 'doctor.find.none' : 'doctor.find.incomplete')}
        />
      ) : (
        <ul class="picks" aria-label={t('doctor.find.found')}>
          {answer.found.map(({ id, home, isAlias }) => (
            <li key={id}>
              <Button kind="secondary" onClick={() => onFound({ id, name })}>
                <Literal>{name}</Literal> <span class="soft">{t('doctor.find.at', { home })}</span>
              </Button>
              {isAlias ? <p class="small">{t('doctor.find.alias')}</p> : null}
            </li>
          ))}
        </ul>
      )}
      {answer.limit === null ? null : <LimitText limit={answer.limit} />}
      {answer.unchecked.length === 0 ? null : (
        <p>{t('doctor.find.unchecked', { names: listText(answer.unchecked) })}</p>
      )}
    </div>
  );
}
