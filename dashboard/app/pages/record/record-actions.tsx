import { useState } from 'preact/hooks';
import { Button, CommitNotice, Link } from '../../design/index.ts';
import type { InputOf } from '../../worker/calls.ts';
import type { ResourceDisplayView } from '../../worker/record/resource-view.ts';
import { t } from '../../i18n/translate.ts';
import type { ChartFormKind } from '../entry/chart-forms.ts';
import { formPath, type ChartLocation } from './chart-location.ts';
import { ConfirmDialog } from '../common/confirm-dialog.tsx';
import { isStaff } from '../../state/session.ts';

/** Types that a form can correct. */
const FORMS: Readonly<Record<string, ChartFormKind>> = {
  AllergyIntolerance: 'allergy',
  Condition: 'condition',
  MedicationStatement: 'drug',
  Appointment: 'appointment',
};
/** Whose standard has a word for "entered in error". */
const STRUCK = new Set(
  `AllergyIntolerance Appointment CarePlan Condition Device DeviceUseStatement DiagnosticReport DocumentReference Encounter
  FamilyMemberHistory Flag Immunization MedicationRequest MedicationStatement Observation Procedure RelatedPerson ServiceRequest`.split(
    /\s+/,
  ),
);

/** What whoever may write here can do about one record: correct it, call it off, or strike it out. */
export function RecordActions(props: { chart: ChartLocation; record: string; read: ResourceDisplayView }) {
  const { record, read } = props;
  const { reader, chartRef, base } = props.chart;
  const [height, setHeight] = useState<number>();
  const { type, isOff } = read;
  const form = Object.hasOwn(FORMS, type) ? FORMS[type] : undefined;
  if (reader === 'colleague' || !STRUCK.has(type)) return null;
  if (isStaff() && type.startsWith('Medication')) return null;
  if (height !== undefined) return <CommitNotice height={height} />;
  const locator = { ...chartRef, record };
  return (
    <div class="actions no-print">
      {form === undefined ? null : (
        <Link kind="secondary" to={formPath(base, form, record)}>
          {t(type !== 'Appointment' ? 'entry.correct' : isOff ? 'entry.book-again' : 'entry.change')}
        </Link>
      )}
      {type !== 'Appointment' || isOff ? null : (
        <RecordAction
          call="entry.cancel-appointment"
          words="entry.call-off"
          locator={locator}
          onDone={setHeight}
        />
      )}
      <RecordAction
        call="entry.strike"
        words={type === 'RelatedPerson' ? 'entry.contact.remove' : 'entry.strike'}
        locator={locator}
        onDone={setHeight}
      />
    </div>
  );
}

/** Done after a question: what everybody reads changes with it. */
function RecordAction(props: {
  call: 'entry.strike' | 'entry.cancel-appointment';
  words: 'entry.strike' | 'entry.contact.remove' | 'entry.call-off';
  locator: InputOf<'entry.strike'>;
  onDone: (height: number) => void;
}) {
  const { call, words, locator, onDone } = props;
  const [isAsked, setAsked] = useState(false);
  return (
    <>
      <Button kind="quiet" onClick={() => setAsked(true)}>
        {t(words)}
      </Button>
      {isAsked ? (
        <ConfirmDialog
          title={t(`${words}.title`)}
          call={call}
          input={locator}
          action={t(words)}
          closeLabel={t('entry.keep')}
          onClose={() => setAsked(false)}
          onDone={({ height }) => onDone(height)}
        >
          <p>{t(`${words}.text`)}</p>
        </ConfirmDialog>
      ) : null}
    </>
  );
}
