import type { ComponentChildren } from 'preact';
import { Button, type ButtonKind } from './button.tsx';
import { saveFile } from './save-file.ts';

/** A button that downloads bytes as a file. The page never stores them. */
export function DownloadButton(props: {
  children: ComponentChildren;
  kind?: ButtonKind;
  /** Creates the file on demand. */
  file: () => Promise<{ name: string; mediaType: string; bytes: Uint8Array | Blob } | undefined>;
  isBusy?: boolean;
}) {
  const save = async (): Promise<void> => {
    const file = await props.file();
    if (file === undefined) return;
    saveFile(file);
  };
  return (
    <Button kind={props.kind ?? 'secondary'} isBusy={props.isBusy ?? false} onClick={() => void save()}>
      {props.children}
    </Button>
  );
}
