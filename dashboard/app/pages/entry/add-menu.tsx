import { MenuButton } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { formPath, type ChartLocation } from '../record/chart-location.ts';
import { CHART_FORMS, mayUseForm, type ChartForm, type ChartFormKind } from './chart-forms.ts';

/** The most used forms. The menu starts with the first five that its user may use. */
const USUAL: readonly ChartFormKind[] = ['note', 'reading', 'drug', 'allergy', 'condition', 'document'];
const SHOWN_FIRST = 5;

/** The menu of entry types that the user can add to a chart. */
export function AddMenu({ chart }: { chart: ChartLocation }) {
  const kinds = new Set([...USUAL, ...(Object.keys(CHART_FORMS) as ChartFormKind[])]);
  const items = [...kinds].flatMap((kind) => {
    const form: ChartForm = CHART_FORMS[kind];
    return form.menu === undefined || !mayUseForm(form, chart)
      ? []
      : { label: t(form.menu.label), icon: form.menu.icon, to: formPath(chart.base, kind) };
  });
  return (
    <MenuButton icon="add" items={items} more={{ after: SHOWN_FIRST, label: t('record.more') }}>
      {t('clinical.add')}
    </MenuButton>
  );
}
