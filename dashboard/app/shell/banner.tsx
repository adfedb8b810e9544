import type { ComponentChildren } from 'preact';
import { Icon } from '../design/index.ts';

interface BannerProps {
  /** `urgent` is reserved for clinical values. */
  level: 'urgent' | 'warning';
  text: string;
  /** Links and buttons. */
  children: ComponentChildren;
}

/** One line below the top bar, for something that needs attention on every page. */
export function Banner({ level, text, children }: BannerProps) {
  return (
    <div class="banner no-print" data-level={level} role="alert">
      <Icon name={level} />
      <div>
        <strong>{text}</strong>
        {children}
      </div>
    </div>
  );
}
