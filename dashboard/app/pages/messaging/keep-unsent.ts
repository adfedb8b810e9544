import { useRef } from 'preact/hooks';
import type { FormState } from '../../state/use-draft.ts';

/** Sending clears a form. The returned function puts back the text that was typed while the message was sent. */
export function useKeepUnsent(form: FormState<{ text: string }>): (sent: string) => void {
  const latest = useRef('');
  latest.current = form.values.text;
  return (sent) => {
    const typed = latest.current;
    const text = typed.startsWith(sent) ? typed.slice(sent.length).trimStart() : typed;
    if (text !== '') form.set({ text });
  };
}
