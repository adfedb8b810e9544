import './alerts.css';
import { useState } from 'preact/hooks';
import { SILENCE_HOURS_MAX } from '#consensus/ledger';
import {
  unitText,
  URGENT_MEASURES,
  vitalSignOf,
  type PatientLimits,
  type UrgentMeasure,
  type UrgentSide,
} from '#client/clinical';
import {
  Button,
  CommitStatus,
  fieldErrorIf,
  Form,
  Link,
  Literal,
  Notice,
  PageLayout,
  SubmitRow,
  TextField,
  type FieldError,
} from '../../design/index.ts';
import { measurementName } from '../../i18n/clinical-names.ts';
import { numberText } from '../../i18n/format.ts';
import { currentLocale } from '../../i18n/locale.ts';
import { hasTranslation, t } from '../../i18n/translate.ts';
import type { PageProps } from '../../router/route.ts';
import { useAction } from '../../state/use-action.ts';
import { useCall } from '../../state/use-call.ts';
import type { LimitsView } from '../../worker/alerts/calls.ts';
import { ActionStatus } from '../common/action-status.tsx';
import { CallResult } from '../common/call-result.tsx';
import { parseTypedNumber } from '../common/parse-input.ts';

const SIDES = ['low', 'high'] as const;
const SILENCE = 'silence';
const SIGNS = URGENT_MEASURES.filter(({ code }) => vitalSignOf(code) !== undefined);
const LAB_TESTS = URGENT_MEASURES.filter((measure) => !SIGNS.includes(measure));

/** What is typed, by field name. */
type Typed = Readonly<Record<string, string>>;

const fieldOf = (code: string, side: UrgentSide): string => `${side}-${code}`;

function nameOf(code: string): string {
  const key = `urgent.measure.${code}`;
  return hasTranslation(key) ? t(key) : measurementName(code);
}

const typedOf = (limits: PatientLimits): Typed =>
  Object.fromEntries(
    Object.entries(limits).flatMap(([code, range]) =>
      SIDES.map((side) => [fieldOf(code, side), String(range[side] ?? '')]),
    ),
  );

/** An empty field is no limit. Only what differs from the defaults is kept, so the rest goes on following her age. */
function parseLimits(
  typed: Typed,
  defaults: PatientLimits,
): { limits: PatientLimits; problems: FieldError[] } {
  const problems: FieldError[] = [];
  const changed = URGENT_MEASURES.flatMap(({ code }) => {
    const name = nameOf(code);
    const [low = null, high = null] = SIDES.map((side) => {
      const text = typed[fieldOf(code, side)]?.trim() ?? '';
      const value = text === '' ? null : parseTypedNumber(text);
      problems.push(
        ...fieldErrorIf(Number.isNaN(value), fieldOf(code, side), t('urgent.limits.not-a-number', { name })),
      );
      return value;
    });
    const isCrossed = low !== null && high !== null && low >= high;
    problems.push(...fieldErrorIf(isCrossed, fieldOf(code, 'low'), t('urgent.limits.crossed', { name })));
    return low === defaults[code]?.low && high === defaults[code].high
      ? []
      : [[code, { low, high }] as const];
  });
  return { limits: Object.fromEntries(changed), problems };
}

/** A doctor adjusts the values at which one patient's readings raise an alert. */
export function Page({ parameters: { patient = '' } }: PageProps) {
  const banner = useCall('doctor.whose', { patient });
  const limits = useCall('alerts.limits', { patient });
  return (
    <PageLayout title={t('urgent.limits.title')} lead={t('urgent.limits.lead')}>
      {banner.kind === 'ready' ? (
        <h2>
          <Literal>{banner.value.name}</Literal>
        </h2>
      ) : null}
      <CallResult state={limits}>
        {(view) => <LimitsForm patient={patient} view={view} onSaved={limits.reload} />}
      </CallResult>
    </PageLayout>
  );
}

function LimitsForm({ patient, view, onSaved }: { patient: string; view: LimitsView; onSaved: () => void }) {
  const { defaults, own } = view;
  const [typed, setTyped] = useState<Typed>({
    ...typedOf({ ...defaults, ...own }),
    [SILENCE]: String(view.silenceHours),
  });
  const [problems, setProblems] = useState<readonly FieldError[]>([]);
  const [savedHeight, setSavedHeight] = useState<number>();
  const action = useAction('alerts.set-limits');
  const edit = (part: Typed): void => {
    setSavedHeight(undefined);
    setTyped((before) => ({ ...before, ...part }));
  };
  const bind = (name: string) => ({
    name,
    value: typed[name] ?? '',
    onInput: (text: string) => edit({ [name]: text }),
  });
  const save = async (): Promise<void> => {
    const { limits, problems: found } = parseLimits(typed, defaults);
    const silenceHours = parseTypedNumber(typed[SILENCE] ?? '');
    const isWrong = !Number.isInteger(silenceHours) || silenceHours > SILENCE_HOURS_MAX;
    found.push(
      ...fieldErrorIf(isWrong, SILENCE, t('urgent.limits.silence.wrong', { max: SILENCE_HOURS_MAX })),
    );
    setProblems(found);
    if (found.length > 0) return;
    setSavedHeight((await action.run({ patient, limits, silenceHours }))?.height);
    onSaved();
  };
  const hasOwnLabLimits = LAB_TESTS.some(({ code }) => Object.hasOwn(own, code));
  const row = ({ code, ucum }: UrgentMeasure) => (
    <fieldset key={code} class="limit-row">
      <legend>{nameOf(code)}</legend>
      {SIDES.map((side) => {
        const usual = defaults[code]?.[side] ?? null;
        return (
          <TextField
            key={side}
            {...bind(fieldOf(code, side))}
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
  return (
    <Form onSubmit={save} problems={problems}>
      {view.isAgeKnown ? null : <Notice text={t('urgent.limits.no-age')} />}
      {view.unreached > 0 ? <Notice tone="halt" text={t('urgent.limits.unreached')} /> : null}
      {SIGNS.map(row)}
      <details open={hasOwnLabLimits || problems.length > 0}>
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
      <ActionStatus of={action} working={t('design.commit.waiting')} />
      <div role="status">
        {savedHeight === undefined ? null : (
          <Notice tone="good" title={t('urgent.limits.saved')}>
            <CommitStatus height={savedHeight} />
          </Notice>
        )}
      </div>
      <SubmitRow label={t('urgent.limits.save')} isBusy={action.isRunning}>
        <Button kind="secondary" onClick={() => edit(typedOf(defaults))}>
          {t('urgent.limits.reset')}
        </Button>
        <Link to={`/doctor/patients/${patient}`}>{t('urgent.limits.back')}</Link>
      </SubmitRow>
    </Form>
  );
}
