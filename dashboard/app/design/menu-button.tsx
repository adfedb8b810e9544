import './menu-button.css';
import type { ComponentChildren } from 'preact';
import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { ButtonKind } from './button.tsx';
import { Icon, type IconName } from './icon.tsx';

/** A link (`to`) or a command (`onSelect`). */
export type MenuItem = { label: string; icon: IconName; lang?: string } & (
  | { to: string }
  | { onSelect: () => void }
);

interface MenuButtonProps {
  children: ComponentChildren;
  items: readonly MenuItem[];
  kind?: ButtonKind;
  icon?: IconName;
  /** Shows only the first items, and one with this label that shows the rest. */
  more?: { after: number; label: string };
}

/**
 * A button that opens a short list of actions. Keyboard handling follows the ARIA Authoring Practices menu
 * button pattern.
 */
export function MenuButton({ children, items, kind = 'primary', icon, more }: MenuButtonProps) {
  const id = useId();
  const button = useRef<HTMLButtonElement>(null);
  const menu = useRef<HTMLDivElement>(null);
  // The index of the item that has the focus; undefined while the menu is closed.
  const [active, setActive] = useState<number>();
  const isOpen = active !== undefined;
  const [isExpanded, setExpanded] = useState(false);
  const fold = more && !isExpanded && items.length > more.after + 1 ? more : undefined;
  const shown = items.slice(0, fold?.after);
  useLayoutEffect(() => {
    if (menu.current === null) setExpanded(false);
    else keepOnScreen(menu.current);
  }, [isOpen, isExpanded]);
  useLayoutEffect(() => {
    if (active !== undefined) menu.current?.querySelectorAll<HTMLElement>('[role=menuitem]')[active]?.focus();
  }, [active, isExpanded]);
  const close = (): void => {
    button.current?.focus();
    setActive(undefined);
  };
  const expand = (event: MouseEvent): void => {
    event.stopPropagation();
    // Removing the focused item would close the menu.
    button.current?.focus();
    setExpanded(true);
    setActive(shown.length);
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    const next = nextItem(event.key, active, shown.length + (fold ? 1 : 0));
    if (next !== undefined) setActive(next);
    else if (isOpen && event.key === 'Escape') close();
    else if (isOpen && event.key === ' ' && event.target instanceof HTMLAnchorElement) event.target.click();
    else return;
    event.preventDefault();
  };
  return (
    <div
      class="menu-button"
      onKeyDown={onKeyDown}
      onFocusOut={({ currentTarget, relatedTarget }) => {
        if (!(relatedTarget instanceof Node && currentTarget.contains(relatedTarget))) setActive(undefined);
      }}
      // Safari does not focus a clicked button, so the menu would close on blur before the click fires.
      onMouseDown={(event) => event.preventDefault()}
    >
      <button
        ref={button}
        id={id}
        type="button"
        class={`button is-${kind}`}
        aria-haspopup="menu"
        aria-expanded={isOpen}
        onClick={() => (isOpen ? close() : setActive(0))}
      >
        {icon === undefined ? null : <Icon name={icon} />}
        {children}
        <Icon name="expand" />
      </button>
      {isOpen ? (
        <div ref={menu} role="menu" aria-labelledby={id} onClick={close}>
          {shown.map((item) => (
            <Item key={item.label} item={item} />
          ))}
          {fold && (
            <button role="menuitem" tabIndex={-1} type="button" onClick={expand}>
              <Icon name="expand" />
              {fold.label}
            </button>
          )}
        </div>
      ) : null}
    </div>
  );
}

function Item({ item }: { item: MenuItem }) {
  const content = (
    <>
      <Icon name={item.icon} />
      {item.label}
    </>
  );
  return 'to' in item ? (
    <a role="menuitem" tabIndex={-1} lang={item.lang} href={item.to}>
      {content}
    </a>
  ) : (
    <button role="menuitem" tabIndex={-1} lang={item.lang} type="button" onClick={item.onSelect}>
      {content}
    </button>
  );
}

/** The item that a key moves the focus to; undefined for other keys. */
function nextItem(key: string, active: number | undefined, count: number): number | undefined {
  if (key === 'ArrowDown') return ((active ?? -1) + 1) % count;
  if (key === 'ArrowUp') return ((active ?? 0) + count - 1) % count;
  if (active === undefined) return undefined;
  if (key === 'Home') return 0;
  return key === 'End' ? count - 1 : undefined;
}

/** Aligns the menu with the end of its button, unless it would overflow the window. */
function keepOnScreen(menu: HTMLElement): void {
  menu.classList.remove('is-flipped');
  const { left, right } = menu.getBoundingClientRect();
  menu.classList.toggle('is-flipped', left < 0 || right > document.documentElement.clientWidth);
}
