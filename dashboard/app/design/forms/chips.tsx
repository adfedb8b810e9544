import './chips.css';
import { useId } from 'preact/hooks';
import { Icon, type IconName } from '../icon.tsx';
import { Literal } from '../literal.tsx';

interface ChipsProps<V extends string> {
  /** The group's label for screen readers. */
  label: string;
  choices: readonly { value: V; label: string; icon?: IconName; isLiteral?: boolean }[];
  value: V | undefined;
  onChange: (value: V) => void;
}

/** Picks one filter or period. They are radio buttons, so the arrow keys move between them. */
export function Chips<V extends string>({ label, choices, value, onChange }: ChipsProps<V>) {
  const name = useId();
  return (
    <div class="chips" role="radiogroup" aria-label={label}>
      {choices.map((choice) => (
        <label key={choice.value}>
          <input
            type="radio"
            name={name}
            value={choice.value}
            checked={choice.value === value}
            onChange={() => onChange(choice.value)}
          />
          {choice.icon === undefined ? null : <Icon name={choice.icon} />}
          {choice.isLiteral ? <Literal>{choice.label}</Literal> : choice.label}
        </label>
      ))}
    </div>
  );
}
