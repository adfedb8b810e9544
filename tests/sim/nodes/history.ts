/** What the network has acknowledged to people, and must therefore keep. */
import type { CID } from '#crypto';
import type { LocalItem } from './local-data.ts';
import type { Member } from './member.ts';
import type { Person } from './person.ts';
import type { Trace } from './trace.ts';

export interface SavedRecord {
  readonly name: string;
  readonly owner: Person;
  readonly id: Uint8Array;
  readonly text: string;
  /** Nothing is promised while an answer is outstanding, or after the manual has allowed the loss. */
  state: 'saving' | 'saved' | 'erasing' | 'erased' | 'excused';
  /** The block by which it reached that state. */
  height: number;
  /** Whether it is excused, but a restore has set a copy aside, which must stay. */
  isSetAside?: boolean;
  header?: CID;
  body?: CID;
}

export interface Share {
  readonly id: Uint8Array;
  readonly owner: Person;
  /** The block by which it was given. */
  readonly height: number;
  revokedHeight?: number | undefined;
  isUndone?: boolean;
  /** Tries to read the shared records through a node, and says whether any opened. */
  opensAt?: (member: Member) => Promise<boolean>;
}

export interface Note {
  readonly share: Share;
  readonly name: string;
  readonly text: string;
  /** Either party, with the copy at that party's own node. */
  readonly reader: Person;
  readonly item: LocalItem;
}

export interface Refusal {
  readonly share: Share;
  readonly access: string;
  readonly member: Member;
  readonly item: LocalItem;
}

export interface Passkey {
  readonly owner: Person;
  readonly label: string;
  readonly prf: Uint8Array;
  state: 'added' | 'removing' | 'removed';
  /** The node's `LocalData.losses` when it was removed. */
  lossesAtRemoval?: number;
  item: LocalItem;
}

export class History {
  readonly records: SavedRecord[] = [];
  readonly shares: Share[] = [];
  readonly notes: Note[] = [];
  readonly refusals: Refusal[] = [];
  readonly passkeys: Passkey[] = [];
  readonly #trace: Trace;

  constructor(trace: Trace) {
    this.#trace = trace;
  }

  excuse(record: SavedRecord, reason: string): void {
    if (record.state === 'saved' || record.state === 'erased') this.#trace.count('exceptions', reason);
    record.state = 'excused';
  }

  /** A restart by agreement loses "whatever was saved after the newest block that any member still has". */
  rewind(point: number): void {
    for (const record of this.records)
      if (record.height > point || record.state === 'erasing')
        this.excuse(record, 'record after a restart point');
    for (const share of this.shares) {
      share.isUndone ||= share.height > point;
      if ((share.revokedHeight ?? 0) <= point) continue;
      share.revokedHeight = undefined;
      this.#trace.count('exceptions', 'revocation after a restart point');
    }
  }
}
