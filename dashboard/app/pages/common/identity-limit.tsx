import type { IdentityLimit } from '#client/sdk';
import { minuteText } from '../../i18n/format.ts';
import { t } from '../../i18n/translate.ts';
import type { CallError } from '../../worker/rpc/call-error.ts';

/** Explains which rate limit blocked a search or check by name, and when it resets. */
export function LimitText({ limit: { name, max, untilMs } }: { limit: IdentityLimit }) {
  return (
    <p>
      {t(`doctor.find.limit.${name}`, { max })}
      {untilMs === null ? null : ` ${t('doctor.find.limit.until', { time: minuteText(untilMs) })}`}
    </p>
  );
}

/** Shows `LimitText` if a check failed because of a rate limit, and nothing otherwise. */
export function FailedLimitText({ error }: { error: CallError | undefined }) {
  const { limit: name, max, untilMs } = error?.code === 'no-access' ? error.facts : {};
  return name === undefined ? null : <LimitText limit={{ name, max, untilMs } as IdentityLimit} />;
}
