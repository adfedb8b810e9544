import type { ComponentChildren } from 'preact';
import { Icon, type IconName } from './icon.tsx';

export type Tone = 'plain' | 'good' | 'halt' | 'busy' | 'wait';

/** A short status label. The colour only repeats what the text says. */
export function Tag({ tone = 'plain', children }: { tone?: Tone; children: ComponentChildren }) {
  return (
    <span class="tag" data-tone={tone}>
      {children}
    </span>
  );
}

interface NoticeProps {
  tone?: Tone;
  title?: string;
  /** The first paragraph. */
  text?: string;
  children?: ComponentChildren;
}

const NOTICE_ICONS: Record<Tone, IconName> = {
  plain: 'info',
  good: 'success',
  halt: 'warning',
  busy: 'info',
  wait: 'info',
};

export function Notice({ tone = 'plain', title, text, children }: NoticeProps) {
  return (
    <div class="notice" data-tone={tone} role={tone === 'halt' ? 'alert' : undefined}>
      <Icon name={NOTICE_ICONS[tone]} />
      {title === undefined ? null : <p class="notice-title">{title}</p>}
      {text === undefined ? null : <p>{text}</p>}
      {children}
    </div>
  );
}

/** Explains why a list is empty, and how to add something. */
export function EmptyState({ title, text, children }: Omit<NoticeProps, 'tone'> & { title: string }) {
  return (
    <div class="empty-state">
      <p class="empty-title">{title}</p>
      {text === undefined ? null : <p>{text}</p>}
      {children}
    </div>
  );
}
