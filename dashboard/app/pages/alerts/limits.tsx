import './alerts.css';
import { Fragment } from 'preact';
import { useRef } from 'preact/hooks';
import { SILENCE_HOURS_MAX } from '#consensus/ledger';
import {
  EPISODE_BOUNDS,
  hasEpisodeBounds,
  unitText,
  URGENT_MEASURES,
  vitalSignOf,
  type PatientLimits,
  type UrgentMeasure,
  type UrgentSide,
} from '#client/clinical';
import {
  Button,
  CheckboxesField,
  fieldErrorIf,
  Notice,
  RadiosField,
  TextField,
  type FieldError,
} from '../../design/index.ts';
import { measurementName } from '../../i18n/clinical-names.ts';
import { numberText } from '../../i18n/format.ts';
import { currentLocale } from '../../i18n/locale.ts';
import { hasTranslation, t } from '../../i18n/translate.ts';
import { useCall, useInitialCall } from '../../state/use-call.ts';
import { useDraft } from '../../state/use-draft.ts';
import type { LimitsView } from '../../worker/alerts/limits.ts';
import { CallResult } from '../common/call-result.tsx';
import { DraftForm } from '../common/draft-form.tsx';
import { parseTypedNumber, typedText } from '../common/typed-number.ts';
import { parseErrors } from '../common/typed-text.ts';
import type { ChartFormProps } from '../entry/chart-forms.ts';
import { parseAlertLimit } from './typed-limit.ts';

const SIDES = ['low', 'high'] as const;
const SILENCE = 'silence';
const SIGNS = URGENT_MEASURES.filter(({ code }) => vitalSignOf(code) !== undefined);
const LAB_TESTS = URGENT_MEASURES.filter((measure) => !SIGNS.includes(measure));

/** The form's input, keyed by field name. */
type Typed = Readonly<Record<string, string>>;

const fieldOf = (code: string, side: UrgentSide): string => `${side}-${code}`;

function nameOf(code: string): string {
  const key = `urgent.measure.${code}`;
  return hasTranslation(key) ? t(key) : measurementName(code);
}

const typedOf = (limits: PatientLimits): Typed =>
  Object.fromEntries(
    URGENT_MEASURES.flatMap(({ code }) =>
      SIDES.map((side) => {
        const limit = limits[code]?.[side] ?? null;
        return [fieldOf(code, side), limit === null ? '' : typedText(limit)];
      }),
    ),
  );

/**
 * Parses the limits; an empty field means no limit. Only measures that differ from the defaults are kept, so
 * the others still adjust with the patient's age.
 */
function parseLimits(
  typed: Typed,
  defaults: PatientLimits,
): { limits: PatientLimits; problems: FieldError[] } {
  const problems: FieldError[] = [];
  const changed = URGENT_MEASURES.flatMap((measure) => {
    const { code } = measure;
    const name = nameOf(code);
    const [low = null, high = null] = SIDES.map((side) => {
      const text = typed[fieldOf(code, side)]?.trim() ?? '';
      if (text === '') return null;
      // Parsing rounds, which would turn a default that was converted from another unit into an own limit.
      const usual = defaults[code]?.[side] ?? null;
      if (usual !== null && text === typedText(usual)) return usual;
      const parsed = parseAlertLimit(measure, text, name);
      problems.push(...parseErrors(fieldOf(code, side), parsed));
      return parsed.value ?? Number.NaN;
    });
    const isCrossed = low !== null && high !== null && low >= high;
    problems.push(...fieldErrorIf(isCrossed, fieldOf(code, 'low'), t('urgent.limits.crossed', { name })));
    return low === defaults[code]?.low && high === defaults[code].high
      ? []
      : [[code, { low, high }] as const];
  });
  return { limits: Object.fromEntries(changed), problems };
}

/** The form in which a doctor sets a patient's alert thresholds. */
export function LimitsForm(props: ChartFormProps) {
  const limits = useInitialCall('alerts.getLimits', { patient: props.chart.chartRef.patient });
  return <CallResult state={limits}>{(view) => <Limits {...props} view={view} />}</CallResult>;
}

