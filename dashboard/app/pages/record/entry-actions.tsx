/** The clinical actions on an entry, used by the key information and by the entry's own page. */
import { useState } from 'preact/hooks';
import { Button, Link } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import type { EntryRights } from '../../worker/record/authorship.ts';
import type { EntryKind } from '../../worker/record/resource-view.ts';
import { ConfirmDialog } from '../common/confirm-dialog.tsx';
import { useAllergyCheck } from '../entry/allergy-check.tsx';
import { CHART_FORMS, mayUseForm } from '../entry/chart-forms.ts';
import { writesAsClinician } from '../entry/writer.ts';
import { formPath, type ChartLocation } from './chart-location.ts';

/** The current chart and the reader's permissions in it. */
export interface ActionScope extends EntryRights {
  chart: ChartLocation;
}

const FORMS = { medicine: ['stop', 'dose'], problem: ['resolve', 'refute'] } as const;

/** `name` lets screen reader users distinguish the links of different rows. */
export function ChangeLinks(props: {
  scope: ActionScope;
  kind: EntryKind;
  record?: string;
  name: string;
  isButton?: boolean;
}) {
  const { scope, kind, record, name, isButton = false } = props;
  const forms = FORMS[kind].filter(
    (form) => scope.canCorrect && mayUseForm(CHART_FORMS[form], scope.chart, scope.writable),
  );
  const textOf = (form: (typeof forms)[number]): string =>
    t(writesAsClinician(scope.chart) ? `entry.change.${form}` : `entry.change.${form}.plain`);
  return (
    <>
      {forms.map((form) => (
        <Link
          key={form}
          to={formPath(scope.chart.base, form, record)}
          label={`${textOf(form)}: ${name}`}
          {...(isButton && { kind: 'secondary' })}
        >
          {textOf(form)}
        </Link>
      ))}
    </>
  );
}

interface CorrectionProps {
  scope: ActionScope;
  record: string;
  /** The text of the correction. */
  text: string;
  /** The name of the medicine, if the entry is one. */
  medicine: string | undefined;
}

/** Lets a clinician accept a patient's correction, or keep the entry as it is. */
export function CorrectionAnswers(props: CorrectionProps) {
  const { scope, medicine } = props;
  const [answer, setAnswer] = useState<'accept' | 'reject'>();
  if (!scope.canReview || (medicine !== undefined && !mayUseForm(CHART_FORMS.dose, scope.chart))) return null;
  return (
    <>
      {(['accept', 'reject'] as const).map((one) => (
        <Button key={one} kind="quiet" onClick={() => setAnswer(one)}>
          {t(`entry.correction.${one}`)}
        </Button>
      ))}
      {answer === undefined ? null : (
        <AnswerDialog {...props} answer={answer} onClose={() => setAnswer(undefined)} />
      )}
    </>
  );
}

function AnswerDialog(props: CorrectionProps & { answer: 'accept' | 'reject'; onClose: () => void }) {
  const {
    scope: { chart },
    record,
    text,
    answer,
    onClose,
  } = props;
  const isAccepted = answer === 'accept';
  const medicine = (isAccepted && props.medicine) || '';
  const [value, onChange] = useState('');
  const allergyCheck = useAllergyCheck({ chart, isWanted: medicine !== '' }, medicine, { value, onChange });
  return (
    <ConfirmDialog
      title={t(`entry.correction.${answer}.title`)}
      call="entry.answerCorrection"
      hasSubmission
      input={{ patient: chart.chartRef.patient, record, isAccepted }}
      action={t(`entry.correction.${answer}`)}
      recheck={allergyCheck.recheck}
      onClose={onClose}
      kind="primary"
    >
      <p>{t(`entry.correction.${answer}.lead`)}</p>
      <p dir="auto">{text}</p>
      <p>{t(`entry.correction.${answer}.text`)}</p>
      {allergyCheck.warning}
    </ConfirmDialog>
  );
}

/**
 * `seen` lists the entries on screen. It is captured when the dialog opens, so that a newer entry is not
 * confirmed without being seen.
 */
export function ConfirmMedication({ scope, seen }: { scope: ActionScope; seen: string[] }) {
  const [asked, setAsked] = useState<string[]>();
  return (
    <>
      <Button kind="quiet" onClick={() => setAsked(seen)}>
        {t('entry.confirm-list')}
      </Button>
      {asked === undefined ? null : (
        <ConfirmDialog
          title={t('entry.confirm-list.title')}
          call="entry.confirmMedication"
          input={{ patient: scope.chart.chartRef.patient, seen: asked }}
          action={t('entry.confirm-list')}
          onClose={() => setAsked(undefined)}
          kind="primary"
        >
          <p>{t('entry.confirm-list.text')}</p>
        </ConfirmDialog>
      )}
    </>
  );
}
