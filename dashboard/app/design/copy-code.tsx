import './copy-code.css';
import { useEffect, useState } from 'preact/hooks';
import { t } from '../i18n/translate.ts';
import { Button } from './button.tsx';

/**
 * Shows a code with a button that copies it. `isBare` shows only the button, for a code that is already on
 * the page.
 */
export function CopyCode({ code, label, isBare }: { code: string; label: string; isBare?: boolean }) {
  const [outcome, setOutcome] = useState<'copied' | 'failed'>();
  useEffect(() => setOutcome(undefined), [code]);
  const copy = (): void => {
    navigator.clipboard.writeText(code).then(
      () => setOutcome('copied'),
      () => setOutcome('failed'),
    );
  };
  return (
    <div class="copy-code">
      <code translate={false} dir="ltr" hidden={isBare}>
        {code}
      </code>
      <Button kind="secondary" onClick={copy} label={`${t('design.copy')}: ${label}`}>
        {t('design.copy')}
      </Button>
      <span role="status">
        {outcome === undefined ? '' : t(outcome === 'copied' ? 'design.copied' : 'design.copy.failed')}
      </span>
    </div>
  );
}
