import { useState } from 'preact/hooks';
import {
  Button,
  Dialog,
  ErrorMessage,
  fieldErrorIf,
  Form,
  SelectField,
  SubmitRow,
  TextField,
  type FieldError,
} from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { useAction } from '../../state/use-action.ts';
import { useWhileMounted } from '../../state/use-while-mounted.ts';
import type { OnCommitted } from '../../state/use-confirmation.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { ActionStatus } from '../common/action-status.tsx';
import { IdentityFields, missingIdentityErrors } from '../common/identity-fields.tsx';
import { FailedLimitText } from '../common/identity-limit.tsx';
import { DuplicateMatches, IDENTITY_LABELS, useDuplicateCheck } from './duplicate-check.tsx';

interface Props {
  detail: OutputOf<'administrator.getPerson'>;
  onDone: OnCommitted;
}

const SEXES = ['unknown', 'female', 'male', 'other'] as const;

/** Corrects a patient's details, or sets a founding administrator's own name. */
export function CorrectDetails({ detail, onDone }: Props) {
  const [isOpen, setOpen] = useState(false);
  const title = t(detail.isSelf ? 'administrator.correct.self' : 'administrator.correct.title');
  const DetailsForm = detail.isSelf ? OwnNameForm : PatientForm;
  const done: OnCommitted = (result) => {
    setOpen(false);
    onDone(result);
  };
  return (
    <div class="actions">
      <Button kind="secondary" onClick={() => setOpen(true)}>
        {title}
      </Button>
      {isOpen ? (
        <Dialog isOpen isSheet title={title} onClose={() => setOpen(false)} closeLabel={t('design.cancel')}>
          <DetailsForm detail={detail} onDone={done} />
        </Dialog>
      ) : null}
    </div>
  );
}

function OwnNameForm({ detail: { id, profile }, onDone }: Props) {
  const save = useAction('administrator.correctDetails');
  const [name, setName] = useState({ given: profile?.given ?? '', family: profile?.family ?? '' });
  const [problems, setProblems] = useState<readonly FieldError[]>([]);
  const fields = ['given', 'family'] as const;
  const submit = async (): Promise<void> => {
    const missing = fields.flatMap((field) =>
      fieldErrorIf(name[field].trim() === '', field, t('administrator.correct.missing')),
    );
    setProblems(missing);
    const saved = missing.length === 0 ? await save.run({ id, profile: { ...profile, ...name } }) : undefined;
    if (saved !== undefined) onDone(saved);
  };
  return (
    <Form isCompact onSubmit={submit} problems={problems}>
      <p>{t('administrator.correct.self.text')}</p>
      {fields.map((field) => (
        <TextField
          key={field}
          name={field}
          label={t(`administrator.profile.${field}`)}
          value={name[field]}
          onInput={(text) => setName({ ...name, [field]: text })}
          problems={problems}
          lengthMax={80}
        />
      ))}
      <ActionStatus of={save} working={t('design.commit.waiting')} />
      <SubmitRow label={t('administrator.correct.save')} isBusy={save.isRunning} />
    </Form>
  );
}

const isClear = ({ matches, isYearOnly }: OutputOf<'administrator.findIdentityMatches'>): boolean =>
  matches.length === 0 && !isYearOnly;

function PatientForm({ detail, onDone }: Props) {
  const { id, profile } = detail;
  const save = useAction('administrator.correctDetails');
  const check = useDuplicateCheck(detail);
  const [problems, setProblems] = useState<readonly FieldError[]>([]);
  const [more, setMore] = useState({
    sex: profile?.sex ?? '',
    number: profile?.number ?? '',
    contact: profile?.contact ?? '',
  });
  const latestMore = useWhileMounted(more);
  const { values, found, hasFailed } = check;
  const isRenamed = (['family', 'given', 'birthDate'] as const).some(
    (field) => values[field].trim() !== profile?.[field],
  );
  const isWarned = hasFailed || (found !== undefined && !isClear(found));
  const submit = async (): Promise<void> => {
    const missing = missingIdentityErrors(values, t('administrator.correct.missing'));
    setProblems(missing);
    if (missing.length > 0) return;
    const needsCheck = isRenamed || detail.isUnfindable || detail.hasOnlyAliases;
    const answer = needsCheck && !isWarned ? (found ?? (await check.ask())) : found;
    if (needsCheck && !isWarned && !(answer && isClear(answer))) return;
    if (latestMore.current === undefined) return;
    const identifiers = answer?.identifiers ?? [];
    const corrected = { ...profile, ...values, ...latestMore.current };
    const saved = await save.run({ id, profile: corrected, ...(needsCheck && { identifiers }) });
    if (saved !== undefined) onDone(saved);
  };
  return (
    <Form isCompact onSubmit={submit} problems={problems}>
      <p>{t('administrator.correct.text')}</p>
      <IdentityFields
        labelOf={(field) => t(`administrator.profile.${IDENTITY_LABELS[field]}`)}
        values={values}
        onChange={check.change}
        problems={problems}
      />
      <SelectField
        name="sex"
        label={t('administrator.profile.sex')}
        value={more.sex || 'unknown'}
        onChange={(sex) => setMore({ ...more, sex })}
        options={SEXES.map((value) => ({ value, label: t(`administrator.sex.${value}`) }))}
      />
      {(['number', 'contact'] as const).map((field) => (
        <TextField
          key={field}
          name={field}
          label={t(`administrator.profile.${field}`)}
          isOptional
          value={more[field]}
          onInput={(text) => setMore({ ...more, [field]: text })}
          lengthMax={field === 'number' ? 60 : 120}
        />
      ))}
      {found === undefined ? null : (
        <DuplicateMatches
          found={found}
          advice={t(found.isHidden ? 'administrator.correct.namesake' : 'administrator.correct.matches')}
        />
      )}
      {hasFailed ? (
        <>
          <ErrorMessage error={check.action.error} onRetry={() => void check.ask()} />
          <FailedLimitText error={check.action.error} />
          <p>{t('administrator.correct.unchecked')}</p>
        </>
      ) : null}
      <ActionStatus of={save} working={t('design.commit.waiting')} />
      <SubmitRow
        label={t(isWarned ? 'administrator.correct.anyway' : 'administrator.correct.save')}
        isBusy={save.isRunning || check.action.isRunning}
      />
    </Form>
  );
}
