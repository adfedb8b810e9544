/** The scope of a share: the fields that adjust it, and the summary that states it. */
import { Fragment } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import {
  Button,
  CheckboxesField,
  Literal,
  RadiosField,
  SelectField,
  type FieldError,
} from '../../design/index.ts';
import { purposeName, sharedCategoryName } from '../../i18n/clinical-names.ts';
import { monthText, partialDateText } from '../../i18n/format.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { sharePeriodText } from './share-period.ts';
import {
  FIRST_RECORD,
  includesCurrentMonth,
  MONTHS_OFFERED,
  recentMonthOptions,
  SHAREABLE_CATEGORIES,
  shareMonths,
  TREATING_CATEGORIES,
  withCategories,
  withPurpose,
  type ShareValues,
} from './share-values.ts';

const PURPOSES: readonly string[] = ['TREAT', 'HRESCH', 'PATRQT', 'FAMRQT'];
/** Categories that the form never shares. */
const WITHHELD = ['other', 'administrative'];

export function ShareScopeFields(props: {
  values: ShareValues;
  set: (part: Partial<ShareValues>) => void;
  nowMs: number;
  errors: readonly FieldError[];
  isOpen: boolean;
}) {
  const { values, set, nowMs, errors, isOpen } = props;
  const details = useRef<HTMLDetailsElement>(null);
  useLayoutEffect(() => {
    const hasError = errors.some(({ field }) => field === 'categories' || field === 'from');
    if (details.current !== null && (isOpen || hasError)) details.current.open = true;
  }, [isOpen, errors]);
  const months = recentMonthOptions(nowMs, MONTHS_OFFERED).map((value) => ({
    value,
    label: monthText(value),
    isLiteral: true,
  }));
  return (
    <details ref={details}>
      <summary>{t('sharing.new.details')}</summary>
      <div class="stack">
        <Button
          kind="quiet"
          onClick={() => set(withCategories(values, values.mayTreat ? TREATING_CATEGORIES : []))}
        >
          {t('sharing.new.what.clear')}
        </Button>
        <CheckboxesField
          name="categories"
          label={t('sharing.new.what.label')}
          values={values.categories}
          onChange={(categories) => set(withCategories(values, categories))}
          choices={SHAREABLE_CATEGORIES.map((value) => ({
            value,
            label: sharedCategoryName(value),
            disabled: values.mayTreat && TREATING_CATEGORIES.includes(value),
          }))}
        />
        {values.mayTreat ? null : (
          <>
            <SelectField
              name="from"
              label={t('sharing.new.from')}
              value={values.from}
              onChange={(from) => set({ from })}
              options={[{ value: FIRST_RECORD, label: t('sharing.new.from.first') }, ...months]}
            />
            <SelectField
              name="to"
              label={t('sharing.new.to')}
              value={values.to}
              onChange={(to) => set({ to })}
              options={months}
            />
            <CheckboxesField
              name="extras"
              label={t('sharing.new.extras')}
              values={(['withUndated', 'includeCurrent', 'includeNew'] as const).filter(
                (name) => values[name],
              )}
              onChange={(on) =>
                set({
                  withUndated: on.includes('withUndated'),
                  includeCurrent: on.includes('includeCurrent'),
                  includeNew: on.includes('includeNew'),
                })
              }
              choices={[
                { value: 'withUndated', label: t('sharing.new.undated') },
                {
                  value: 'includeCurrent',
                  label: t('sharing.new.current'),
                  hint: t(
                    values.purpose === 'HRESCH' ? 'sharing.new.current.study' : 'sharing.new.current.hint',
                  ),
                },
                {
                  value: 'includeNew',
                  label: t('sharing.new.later'),
                  hint: t('sharing.new.later.hint'),
                  disabled: !includesCurrentMonth(values, nowMs),
                },
              ]}
            />
            <RadiosField
              name="purpose"
              label={t('sharing.new.purpose')}
              value={values.purpose}
              onChange={(purpose) => set(withPurpose(purpose))}
              choices={PURPOSES.map((value) => ({ value, label: purposeName(value) }))}
            />
          </>
        )}
      </div>
    </details>
  );
}

/** `isNamed` is true if the recipient will see the patient's name and date of birth. */
export function ShareSummary(props: { values: ShareValues; nowMs: number; isNamed: boolean }) {
  const { values, nowMs, isNamed } = props;
  const { categories, includeNew, purpose, until } = values;
  const identity = t(values.mayTreat ? 'sharing.new.identity.treat' : 'sharing.new.identity');
  const shared = [...(isNamed ? [identity] : []), ...categories.map(sharedCategoryName)];
  const withheld = [...SHAREABLE_CATEGORIES, ...WITHHELD].filter((name) => !categories.includes(name));
  const isFollowing = includeNew && includesCurrentMonth(values, nowMs);
  const hasBookings =
    values.from === FIRST_RECORD &&
    values.withUndated &&
    purpose === 'TREAT' &&
    isNamed &&
    categories.some((name) => name === 'encounter' || name === 'procedure');
  const later = hasBookings ? 'sharing.later.bookings' : 'sharing.later.yes';
  const rows = [
    ...(values.mayTreat ? [[t('sharing.access'), t('sharing.access.treat')]] : []),
    [t('sharing.new.shared'), listText(shared) || t('sharing.new.nothing')],
    [t('sharing.new.months'), periodText(values, nowMs)],
    [t('sharing.new.later.label'), t(isFollowing ? later : 'sharing.later.no')],
    [t('sharing.new.withheld'), listText(withheld.map(sharedCategoryName))],
    ...(purpose === 'TREAT' ? [] : [[t('sharing.new.purpose'), purposeName(purpose)]]),
  ];
  return (
    <dl class="share-summary">
      {rows.map(([label, value]) => (
        <Fragment key={label}>
          <dt>{label}</dt>
          <dd>{value}</dd>
        </Fragment>
      ))}
      <dt>{t('sharing.new.until')}</dt>
      <dd>
        <Literal>{partialDateText(until)}</Literal>
      </dd>
    </dl>
  );
}

function periodText(values: ShareValues, nowMs: number): string {
  const months = shareMonths(values);
  if (values.from !== FIRST_RECORD) return sharePeriodText({ ...values, months });
  // The whole history includes every current entry, so no categories need to be mentioned.
  if (includesCurrentMonth(values, nowMs) && values.withUndated) return t('sharing.months.whole');
  const range = t('sharing.months', { first: t('sharing.new.from.first'), last: monthText(values.to) });
  return sharePeriodText({ ...values, months }, range);
}
