import { t } from '../i18n/translate.ts';
import type { CallError } from '../worker/rpc/call-error.ts';
import { Button } from './button.tsx';
import { Literal } from './literal.tsx';

/** What happened, what is safe, what to do, and the code under which it is documented; nothing while nothing failed. */
export function ErrorMessage({ error, onRetry }: { error: CallError | undefined; onRetry?: () => void }) {
  if (error === undefined) return null;
  return (
    <div class="failure" role="alert">
      <p class="failure-what">{error.what}</p>
      <dl>
        <dt>{t('design.failure.safe')}</dt>
        <dd>{error.safe}</dd>
        <dt>{t('design.failure.action')}</dt>
        <dd>{error.action}</dd>
        <dt>{t('design.failure.code')}</dt>
        <dd>
          <Literal isCode>
            {error.refusal === undefined ? error.code : `${error.code}: ${error.refusal}`}
          </Literal>
        </dd>
      </dl>
      {onRetry === undefined ? null : (
        <Button kind="secondary" onClick={onRetry}>
          {t('design.retry')}
        </Button>
      )}
    </div>
  );
}
