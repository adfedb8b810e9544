import { Notice } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';

/** Why a passkey could not be used; nothing when there is no trouble. */
export function PasskeyTrouble({ trouble }: { trouble: 'cancelled' | 'unsupported' | undefined }) {
  return trouble === undefined ? null : <Notice tone="wait" text={t(`public.passkey.${trouble}`)} />;
}
