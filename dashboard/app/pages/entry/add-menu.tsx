import { MenuButton, type IconName, type MenuItem } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import type { ChartLocation } from '../record/chart-location.ts';

const ENTRIES = [
  ['drug', 'medication'],
  ['allergy', 'allergy'],
  ['condition', 'condition'],
  ['appointment', 'appointment'],
] as const satisfies readonly (readonly [string, IconName])[];

/** Everything that the reader can add to a chart. */
export function AddMenu({ chart: { reader, base } }: { chart: ChartLocation }) {
  const note: MenuItem = { label: t('entry.menu.note'), icon: 'note', to: `${base}/note` };
  const entries = ENTRIES.map(([kind, icon]) => ({
    label: t(`entry.menu.${kind}`),
    icon,
    to: `${base}/entries/${kind}`,
  }));
  return (
    <MenuButton icon="add" items={reader === 'doctor' ? [note, ...entries] : entries}>
      {t('clinical.add')}
    </MenuButton>
  );
}
