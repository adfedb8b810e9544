import type { ComponentChildren } from 'preact';
import { Icon, type IconName } from './icon.tsx';

export type ButtonKind = 'primary' | 'secondary' | 'danger' | 'quiet';

interface ButtonProps {
  children: ComponentChildren;
  kind?: ButtonKind;
  icon?: IconName;
  type?: 'button' | 'submit';
  /** A busy button ignores clicks, and tells screen readers that it is busy. */
  isBusy?: boolean;
  disabled?: boolean;
  onClick?: () => void;
  /** An accessible name, for when the visible text does not distinguish the button from others. */
  label?: string;
}

export function Button({
  children,
  kind = 'primary',
  icon,
  type = 'button',
  isBusy,
  disabled,
  onClick,
  label,
}: ButtonProps) {
  return (
    <button
      type={type}
      class={`button is-${kind}`}
      aria-busy={isBusy === true}
      aria-disabled={isBusy === true}
      disabled={disabled}
      aria-label={label}
      onClick={(event) => {
        if (isBusy === true) event.preventDefault();
        else onClick?.();
      }}
    >
      {icon === undefined ? null : <Icon name={icon} />}
      {children}
    </button>
  );
}

/** A link within the app; `kind` makes it look like a button. */
export function Link({
  to,
  children,
  kind,
  icon,
  label,
  onClick,
}: {
  to: string;
  /** Runs before the link is followed. */
  onClick?: () => void;
  children: ComponentChildren;
  kind?: ButtonKind;
  icon?: IconName;
  label?: string;
}) {
  return (
    <a
      href={to}
      class={kind === undefined ? undefined : `button is-${kind}`}
      aria-label={label}
      onClick={onClick}
    >
      {icon === undefined ? null : <Icon name={icon} />}
      {children}
    </a>
  );
}
