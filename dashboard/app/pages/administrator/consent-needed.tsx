import { t } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';

/**
 * Says who can consent to a claim or a guardian for an unclaimed patient. Administrators never scan the
 * patient's card.
 */
export function ConsentNeeded() {
  const features = useCall('desk.getFeatures', undefined);
  const isOutsideOnly = features.kind === 'ready' && !features.value.hasCardRules;
  return <>{t(isOutsideOnly ? 'desk.consent.needed.outside' : 'desk.consent.needed')}</>;
}
