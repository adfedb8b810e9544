/** The clinical actions on an entry, used by the key information and by the entry's own page. */
import { useState } from 'preact/hooks';
import { Button, Link } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { refreshChart } from '../../state/records-revision.ts';
import type { EntryRights } from '../../worker/record/authorship.ts';
import type { EntryKind } from '../../worker/record/resource-view.ts';
import { ConfirmDialog } from '../common/confirm-dialog.tsx';
import { CHART_FORMS, mayUseForm } from '../entry/chart-forms.ts';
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
  return (
    <>
      {forms.map((form) => (
        <Link
          key={form}
          to={formPath(scope.chart.base, form, record)}
          label={`${t(`entry.change.${form}`)}: ${name}`}
          {...(isButton && { kind: 'secondary' })}
        >
          {t(`entry.change.${form}`)}
        </Link>
      ))}
    </>
  );
}

/** Lets a clinician accept a patient's correction, or keep the entry as it is. `text` is what the correction says. */
export function CorrectionAnswers(props: {
  scope: ActionScope;
  record: string;
  text: string;
  isMedicine: boolean;
}) {
  const { scope, record, text, isMedicine } = props;
  const [answer, setAnswer] = useState<'accept' | 'reject'>();
  if (!scope.canReview || (isMedicine && !mayUseForm(CHART_FORMS.dose, scope.chart))) return null;
  return (
    <>
      {(['accept', 'reject'] as const).map((one) => (
        <Button key={one} kind="quiet" onClick={() => setAnswer(one)}>
          {t(`entry.correction.${one}`)}
        </Button>
      ))}
      {answer === undefined ? null : (
        <ConfirmDialog
          title={t(`entry.correction.${answer}.title`)}
          call="entry.answerCorrection"
          hasSubmission
          input={{ patient: scope.chart.chartRef.patient, record, isAccepted: answer === 'accept' }}
          action={t(`entry.correction.${answer}`)}
          onClose={() => setAnswer(undefined)}
          kind="primary"
          onDone={refreshChart}
        >
          <p>{t(`entry.correction.${answer}.lead`)}</p>
          <p dir="auto">{text}</p>
          <p>{t(`entry.correction.${answer}.text`)}</p>
        </ConfirmDialog>
      )}
    </>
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
          onDone={refreshChart}
        >
          <p>{t('entry.confirm-list.text')}</p>
        </ConfirmDialog>
      )}
    </>
  );
}
