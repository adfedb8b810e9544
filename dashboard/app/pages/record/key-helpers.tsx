import { Literal } from '../../design/index.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import type { KeyHelpers } from '../../worker/record/key-helpers.ts';
import { personNameText } from '../common/name-text.ts';

/** Says who can restore the reader's missing keys. Shown in a `GapNotice`. */
export function KeyHelp({ patient }: { patient: string }) {
  const state = useCall('record.getKeyHelpers', { patient });
  return state.kind === 'ready' && state.value !== null ? <KeyHelperList {...state.value} /> : null;
}

export function KeyHelperList({ hasPatient, others }: KeyHelpers) {
  if (!hasPatient && others.length === 0) return <p>{t('design.gap.helpers.none')}</p>;
  const names = others.map(({ name, id }) => personNameText(name, id));
  return (
    <p>
      {t('design.gap.helpers')}{' '}
      <Literal>{listText(hasPatient ? [t('design.gap.helpers.patient'), ...names] : names)}</Literal>
    </p>
  );
}
