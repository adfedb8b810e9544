import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { isClinicianKind } from '#client/clinical';
import type { RecordView } from '../../worker/record/record-view.ts';
import { ChangeLinks, CorrectionAnswers } from './entry-actions.tsx';
import { resourceTitleText, resourceValueText } from './resource-text.ts';
import { Button, CommitNotice, Link, Notice } from '../../design/index.ts';
import type { InputOf, OutputOf } from '../../worker/calls.ts';
import type { ResourceDisplayView } from '../../worker/record/resource-view.ts';
import { t } from '../../i18n/translate.ts';
import { CHART_FORMS, mayUseForm, type ChartFormKind } from '../entry/chart-forms.ts';
import { writesAsClinician } from '../entry/writer.ts';
import { formPath, type ChartLocation } from './chart-location.ts';
import { ConfirmDialog } from '../common/confirm-dialog.tsx';
import { isStaff } from '../../state/session.ts';
import { useAction } from '../../state/use-action.ts';
import { ActionStatus } from '../common/action-status.tsx';
import { OtherReadings } from './other-readings.tsx';
import { isEditableReading } from '../entry/editable-reading.ts';
import { EntrySubject } from './entry-name.tsx';

/** Types that a form can correct. */
const FORMS: Readonly<Record<string, ChartFormKind>> = {
  AllergyIntolerance: 'allergy',
  Condition: 'condition',
  MedicationStatement: 'drug',
  Appointment: 'appointment',
  RelatedPerson: 'contact',
};
/** Adds the types whose form has too few fields to correct what a hospital sent. */
const TYPED_FORMS: typeof FORMS = {
  ...FORMS,
  Consent: 'wishes',
  Device: 'implant',
  FamilyMemberHistory: 'family',
  Procedure: 'operation',
};
/** Clinical types that have an "entered in error" status in FHIR. */
const STRUCK = new Set(
  `AllergyIntolerance Appointment CarePlan CareTeam ClinicalImpression Condition Consent DetectedIssue Device DeviceRequest
  DeviceUseStatement DiagnosticReport DocumentReference Encounter EpisodeOfCare FamilyMemberHistory Flag ImagingStudy
  Immunization Media MedicationAdministration MedicationDispense MedicationRequest MedicationStatement NutritionOrder
  Observation Procedure QuestionnaireResponse RelatedPerson RiskAssessment ServiceRequest VisionPrescription`.split(
    /\s+/,
  ),
);

/** The actions on a record for users who may write: correct it, cancel it, or mark it as entered in error. */
// oxlint-disable-next-line complexity -- split `RecordActions` before adding a branch
export function RecordActions(props: { chart: ChartLocation; view: RecordView; read: ResourceDisplayView }) {
  const { view, read } = props;
  const { id: record, rights, isOwn, writerRole } = view;
  const { reader, chartRef, base } = props.chart;
  const [height, setHeight] = useState<number>();
  const { type, isOff } = read;
  const forms = read.author?.isImported || writerRole === 'device' ? FORMS : TYPED_FORMS;
  const kind = Object.hasOwn(forms, type)
    ? forms[type]
    : isEditableReading(props.chart, view)
      ? 'reading'
      : undefined;
  // Of all consents, only the patient's own wishes have a form.
  const hasForm = kind !== undefined && (kind !== 'wishes' || isOwn);
  const form = hasForm && mayUseForm(CHART_FORMS[kind], props.chart, rights.writable) ? kind : undefined;
  const isClinician = writesAsClinician(props.chart);
  const isDoubted = read.mayBeOtherPatient === true && isClinician && !isStaff();
  const scope = { ...rights, chart: props.chart };
  const name = resourceTitleText(read);
  if (read.corrects !== undefined && isClinician)
    return (
      <div class="actions no-print">
        <CorrectionAnswers
          {...{ scope, record }}
          text={`${name} ${resourceValueText(read)}`}
          medicine={type.startsWith('Medication') ? name : undefined}
        />
      </div>
    );
  const isTreated = rights.writable?.some(
    (category) => category === view.category || (isOwn && type === 'DocumentReference'),
  );
  if (reader === 'colleague' && (!isTreated || type === 'Appointment')) return null;
  const isShareTerms = type === 'Consent' && view.category === 'administrative';
  // Our own extracts and alert limits have these types too.
  const isSent = ['Composition', 'Goal'].includes(type) && read.author?.isImported === true;
  const mayStrike = isSent || (STRUCK.has(type) && !isShareTerms);
  // A team with the summary scope can correct only its own entries.
  if (!(rights.canCorrect || isOwn) || !(mayStrike || isDoubted)) return null;
  if (isStaff() && type.startsWith('Medication')) return null;
  if (height !== undefined) return <CommitNotice height={height} />;
  const entry = { view, locator: { ...chartRef, record }, onDone: setHeight };
  const standsBeside =
    !isClinician && isClinicianKind(writerRole) && type !== 'Appointment' && type !== 'RelatedPerson';
  return (
    <ActionList isClinician={isClinician}>
      {isDoubted ? <RecordAction call="entry.keepCopy" words="entry.keep-copy" {...entry} /> : null}
      {read.entryKind && <ChangeLinks {...{ scope, record, name }} kind={read.entryKind} isButton />}
      {form === undefined ? null : (
        <Link kind="secondary" to={formPath(base, form, record)}>
          {t(type !== 'Appointment' ? 'entry.correct' : isOff ? 'entry.book-again' : 'entry.change')}
        </Link>
      )}
      {type !== 'Appointment' || isOff ? null : (
        <RecordAction call="entry.cancelAppointment" words="entry.call-off" {...entry} />
      )}
      <RecordAction
        call="entry.markEnteredInError"
        words={type === 'RelatedPerson' ? 'entry.contact.remove' : 'entry.strike'}
        standsBeside={standsBeside}
        mayHaveCopies={type === 'Observation' && view.category === 'vital-signs'}
        {...entry}
      >
        {isClinician && isTypedNote(view) ? <p>{t('entry.strike.note')}</p> : null}
      </RecordAction>
    </ActionList>
  );
}

