import { MenuButton } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { formPath, type ChartLocation } from '../record/chart-location.ts';
import { CHART_FORMS, mayUseForm, type ChartForm, type ChartFormKind } from './chart-forms.ts';

/** The menu of entry types that the user can add to a chart. */
export function AddMenu({ chart }: { chart: ChartLocation }) {
  const items = (Object.entries(CHART_FORMS) as [ChartFormKind, ChartForm][]).flatMap(([kind, form]) =>
    form.menu === undefined || !mayUseForm(form, chart)
      ? []
      : { label: t(form.menu.label), icon: form.menu.icon, to: formPath(chart.base, kind) },
  );
  return (
    <MenuButton icon="add" items={items}>
      {t('clinical.add')}
    </MenuButton>
  );
}
