import type { ComponentChildren } from 'preact';
import { recentTimeText, timeText } from '../i18n/format.ts';
import { language } from '../i18n/translate.ts';

/**
 * Content that is not interface text, such as a name, a value or a code. It keeps its direction and is never
 * translated.
 */
export function Literal({ children, isCode }: { children: ComponentChildren; isCode?: boolean }) {
  return (
    <bdi
      translate={false}
      class={isCode === true ? 'code' : typeof children === 'number' ? 'number' : undefined}
    >
      {children}
    </bdi>
  );
}

/** A time in clinical notation. The month is in letters, so the text follows the page's direction. */
export function Time({ atMs, withSeconds }: { atMs: number; withSeconds?: boolean }) {
  return (
    <time
      dateTime={new Date(atMs).toISOString()}
      translate={false}
      dir={language.value === 'ar' ? 'rtl' : 'ltr'}
    >
      {withSeconds === true ? timeText(atMs) : recentTimeText(atMs)}
    </time>
  );
}
