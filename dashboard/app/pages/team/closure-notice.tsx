import { Link, Notice } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import type { OutputOf } from '../../worker/calls.ts';

export function ClosureNotice({ care: { closure } }: { care: Pick<OutputOf<'team.getCare'>, 'closure'> }) {
  if (closure === null) return null;
  return (
    <Notice tone="halt" title={t(`team.closed.${closure.reason}`)}>
      {closure.reason === 'duplicate' ? <p>{t('desk.copy.reminder')}</p> : null}
      {closure.survivor === null ? null : (
        <Link to={`/doctor/patients/${closure.survivor}`}>{t('team.closed.survivor')}</Link>
      )}
    </Notice>
  );
}
