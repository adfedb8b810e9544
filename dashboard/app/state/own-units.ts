import { signal } from '@preact/signals';
import type { OwnUnits } from '../worker/account/own-units.ts';

/** The units of the person who is signed in. `remember-units.ts` loads and changes them. */
export const ownUnits = signal<OwnUnits>({});
