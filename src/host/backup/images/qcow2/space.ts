import { clusterBytes, clustersFor, type Header, sectorBytes, setNumber } from './layout.ts';

const countsInCluster = clusterBytes / 2;
const sectorsInCluster = clusterBytes / sectorBytes;
/** A cell has the sectors of a cluster that are in use in its high byte, and the number of their users in its low one. */
const cellOf = (sectors: number): number => (sectors << 8) + 1;
const wholeCell = cellOf(sectorsInCluster);
/** Stands for each group that has only whole clusters, so that an image without frames takes no memory. */
const wholeGroup = new Uint16Array(countsInCluster).fill(wholeCell);

/** Which parts of the file of an image are in use. Pure. It takes up to 32 MiB for each TiB of the file. */
export class Space {
  readonly #groups: Uint16Array[] = [];
  /** No cluster from this one on is in use. */
  #end = 0;
  /** No cluster before this one is free. */
  #firstFree = 0;
  /** Where the last frame has ended. */
  #afterFrame = 0;

  /** The length that the file needs. */
  get length(): number {
    while (this.#end > 0 && this.isFree(this.#end - 1)) this.#end--;
    return this.#end * clusterBytes;
  }

  isFree(cluster: number): boolean {
    return this.#cell(cluster) === 0;
  }

  /** Notes whole sectors as used. False if a cluster would then hold more than fits: something has two owners. */
  use(place: number, length: number): boolean {
    this.#end = Math.max(this.#end, clustersFor(place + length));
    return this.#add(place, length, 1);
  }

  release(place: number, length: number): void {
    this.#add(place, length, -1);
    this.#firstFree = Math.min(this.#firstFree, Math.floor(place / clusterBytes));
    // That cluster may be given to another now.
    if (this.isFree(clustersFor(this.#afterFrame) - 1)) this.#afterFrame = 0;
  }

  takeCluster(): number {
    const place = this.#findFree() * clusterBytes;
    this.use(place, clusterBytes);
    return place;
  }

  /** Takes consecutive clusters after all others. */
  takeLast(clusters: number): number {
    const place = this.length;
    this.use(place, clusters * clusterBytes);
    return place;
  }

  /** Puts it right after the last frame if it can. `length`: whole sectors, less than a cluster. */
  takeForFrame(length: number): number {
    const [last, reached] = [clustersFor(this.#afterFrame), clustersFor(this.#afterFrame + length)];
    const follows = this.#afterFrame > 0 && (reached === last || this.isFree(reached - 1));
    const place = follows ? this.#afterFrame : this.#findFree() * clusterBytes;
    this.use(place, length);
    this.#afterFrame = place + length;
    return place;
  }

  /** Takes room for the reference counts and their list, which ends the file. Nothing may be taken or released afterwards. */
  takeForCounts(): { countList: Header['countList']; parts: Iterable<{ position: number; bytes: Buffer }> } {
    const before = this.length / clusterBytes;
    // The counts also count their own clusters, and those of their list.
    let counters = 1;
    while (counters * countsInCluster < before + counters + clustersFor(8 * counters)) counters++;
    const [start, list] = [this.takeLast(counters), Buffer.alloc(8 * counters)];
    const countList = { clusters: clustersFor(list.length), place: this.takeLast(clustersFor(list.length)) };
    const cell = (cluster: number): number => this.#cell(cluster);
    function* parts(): Generator<{ position: number; bytes: Buffer }, void> {
      for (let index = 0; index < counters; index++) {
        const [position, bytes] = [start + index * clusterBytes, Buffer.alloc(clusterBytes)];
        for (let each = 0; each < countsInCluster; each++)
          bytes[2 * each + 1] = cell(index * countsInCluster + each) & 0xff;
        setNumber(list, 8 * index, position);
        yield { position, bytes };
      }
      yield { position: countList.place, bytes: list };
    }
    return { countList, parts: parts() };
  }

  #findFree(): number {
    while (!this.isFree(this.#firstFree)) this.#firstFree++;
    return this.#firstFree;
  }

  #cell(cluster: number): number {
    return this.#groups[Math.floor(cluster / countsInCluster)]?.[cluster % countsInCluster] ?? 0;
  }

  #add(place: number, length: number, sign: 1 | -1): boolean {
    for (let at = place; at < place + length;) {
      const cluster = Math.floor(at / clusterBytes);
      const end = Math.min(place + length, (cluster + 1) * clusterBytes);
      const cell = this.#cell(cluster) + sign * cellOf((end - at) / sectorBytes);
      if (cell >> 8 > sectorsInCluster) return false;
      this.#set(cluster, cell);
      at = end;
    }
    return true;
  }

  #set(cluster: number, cell: number): void {
    const [number, index] = [Math.floor(cluster / countsInCluster), cluster % countsInCluster];
    const before = this.#groups[number];
    const group = before === wholeGroup ? before.slice() : (before ?? new Uint16Array(countsInCluster));
    group[index] = cell;
    const isWhole = index === countsInCluster - 1 && group.every((each) => each === wholeCell);
    this.#groups[number] = isWhole ? wholeGroup : group;
  }
}
