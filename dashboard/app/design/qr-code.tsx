import './qr-code.css';
import { useEffect, useState } from 'preact/hooks';
import { t } from '../i18n/translate.ts';

interface Drawn {
  size: number;
  path: string;
}

/** The width of the quiet zone around the code, in modules. ISO/IEC 18004 requires 4. */
const QUIET = 4;

async function draw(text: string): Promise<Drawn> {
  const { generate } = await import('lean-qr');
  const code = generate(text);
  let path = '';
  for (let y = 0; y < code.size; y++) {
    for (let x = 0; x < code.size; x++) if (code.get(x, y)) path += `M${x + QUIET} ${y + QUIET}h1v1h-1z`;
  }
  return { size: code.size + 2 * QUIET, path };
}

/** A QR code. The same text must be shown beside it for people without a camera. */
export function QrCode({ text }: { text: string }) {
  const [drawn, setDrawn] = useState<Drawn | 'failed'>();
  useEffect(() => {
    let isCurrent = true;
    draw(text).then(
      (code) => isCurrent && setDrawn(code),
      () => isCurrent && setDrawn('failed'),
    );
    return () => {
      isCurrent = false;
    };
  }, [text]);
  if (drawn === undefined) return <div class="qr" />;
  if (drawn === 'failed') return <div class="qr">{t('design.not-loaded')}</div>;
  return (
    <svg class="qr" viewBox={`0 0 ${drawn.size} ${drawn.size}`} role="img" aria-label={t('design.qr')}>
      <rect width={drawn.size} height={drawn.size} fill="#ffffff" />
      <path d={drawn.path} fill="#000000" shape-rendering="crispEdges" />
    </svg>
  );
}
