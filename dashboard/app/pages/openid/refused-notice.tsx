import { Link, Notice } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';

export function RefusedLoginsNotice({ count }: { count: number }) {
  if (count === 0) return null;
  return (
    <Notice tone="wait" title={t('openid.refused.title', { count })} text={t('openid.refused.text')}>
      <Link to="/administrator/sign-in">{t('openid.refused.review')}</Link>
    </Notice>
  );
}