function Limits({ chart, view, onSaved }: ChartFormProps & { view: LimitsView }) {
  const { patient } = chart.chartRef;
  const { defaults, own } = view;
  const form = useDraft<Typed>(`limits:${patient}`, {
    ...typedOf({ ...defaults, ...own }),
    [SILENCE]: String(view.silenceHours ?? ''),
    settling: view.settling.join(' '),
    scale: String(view.saturationScale),
    // A submitted draft keeps every value as it was shown, and so must keep this.
    seenHeight: String(view.height),
  });
  const { values: typed, bind } = form;
  const { limits, problems } = parseLimits(typed, defaults);
  const silenceHours = typed[SILENCE]?.trim()
    ? (parseTypedNumber(typed[SILENCE], ['h', 'hours']).value ?? Number.NaN)
    : null;
  const isSilenceWrong =
    silenceHours !== null &&
    (!Number.isInteger(silenceHours) || silenceHours < 0 || silenceHours > SILENCE_HOURS_MAX);
  const isAdult = hasEpisodeBounds(view.birthDate, Date.now());
  const settling = isAdult ? (typed['settling'] ?? '').split(' ').filter(Boolean) : [];
  // Expand the section if it has custom limits, whether saved or from a restored draft.
  const hasOwnLabLimits = LAB_TESTS.some(
    ({ code }) => Object.hasOwn(own, code) || Object.hasOwn(limits, code),
  );
  const wasLabShown = useRef(false);
  wasLabShown.current ||= hasOwnLabLimits;
  const row = (measure: UrgentMeasure) => (
    <Fragment key={measure.code}>
      <LimitRow measure={measure} defaults={defaults} form={form} />
      {!isAdult && Object.hasOwn(limits, measure.code) ? (
        <Notice tone="wait" text={t('urgent.limits.fixed', { name: nameOf(measure.code) })} />
      ) : null}
    </Fragment>
  );
  return (
    <DraftForm
      form={form}
      call="alerts.setLimits"
      check={() => [
        ...problems,
        ...fieldErrorIf(
          isSilenceWrong,
          SILENCE,
          t('urgent.limits.silence.wrong', { max: SILENCE_HOURS_MAX }),
        ),
      ]}
      input={() => ({
        patient,
        limits,
        silenceHours,
        settling,
        seenHeight: Number(typed['seenHeight']),
        saturationScale: typed['scale'] === '2' ? (2 as const) : (1 as const),
      })}
      onSent={() =>
        onSaved(
          <Notice tone="good" title={t('urgent.limits.saved')} text={t('urgent.limits.saved.text')}>
            <UnreachedNotice patient={patient} />
          </Notice>,
        )
      }
      action={t('urgent.limits.save')}
      working={t('design.commit.waiting')}
      more={
        <Button
          kind="secondary"
          onClick={() => form.set({ ...typedOf(defaults), scale: '1', settling: '', [SILENCE]: '' })}
        >
          {t('urgent.limits.reset')}
        </Button>
      }
    >
      <p class="hint">{t('urgent.limits.lead')}</p>
      {view.birthDate ? null : <Notice text={t('urgent.limits.no-age')} />}
      {view.unreached > 0 ? <Notice tone="halt" text={t('urgent.limits.unreached')} /> : null}
      {SIGNS.map(row)}
      <SaturationScale value={typed['scale']} onChange={(scale) => form.set({ scale })} />
      {isAdult ? (
        <Settling values={settling} onChange={(codes) => form.set({ settling: codes.join(' ') })} />
      ) : null}
      <details open={wasLabShown.current}>
        <summary>{t('urgent.limits.laboratory')}</summary>
        <div class="stack">{LAB_TESTS.map(row)}</div>
      </details>
      <TextField
        {...bind(SILENCE)}
        label={t('urgent.limits.silence')}
        hint={t('urgent.limits.silence.hint')}
        inputMode="decimal"
        width="short"
      />
    </DraftForm>
  );
}

function LimitRow(props: {
  measure: UrgentMeasure;
  defaults: PatientLimits;
  form: Pick<ReturnType<typeof useDraft<Typed>>, 'bind'>;
}) {
  const { code, ucum } = props.measure;
  return (
    <fieldset class="limit-row">
      <legend>{nameOf(code)}</legend>
      {SIDES.map((side) => {
        const usual = props.defaults[code]?.[side] ?? null;
        return (
          <TextField
            key={side}
            {...props.form.bind(fieldOf(code, side))}
            label={t(`urgent.limits.${side}`)}
            hint={
              usual === null
                ? t('urgent.limits.default.none')
                : t('urgent.limits.default', { value: numberText(usual) })
            }
            inputMode="decimal"
            width="short"
            suffix={currentLocale().unit(unitText(ucum))}
          />
        );
      })}
    </fieldset>
  );
}

const SaturationScale = (props: { value: string | undefined; onChange: (scale: string) => void }) => (
  <RadiosField
    {...props}
    name="scale"
    label={t('news2.scale')}
    choices={[
      { value: '1', label: t('news2.scale.1') },
      { value: '2', label: t('news2.scale.2'), hint: t('news2.scale.2.hint') },
    ]}
  />
);

const Settling = (props: { values: string[]; onChange: (codes: string[]) => void }) => (
  <CheckboxesField
    {...props}
    name="settling"
    label={t('urgent.limits.settling')}
    hint={`${t('urgent.limits.settling.hint')} ${t('urgent.unreviewed')}`}
    choices={SIGNS.flatMap(({ code, ucum }) => {
      const { low, high } = EPISODE_BOUNDS[code] ?? {};
      if (low === undefined || high === undefined) return [];
      const hint = t('urgent.limits.settling.bounds', {
        lowMinutes: low.briefMinutes,
        low: low.severe,
        highMinutes: high.briefMinutes,
        high: high.severe,
        unit: currentLocale().unit(unitText(ucum)),
      });
      return { value: code, label: nameOf(code), hint };
    })}
  />
);

/** Warns when a device has not received the limits that were just saved. */
function UnreachedNotice({ patient }: { patient: string }) {
  const state = useCall('alerts.getLimits', { patient });
  return state.kind === 'ready' && state.value.unreached > 0 ? (
    <Notice tone="halt" text={t('urgent.limits.unreached')} />
  ) : null;
}
