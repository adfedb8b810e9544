/** What the first load keeps for the stand-in's notices, which load later. */
import { signal } from '@preact/signals';

/** The storage key of this institution's stand-in, whose address is needed when this node cannot give it. */
export const STAND_IN = 'phr-stand-in';

/** The fragment with which this page was opened. The router may drop it before the notices have loaded. */
export const openingFragment = signal('');
