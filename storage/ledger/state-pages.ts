import { closeSync, constants, fdatasync, fdatasyncSync, openSync, readSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { crc32 } from 'node:zlib';
import { DamageError, type DamageListener } from '../damage.ts';
import { isUnreadable } from '../files/file-errors.ts';
import { StorageError } from '../storage-error.ts';

export const PAGES_FILE = 'state.pages';
const FORMAT = 1;
/** A page occupies whole slots. The first two slots each hold a head, and are written alternately. */
const SLOT_BYTES = 4096;
const HEADS = 2;
/** The minimum size of a page file that a node has used. */
export const PAGES_BYTES_MIN = HEADS * SLOT_BYTES;
/** length (4) | CRC-32 (4), before the bytes of a page or head. */
const FRAME_BYTES = 8;
/** A page's number is `firstSlot * SLOTS_MAX + slotCount`. */
const SLOTS_MAX = 4096;
/**
 * Pages are read into shared buffers of this size, because allocating one for each costs more than the read.
 */
const SCRATCH_BYTES = 16 * SLOT_BYTES;
/** The mark that identifies heads and free-list pages; see `read`. */
const OWN_MARK = 0x50485253;
/**
 * Maximum page numbers that the free list holds directly. The list is rewritten with every save, and serving
 * a large snapshot can keep millions of pages reserved. Further numbers go into bundles: one-slot pages that
 * list them, and whose own numbers are listed negated.
 */
const LISTED_MAX = 65_536;
const BUNDLE_NUMBERS_MAX = (SLOT_BYTES - FRAME_BYTES) / 8 - 1;
/** The key under which free bundles are kept in the free list, which is otherwise keyed by slot count. */
const BUNDLES = -1;

/** Describes the last saved state: u32 format | four doubles | name. */
interface Head {
  /**
   * The four doubles: the save counter, the height, the free list's page (0 for none) and the slots in use.
   */
  readonly turn: number;
  readonly height: number;
  readonly free: number;
  readonly slots: number;
  readonly name: Uint8Array;
}
const NOTHING: Head = { turn: 0, height: 0, free: 0, slots: HEADS, name: new Uint8Array(0) };

interface StatePagesOptions {
  readonly onDamage?: DamageListener | undefined;
  /** Used by checks: damage throws an error, and the file is left unchanged. */
  readonly isReadOnly?: boolean;
  readonly listedMax?: number;
}

export interface StateSave {
  /** The state includes every block up to `height`. `name` identifies it in the pages. */
  readonly height: number;
  readonly name: Uint8Array;
  /**
   * Pages that this state no longer uses. If there is a `reader`, they stay reserved until it is
   * garbage-collected.
   */
  readonly obsolete: readonly number[];
  readonly reader?: WeakRef<object> | undefined;
}

/**
 * The ledger's state in pages, in a separate file. It is derived from the ledger's rows, so it is rebuilt if
 * missing or damaged, and only a continuous backup keeps it. A page is never overwritten while the last saved state or any
 * reader in this process needs it. The last saved state therefore survives any crash without a log.
 */
export class StatePages {
  readonly #file: number;
  readonly #path: string;
  readonly #options: StatePagesOptions;
  #head: Head;
  #slots: number;
  /** Free pages, by their number of slots. */
  readonly #free = new Map<number, number[]>();
  /** Saves whose heads are not on disk yet. Their obsolete pages are still needed. */
  #unsaved: StateSave[] = [];
  /** Saves whose obsolete pages become free when their readers are gone, oldest first. */
  #waiting: StateSave[] = [];
  /**
   * Bundles whose pages were moved to the free list. The saved head may still refer to them, so they become
   * obsolete only with the next save.
   */
  #opened: number[] = [];
  /** The reusable buffer for writing pages. */
  #buffer = Buffer.alloc(4 * SLOT_BYTES);
  /** The buffer that the next page is read into. */
  #scratch = Buffer.alloc(0);
  #isSaving = false;
  #isDamaged = false;
  #isOpen = true;

  constructor(file: number, path: string, options: StatePagesOptions) {
    this.#path = path;
    this.#options = options;
    this.#file = file;
    this.#head = this.#newestHead();
    this.#slots = this.#head.slots;
    if (this.#head.free !== 0) this.#release(decodeNumbers(this.read(this.#head.free, OWN_MARK)));
  }

  /** The last saved state; its height is 0 if there is none. */
  get saved(): { readonly height: number; readonly name: Uint8Array } {
    return this.#head;
  }

  /** Whether the last save is still being synced to disk. */
  get isSaving(): boolean {
    return this.#isSaving;
  }

  /** Whether a damaged page was read. Nothing more is saved then, and the file opens as empty next time. */
  get isDamaged(): boolean {
    return this.#isDamaged;
  }

  /**
   * The bytes of a page that was added with this mark.
   * @throws StorageError `read-failed` when it is damaged
   */
  read(number: number, mark: number): Uint8Array {
    this.#assertOpen();
    const page = this.#readSlots(Math.floor(number / SLOTS_MAX), number % SLOTS_MAX, mark);
    if (page !== undefined) return page;
    throw this.#damaged(Math.floor(number / SLOTS_MAX));
  }

  #damaged(slot: number): DamageError {
    const error = new DamageError({
      part: 'state',
      file: this.#path,
      place: `page at byte ${slot * SLOT_BYTES}`,
    });
    this.#isDamaged = true;
    this.#options.onDamage?.(error.damage);
    if (this.#options.isReadOnly !== true) this.#clearHeads();
    return error;
  }

  /**
   * Writes a page and returns its number. A crash frees the page unless a saved state includes it.
   * @throws StorageError `write-failed`
   */
  add(page: Uint8Array, mark: number): number {
    this.#assertOpen();
    this.#openBundles();
    const number = this.#take(slotsFor(page.length));
    try {
      this.#writeSlots(Math.floor(number / SLOTS_MAX), page, mark);
    } catch (error) {
      this.#release([number]);
      throw error;
    }
    return number;
  }

  /**
   * Saves a state, so that the next open finds it. Returns at once; `isSaving` is true until it is on disk.
   */
  save(save: StateSave): void {
    const head = this.#headOf(save);
    const sync = promisify(fdatasync);
    this.#isSaving = true;
    const write = async (): Promise<void> => {
      await sync(this.#file);
      this.#writeHead(head);
      await sync(this.#file);
      this.#saved(head);
    };
    // Ignore a failure: the next save includes this one's changes, or the pages are rebuilt after a restart.
    void write()
      .catch(() => undefined)
      .finally(() => {
        this.#isSaving = false;
        if (!this.#isOpen) closeSync(this.#file);
      });
  }

  /** Like `save`, but durable when it returns. */
  saveNow(save: StateSave): void {
    const head = this.#headOf(save);
    fdatasyncSync(this.#file);
    this.#writeHead(head);
    fdatasyncSync(this.#file);
    this.#saved(head);
  }

  /** Discards all saved states. There must be no active readers. */
  clear(): void {
    this.#clearHeads();
    // Without this sync, a power cut could leave a new file empty, which counts as damage.
    fdatasyncSync(this.#file);
    this.#isDamaged = false;
    this.#head = NOTHING;
    this.#slots = NOTHING.slots;
    this.#free.clear();
    [this.#unsaved, this.#waiting, this.#opened] = [[], [], []];
  }

  close(): void {
    if (this.#isOpen && !this.#isSaving) closeSync(this.#file);
    this.#isOpen = false;
  }

  /**
   * Writes the list of the pages that will be free after this save and a restart, and returns the new head.
   */
  #headOf(save: StateSave): Head {
    this.#assertOpen();
    while (this.#waiting[0] !== undefined && this.#waiting[0].reader?.deref() === undefined)
      this.#release(this.#waiting.shift()?.obsolete ?? []);
    const { free: list, turn } = this.#head;
    const room = (this.#options.listedMax ?? LISTED_MAX) - this.#listed().length;
    let obsolete = [...save.obsolete, ...this.#opened.splice(0), ...(list === 0 ? [] : [list])];
    while (obsolete.length > Math.max(1, room)) obsolete = this.#bundle(obsolete);
    const numbers = [...this.#listed(), ...obsolete];
    // The free list may itself use a free page.
    const free = this.#take(slotsFor(8 * (1 + numbers.length)));
    this.#writeSlots(
      Math.floor(free / SLOTS_MAX),
      encodeNumbers(numbers.filter((number) => number !== free)),
      OWN_MARK,
    );
    this.#unsaved.push({ ...save, obsolete });
    // The old list is obsolete even if this save fails, so the next save must not free it again.
    this.#head = { ...this.#head, free };
    return { turn: turn + 1, height: save.height, free, slots: this.#slots, name: save.name };
  }

  #listed(): number[] {
    const held = [...this.#waiting, ...this.#unsaved].map(({ obsolete }) => obsolete);
    return [...this.#free.values(), ...held, this.#opened].flat();
  }

  #bundle(numbers: readonly number[]): number[] {
    const bundles: number[] = [];
    for (let at = 0; at < numbers.length; at += BUNDLE_NUMBERS_MAX)
      bundles.push(-this.add(encodeNumbers(numbers.slice(at, at + BUNDLE_NUMBERS_MAX)), OWN_MARK));
    return bundles;
  }

  /** Unpacks free bundles until a one-slot page, the most common size, is available. */
  #openBundles(): void {
    while ((this.#free.get(1)?.length ?? 0) === 0) {
      const bundle = this.#free.get(BUNDLES)?.pop();
      if (bundle === undefined) return;
      this.#release(decodeNumbers(this.read(-bundle, OWN_MARK)));
      this.#opened.push(-bundle);
    }
  }

  #saved(head: Head): void {
    this.#head = head;
    this.#waiting.push(...this.#unsaved);
    this.#unsaved = [];
  }

  #take(slots: number): number {
    const free = this.#free.get(slots)?.pop();
    if (free !== undefined) return free;
    const first = this.#slots;
    this.#slots += slots;
    return first * SLOTS_MAX + slots;
  }

  #release(numbers: readonly number[]): void {
    for (const number of numbers) {
      const slots = number % SLOTS_MAX;
      const free = this.#free.get(slots);
      if (free === undefined) this.#free.set(slots, [number]);
      else free.push(number);
    }
  }

  #newestHead(): Head {
    const heads = Array.from({ length: HEADS }, (_, slot) => {
      const head = this.#readSlots(slot, 1, OWN_MARK);
      const frame = Buffer.alloc(FRAME_BYTES);
      readSync(this.#file, frame, 0, FRAME_BYTES, slot * SLOT_BYTES);
      // A head fits into one sector, so a crash does not tear it.
      if (head === undefined && frame.some((byte) => byte !== 0)) throw this.#damaged(slot);
      return decodeHead(head);
    });
    return heads.reduce((newest, head) => (head.turn > newest.turn ? head : newest), NOTHING);
  }

  #clearHeads(): void {
    writeSync(this.#file, new Uint8Array(HEADS * SLOT_BYTES), 0, HEADS * SLOT_BYTES, 0);
  }

  #writeHead(head: Head): void {
    if (this.#isDamaged) return;
    this.#writeSlots(head.turn % HEADS, encodeHead(head), OWN_MARK);
  }

  #readSlots(first: number, slots: number, mark: number): Uint8Array | undefined {
    const size = slots * SLOT_BYTES;
    if (this.#scratch.length < size) this.#scratch = Buffer.allocUnsafeSlow(Math.max(SCRATCH_BYTES, size));
    const buffer = this.#scratch;
    let read: number;
    try {
      read = readSync(this.#file, buffer, 0, size, first * SLOT_BYTES);
    } catch (error) {
      throw isUnreadable(error) ? this.#damaged(first) : error;
    }
    const end = FRAME_BYTES + buffer.readUInt32BE(0);
    if (end === FRAME_BYTES || end > read) return undefined;
    // Not a Buffer, because a Buffer's `slice` does not copy.
    const page = new Uint8Array(buffer.buffer, buffer.byteOffset + FRAME_BYTES, end - FRAME_BYTES);
    if (crc32(page, mark >>> 0) !== buffer.readUInt32BE(4)) return undefined;
    this.#scratch = buffer.subarray(end);
    return page;
  }

  #writeSlots(first: number, page: Uint8Array, mark: number): void {
    // Write whole slots, because a partial write makes the system read the rest first.
    const size = SLOT_BYTES * slotsFor(page.length);
    const buffer = this.#bufferOf(size);
    buffer.writeUint32BE(page.length, 0);
    buffer.writeUint32BE(crc32(page, mark >>> 0), 4);
    buffer.set(page, FRAME_BYTES);
    try {
      // A disk that fills up during a write reports no error.
      if (writeSync(this.#file, buffer, 0, size, first * SLOT_BYTES) < size) throw new Error('short write');
    } catch (cause) {
      throw new StorageError('write-failed', { cause });
    }
  }

  #bufferOf(bytes: number): Buffer {
    if (this.#buffer.length < bytes) this.#buffer = Buffer.alloc(2 * bytes);
    return this.#buffer;
  }

  #assertOpen(): void {
    if (!this.#isOpen) throw new StorageError('store-closed');
  }
}

/** Opens or creates the page file in an existing directory. */
export function openStatePages(
  directory: string,
  name = PAGES_FILE,
  options: StatePagesOptions = {},
): StatePages {
  const path = join(directory, name);
  const file = openSync(path, options.isReadOnly ? 'r' : constants.O_RDWR | constants.O_CREAT, 0o600);
  try {
    return new StatePages(file, path, options);
  } catch (error) {
    if (options.isReadOnly === true) {
      closeSync(file);
      throw error;
    }
    // A head or the list of free pages was damaged, so the file has been emptied.
    return new StatePages(file, path, options);
  }
}

const slotsFor = (bytes: number): number => Math.ceil((FRAME_BYTES + bytes) / SLOT_BYTES);

const encodeNumbers = (numbers: readonly number[]): Uint8Array =>
  new Uint8Array(Float64Array.from([numbers.length, ...numbers]).buffer);
const decodeNumbers = (bytes: Uint8Array): number[] => [...new Float64Array(bytes.slice().buffer)].slice(1);

function encodeHead({ turn, height, free, slots, name }: Head): Uint8Array {
  const bytes = new Uint8Array(36 + name.length);
  const view = new DataView(bytes.buffer);
  view.setUint32(0, FORMAT);
  for (const [i, number] of [turn, height, free, slots].entries()) view.setFloat64(4 + 8 * i, number);
  bytes.set(name, 36);
  return bytes;
}

function decodeHead(bytes: Uint8Array | undefined): Head {
  if (bytes === undefined) return NOTHING;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  if (view.getUint32(0) !== FORMAT) return NOTHING;
  const [turn, height, free, slots] = [4, 12, 20, 28].map((at) => view.getFloat64(at)) as [
    number,
    number,
    number,
    number,
  ];
  return { turn, height, free, slots, name: bytes.slice(36) };
}
