import { Button } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { currentPath, currentQuery, navigate } from '../../router/location.ts';
import { lastPreview } from '../../state/share-preview.ts';
import type { ShareInput, ShareRow } from '../../worker/sharing/share-calls.ts';
import { chartLocation, PLANNED_SHARE } from '../record/chart-location.ts';

/** Opens a running share as its recipient, `name`, sees it. */
export function PreviewButton({ patient, share, name }: { patient: string; share: ShareRow; name: string }) {
  return share.state === 'running' && share.isExact ? (
    <Button
      kind="secondary"
      label={`${t('sharing.preview')}: ${name}`}
      onClick={() => open(patient, share.id)}
    >
      {t('sharing.preview')}
    </Button>
  ) : null;
}

/** Leaves the share form for the preview of what it would share. */
export function previewPlannedShare(patient: string, input: ShareInput): void {
  lastPreview.planned = { patient, input, formPath: currentPath.value + currentQuery.value };
  const query = new URLSearchParams(currentQuery.value);
  open(patient, [PLANNED_SHARE, query.get('to'), query.get('request')].join('_').replace(/__?$/, ''));
}

function open(patient: string, share: string): void {
  lastPreview.visit += 1;
  navigate(chartLocation({ patient, share }).base);
}
