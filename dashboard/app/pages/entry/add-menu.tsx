import { MenuButton, type IconName, type MenuItem } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import type { ChartLocation } from '../record/chart-location.ts';
import { isStaff } from '../../state/session.ts';

/** The forms under `/entries/`, in the order of the menu. */
export const ENTRY_ICONS = {
  reading: 'vital-signs',
  result: 'laboratory',
  drug: 'medication',
  allergy: 'allergy',
  'no-allergies': 'check',
  condition: 'condition',
  vaccination: 'immunization',
  'blood-group': 'blood-group',
  contact: 'people',
  appointment: 'appointment',
  document: 'document',
  import: 'upload',
} as const satisfies Record<string, IconName>;
export type EntryKind = keyof typeof ENTRY_ICONS;
export const ENTRY_KINDS = Object.keys(ENTRY_ICONS) as EntryKind[];

/** Nurses and receptionists do not prescribe. */
export const mayEnter = (kind: string): boolean => kind !== 'drug' || !isStaff();

/** Everything that the reader can add to a chart. */
export function AddMenu({ chart: { reader, base } }: { chart: ChartLocation }) {
  const isDoctor = reader === 'doctor';
  const note: MenuItem = { label: t('entry.menu.note'), icon: 'note', to: `${base}/note` };
  const entries = ENTRY_KINDS.filter((kind) => (isDoctor || kind !== 'result') && mayEnter(kind)).map(
    (kind) => ({
      label: t(`entry.menu.${kind}`),
      icon: ENTRY_ICONS[kind],
      to: `${base}/entries/${kind}`,
    }),
  );
  return (
    <MenuButton icon="add" items={isDoctor ? [note, ...entries] : entries}>
      {t('clinical.add')}
    </MenuButton>
  );
}