const isTypedNote = ({ read, writerRole, attachments }: RecordView): boolean =>
  read?.type === 'DocumentReference' &&
  !read.author?.isImported &&
  isClinicianKind(writerRole) &&
  attachments.some(({ text }) => text !== undefined);

/** A patient gets one link, which opens her choices. */
function ActionList({ isClinician, children }: { isClinician: boolean; children: ComponentChildren }) {
  const actions = <div class="actions no-print">{children}</div>;
  return isClinician ? (
    actions
  ) : (
    <details class="entry-changes no-print">
      <summary>{t('entry.change.ask')}</summary>
      {actions}
    </details>
  );
}

/** An action that needs confirmation, because it changes what every reader sees. */
function RecordAction(props: {
  call: 'entry.markEnteredInError' | 'entry.cancelAppointment' | 'entry.keepCopy';
  words: 'entry.strike' | 'entry.contact.remove' | 'entry.call-off' | 'entry.keep-copy';
  view: RecordView;
  locator: InputOf<'entry.markEnteredInError'>;
  /** The user's version will be attached to a clinician's entry as a correction. */
  standsBeside?: boolean;
  /** Other records may hold the same readings. They are looked up before the question is asked. */
  mayHaveCopies?: boolean;
  onDone: (height: number) => void;
  /** Further advice, for the dialog. */
  children?: ComponentChildren;
}) {
  const { call, words, locator, onDone } = props;
  const [isAsked, setAsked] = useState(false);
  const check = useAction('entry.getReadingCopies');
  const [found, setFound] = useState<OutputOf<'entry.getReadingCopies'>>();
  const ask = async (): Promise<void> => {
    const copies = props.mayHaveCopies ? await check.run(locator) : undefined;
    setFound(copies);
    setAsked(!props.mayHaveCopies || copies !== undefined);
  };
  return (
    <>
      <Button kind="quiet" isBusy={check.isRunning} onClick={() => void ask()}>
        {t(words)}
      </Button>
      {props.mayHaveCopies ? <ActionStatus of={check} /> : null}
      {isAsked ? (
        <ConfirmDialog
          title={t(`${words}.title`)}
          call={call}
          input={locator}
          hasSubmission
          action={t(words)}
          {...(call === 'entry.keepCopy' ? { kind: 'primary' } : { closeLabel: t('entry.keep') })}
          onClose={() => setAsked(false)}
          onDone={({ height }) => onDone(height)}
        >
          <EntrySubject view={props.view} />
          <p>{t(props.standsBeside ? 'entry.change.beside' : `${words}.text`)}</p>
          {props.children}
          {found?.copies ? <p>{t('entry.strike.copies', { count: found.copies })}</p> : null}
          <OtherReadings count={found?.otherReadings ?? 0} />
          {found?.isComplete === false ? <Notice tone="wait" text={t('entry.strike.partial')} /> : null}
        </ConfirmDialog>
      ) : null}
    </>
  );
}
