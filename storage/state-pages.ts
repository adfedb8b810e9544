import { closeSync, constants, fdatasync, fdatasyncSync, openSync, readSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { crc32 } from 'node:zlib';
import { DamageError, type DamageListener } from './damage.ts';
import { StorageError } from './storage-error.ts';

export const PAGES_FILE = 'state.pages';
const FORMAT = 1;
/** A page takes whole slots. The first two hold a head each, written in turn. */
const SLOT_BYTES = 4096;
const HEADS = 2;
/** The size of a file that a node has used, at least. */
export const PAGES_BYTES_MIN = HEADS * SLOT_BYTES;
/** length (4) | CRC-32 (4), before the bytes of a page or head. */
const FRAME_BYTES = 8;
/** The number of a page is its first slot times this, plus how many it takes. */
const SLOTS_MAX = 4096;
/** Pages that are read lie side by side in arrays of this size: to make one for each takes longer than to read it. */
const SCRATCH_BYTES = 16 * SLOT_BYTES;
/** Of the page that lists free ones, and of heads: see `read`. */
const OWN_MARK = 0x50485253;
/**
 * Page numbers that the free list names directly. It is rewritten with every save, and serving a large snapshot holds back
 * millions of pages. Further numbers go into bundles: pages of one slot that list them, and are themselves listed negated.
 */
const LISTED_MAX = 65_536;
const BUNDLE_NUMBERS_MAX = (SLOT_BYTES - FRAME_BYTES) / 8 - 1;
/** The slot count of a negated number, under which free bundles are kept. */
const BUNDLES = -1;

/** What was saved last: u32 format | four doubles | name. */
interface Head {
  /** How often it was saved, height, the page that lists free ones (0 for none), slots in use. */
  readonly turn: number;
  readonly height: number;
  readonly free: number;
  readonly slots: number;
  readonly name: Uint8Array;
}
const NOTHING: Head = { turn: 0, height: 0, free: 0, slots: HEADS, name: new Uint8Array(0) };

interface StatePagesOptions {
  readonly onDamage?: DamageListener | undefined;
  /** For checks: damage is thrown, and the file is left as it is. */
  readonly isReadOnly?: boolean;
  readonly listedMax?: number;
}

export interface StateSave {
  /** Everything up to this block is in the state, and what the state is called. */
  readonly height: number;
  readonly name: Uint8Array;
  /** Pages that this state does without, and who may still read them; without a reader nobody does. */
  readonly obsolete: readonly number[];
  readonly reader?: WeakRef<object> | undefined;
}

/**
 * The state of the ledger in pages, in a file of their own. All of it follows from the rows of the ledger: where it is missing
 * or damaged it is made anew, and no backup needs it. A page is never written over while the state that was saved last, or
 * anybody in this process, needs it: so what was saved last is whole after any crash, without a log.
 */
export class StatePages {
  readonly #file: number;
  readonly #path: string;
  readonly #options: StatePagesOptions;
  #head: Head;
  #slots: number;
  /** Free pages by how many slots they have. */
  readonly #free = new Map<number, number[]>();
  /** Obsolete as soon as a head is on the disk that does without them. */
  #unsaved: StateSave[] = [];
  /** Free as soon as their readers are gone, the oldest first. */
  #waiting: StateSave[] = [];
  /** Bundles whose pages were released. The saved head may still name them, so they become obsolete with the next save. */
  #opened: number[] = [];
  /** Every page that is written goes through it. */
  #buffer = Buffer.alloc(4 * SLOT_BYTES);
  /** Where the next page is read to. */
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

  /** The state that was saved last; height 0 when none was. */
  get saved(): { readonly height: number; readonly name: Uint8Array } {
    return this.#head;
  }

  /** Does the last save still wait for the disk? */
  get isSaving(): boolean {
    return this.#isSaving;
  }

  /** Was a damaged page read? Then nothing more is saved, and whoever opens the file next finds it empty. */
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

  /** Writes a page and gives its number. After a crash it is free unless it was saved. @throws StorageError `write-failed` */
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

  /** Makes a state what is found when the file is opened next. Returns at once; `isSaving` until the disk has it. */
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
    // What a disk did not take is saved with the next, or made anew after a start.
    void write()
      .catch(() => undefined)
      .finally(() => {
        this.#isSaving = false;
        if (!this.#isOpen) closeSync(this.#file);
      });
  }

  /** As `save`, and the disk has it when this returns. */
  saveNow(save: StateSave): void {
    const head = this.#headOf(save);
    fdatasyncSync(this.#file);
    this.#writeHead(head);
    fdatasyncSync(this.#file);
    this.#saved(head);
  }

  /** Begins anew: nothing was saved, and nobody reads what was there. */
  clear(): void {
    this.#clearHeads();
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

  /** Writes the list of what will be free when this is saved and nobody of this process is there. */
  #headOf(save: StateSave): Head {
    this.#assertOpen();
    while (this.#waiting[0] !== undefined && this.#waiting[0].reader?.deref() === undefined)
      this.#release(this.#waiting.shift()?.obsolete ?? []);
    const { free: list, turn } = this.#head;
    const room = (this.#options.listedMax ?? LISTED_MAX) - this.#listed().length;
    let obsolete = [...save.obsolete, ...this.#opened.splice(0), ...(list === 0 ? [] : [list])];
    while (obsolete.length > Math.max(1, room)) obsolete = this.#bundle(obsolete);
    const numbers = [...this.#listed(), ...obsolete];
    // The list may take a free page for itself.
    const free = this.#take(slotsFor(8 * (1 + numbers.length)));
    this.#writeSlots(
      Math.floor(free / SLOTS_MAX),
      encodeNumbers(numbers.filter((number) => number !== free)),
      OWN_MARK,
    );
    this.#unsaved.push({ ...save, obsolete });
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

  /** Opens free bundles until a page of the commonest size, one slot, is free. */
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
    const read = readSync(this.#file, buffer, 0, size, first * SLOT_BYTES);
    const end = FRAME_BYTES + buffer.readUInt32BE(0);
    if (end === FRAME_BYTES || end > read) return undefined;
    // No Buffer, whose `slice` is no copy.
    const page = new Uint8Array(buffer.buffer, buffer.byteOffset + FRAME_BYTES, end - FRAME_BYTES);
    if (crc32(page, mark >>> 0) !== buffer.readUInt32BE(4)) return undefined;
    this.#scratch = buffer.subarray(end);
    return page;
  }

  #writeSlots(first: number, page: Uint8Array, mark: number): void {
    // Whole slots: of a part, the disk is asked for the rest first.
    const size = SLOT_BYTES * slotsFor(page.length);
    const buffer = this.#bufferOf(size);
    buffer.writeUint32BE(page.length, 0);
    buffer.writeUint32BE(crc32(page, mark >>> 0), 4);
    buffer.set(page, FRAME_BYTES);
    try {
      writeSync(this.#file, buffer, 0, size, first * SLOT_BYTES);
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

/** Opens the pages in a directory that is there. */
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
