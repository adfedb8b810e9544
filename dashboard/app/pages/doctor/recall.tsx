import { useState } from 'preact/hooks';
import { ANALYTES, CONDITION_GROUPS, MEASURED, unitText } from '#client/clinical';
import {
  bindFields,
  fieldErrorIf,
  Form,
  PageLayout,
  SelectField,
  SubmitRow,
  TextField,
  type FieldError,
} from '../../design/index.ts';
import { measurementName } from '../../i18n/clinical-names.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { currentLocale } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { lastRecall } from '../../state/last-recall.ts';
import { useCall } from '../../state/use-call.ts';
import type { RecallInput } from '../../worker/doctor/recall.ts';
import { parseTypedNumber, typedText } from '../common/typed-number.ts';
import { RecallResult } from './recall-result.tsx';
import { valueOf } from './use-patients.ts';

type Values = Record<'condition' | 'test' | 'unit' | 'above' | 'below' | 'months' | 'team', string>;

const MONTHS_MAX = 1_200;
const EXAMPLE: RecallInput = {
  condition: 'Diabetes',
  test: 'HbA1c',
  unit: 'mmol/mol',
  above: 64,
  olderThanMonths: 6,
  team: '',
};

/** The tests and signs, each with its usual units. Glucose is both, and is listed as a test. */
const TESTS = [
  ...ANALYTES.toSorted((a, b) => a.name.localeCompare(b.name, 'en')).map(
    ({ name, codes, needsCode, units }) => ({
      value: needsCode ? (codes[0] ?? name) : name,
      label: () => formatPhrase(name),
      units: Object.keys(units),
    }),
  ),
  ...MEASURED.filter(({ code }) => !ANALYTES.some(({ codes }) => codes.includes(code))).map(
    ({ code, ucum }) => ({
      value: code,
      label: () => measurementName(code),
      units: [ucum],
    }),
  ),
];

const unitsOf = (test: string): string[] => TESTS.find(({ value }) => value === test)?.units ?? [];

function valuesOf({
  above,
  below,
  olderThanMonths: months,
  unit = '',
  condition,
  test,
  team,
}: RecallInput): Values {
  const text = (value: number | undefined): string => (value === undefined ? '' : typedText(value));
  return { condition, test, unit, team, above: text(above), below: text(below), months: text(months) };
}

function parseValues({ condition, test, unit, team, ...typed }: Values): {
  input: RecallInput;
  problems: FieldError[];
} {
  const problems = fieldErrorIf(!/[\p{L}\p{N}]/u.test(condition), 'condition', t('recall.condition.missing'));
  const numberIn = (field: keyof typeof typed): number | undefined => {
    if (typed[field].trim() === '') return undefined;
    const { value, error } = parseTypedNumber(typed[field], field === 'months' ? [] : [unit]);
    if (error !== undefined) problems.push({ field, text: error });
    return value;
  };
  const above = numberIn('above');
  const below = numberIn('below');
  const months = numberIn('months');
  const isWhole = months === undefined || (Number.isInteger(months) && months > 0 && months <= MONTHS_MAX);
  problems.push(
    ...fieldErrorIf((below ?? -Infinity) > (above ?? Infinity), 'below', t('recall.below.wrong')),
    ...fieldErrorIf(!isWhole, 'months', t('recall.months.wrong', { max: MONTHS_MAX })),
  );
  return { input: { condition, test, unit, team, above, below, olderThanMonths: months }, problems };
}

/** Finds the patients with a condition who are due for a test. */
export function Page() {
  const asked = lastRecall.value;
  const [values, setValues] = useState(() => valuesOf(asked ?? EXAMPLE));
  const [problems, setProblems] = useState<FieldError[]>([]);
  const teams = valueOf(useCall('team.listOwnTeams', undefined)) ?? [];
  const set = (part: Partial<Values>): void => setValues({ ...values, ...part });
  const bind = bindFields(values, set);
  const submit = (): void => {
    const parsed = parseValues(values);
    setProblems(parsed.problems);
    if (parsed.problems.length === 0) lastRecall.value = { ...parsed.input, run: (asked?.run ?? 0) + 1 };
  };
  // A limit means something else for another test or unit.
  const noLimits = { above: '', below: '' };
  return (
    <PageLayout title={t('recall.title')} lead={t('recall.lead')} isWide>
      <div class="no-print">
        <Form onSubmit={submit} problems={problems}>
          <TextField
            {...bind('condition')}
            label={t('recall.condition')}
            hint={t('recall.condition.hint', {
              names: CONDITION_GROUPS.map(({ names }) => names[0]).join(', '),
            })}
            lengthMax={200}
          />
          <div class="filters">
            <SelectField
              name="test"
              label={t('recall.test')}
              value={values.test}
              options={TESTS.map(({ value, label }) => ({ value, label: label(), isLiteral: true }))}
              onChange={(test) => set({ test, unit: unitsOf(test)[0] ?? '', ...noLimits })}
            />
            <SelectField
              name="unit"
              label={t('recall.unit')}
              value={values.unit}
              options={unitsOf(values.test).map((value) => ({
                value,
                label: currentLocale().unit(unitText(value)),
                isLiteral: true,
              }))}
              onChange={(unit) => set({ unit, ...noLimits })}
            />
            {teams.length === 0 ? null : (
              <SelectField
                name="team"
                label={t('recall.team')}
                value={values.team}
                options={[
                  { value: '', label: t('recall.team.all') },
                  ...teams.map(({ id, name }) => ({ value: id, label: name, isLiteral: true })),
                ]}
                onChange={(team) => set({ team })}
              />
            )}
          </div>
          <div class="filters">
            <TextField {...bind('above')} label={t('recall.above')} inputMode="decimal" isOptional />
            <TextField {...bind('below')} label={t('recall.below')} inputMode="decimal" isOptional />
            <TextField {...bind('months')} label={t('recall.months')} inputMode="numeric" isOptional />
          </div>
          <p class="soft">{t('recall.audit')}</p>
          <SubmitRow label={t('recall.run')} />
        </Form>
      </div>
      {asked === undefined ? null : (
        <RecallResult
          input={asked}
          testName={TESTS.find(({ value }) => value === asked.test)?.label() ?? ''}
        />
      )}
    </PageLayout>
  );
}
