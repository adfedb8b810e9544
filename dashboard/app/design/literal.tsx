import type { When } from '#base';
import type { ComponentChildren } from 'preact';
import { recentTimeText, timeText, whenText } from '../i18n/format.ts';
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

/** An instant in clinical notation. */
export const Time = ({ atMs, ...props }: { atMs: number; withSeconds?: boolean }) => (
  <DateOrTime when={atMs} {...props} />
);

/** A date without a time, or an instant. The month is in letters, so the text follows the page's direction. */
export function DateOrTime({ when, withSeconds }: { when: When; withSeconds?: boolean }) {
  return (
    <time
      dateTime={typeof when === 'string' ? when : new Date(when).toISOString()}
      translate={false}
      dir={language.value === 'ar' ? 'rtl' : 'ltr'}
    >
      {whenText(when, withSeconds === true ? timeText : recentTimeText)}
    </time>
  );
}
