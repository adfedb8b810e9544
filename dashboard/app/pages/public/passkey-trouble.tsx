import { Notice } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';

/** Explains why a passkey could not be used. Renders nothing if there was no error. */
export function PasskeyTrouble({ trouble }: { trouble: 'cancelled' | 'unsupported' | undefined }) {
  return trouble === undefined ? null : <Notice tone="wait" text={t(`public.passkey.${trouble}`)} />;
}
