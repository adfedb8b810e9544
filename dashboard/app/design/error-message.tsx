import { t } from '../i18n/translate.ts';
import type { CallError } from '../worker/rpc/call-error.ts';
import { Button } from './button.tsx';
import { Icon } from './icon.tsx';
import { Literal } from './literal.tsx';

/**
 * Shows what happened, what is safe, what to do, and on request the error's documented code. Renders nothing without an
 * error.
 */
export function ErrorMessage({ error, onRetry }: { error: CallError | undefined; onRetry?: () => void }) {
  if (error === undefined) return null;
  return (
    <div class="failure" role="alert" data-code={error.code}>
      <Icon name="warning" />
      <p class="failure-what">{error.what}</p>
      <p>
        <span>{error.safe}</span> <span>{error.action}</span>
      </p>
      <details class="disclosure">
        <summary>{t('design.technical')}</summary>
        {t('design.failure.code')}{' '}
        <Literal isCode>
          {error.refusal === undefined ? error.code : `${error.code}: ${error.refusal}`}
        </Literal>
      </details>
      {onRetry === undefined ? null : (
        <Button kind="secondary" onClick={onRetry}>
          {t('design.retry')}
        </Button>
      )}
    </div>
  );
}
