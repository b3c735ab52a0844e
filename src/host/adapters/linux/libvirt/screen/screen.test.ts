import { type Duplex, duplexPair } from 'node:stream';
import { describe, expect, it } from 'vitest';
import { systemClock } from '../../../../ports/clock.ts';
import { Keys, pointerEvents } from './input.ts';
import { readPicture } from './picture.ts';
import { servePictures } from './pictureServer.ts';
import { readExactly } from './readExactly.ts';
import { logIn, welcome } from './rfbLogin.ts';
import { vncServerOf } from './showScreen.ts';

const domain = (devices: string) => `<domain type='kvm' id='3'><devices>${devices}</devices></domain>`;

describe('the VNC server of a VM', () => {
  it('is found at its address', () => {
    const tcp = `<graphics type='spice' port='5901'/><graphics type='vnc' port='5900' passwd='x"y'><listen type='address' address='0.0.0.0'/></graphics>`;
    expect(vncServerOf(domain(tcp))).toEqual({ at: { host: '127.0.0.1', port: 5900 }, password: 'x"y' });
    const socket = `<graphics type='vnc'><listen type='socket' socket='/run/vnc.sock'/></graphics>`;
    expect(vncServerOf(domain(socket))).toEqual({ at: { path: '/run/vnc.sock' } });
  });

  it('is ignored if nothing can connect to it', () => {
    expect(vncServerOf(domain(`<graphics type='vnc' port='-1' autoport='yes'/>`))).toBeUndefined();
    expect(vncServerOf(domain(`<graphics type='vnc'><listen type='none'/></graphics>`))).toBeUndefined();
    expect(vncServerOf(domain(`<graphics type='spice' port='5901'/>`))).toBeUndefined();
  });

  it('gets the response computed from its challenge and password', async () => {
    const [server, client] = duplexPair();
    const done = logIn(client, 'letmein!');
    server.write('RFB 003.008\n');
    expect((await readExactly(server, 12))?.toString()).toBe('RFB 003.008\n');
    server.write(Buffer.of(1, 2));
    expect(await readExactly(server, 1)).toEqual(Buffer.of(2));
    server.write(Buffer.from([...Array(16).keys()]));
    expect((await readExactly(server, 16))?.toString('hex')).toBe('be91bc4fff717b2fb0d78dda9bbca824');
    server.write(Buffer.alloc(4));
    await done;
  });

  it('is not used if it requires more than a password', async () => {
    const [server, client] = duplexPair();
    server.write(Buffer.concat([Buffer.from('RFB 003.008\n'), Buffer.of(1, 19)]));
    await expect(logIn(client, 'x')).rejects.toMatchObject({ kind: 'unsupported' });
  });
});

const ppm = (colour: number) =>
  Buffer.concat([Buffer.from('P6\n2 130\n255\n'), Buffer.alloc(2 * 130 * 3, colour)]);

describe('a VM without a VNC server', () => {
  it('is shown through screenshots, each time that one has changed', async () => {
    const [client, host] = duplexPair();
    let colour = 7;
    const pressed: (readonly number[])[] = [];
    const vm = {
      name: 'web-1',
      screenshot: () => Promise.resolve(ppm(colour)),
      press: (keys: readonly number[]) => {
        pressed.push(keys);
        colour += 1;
        return Promise.resolve();
      },
      point: () => Promise.resolve(),
    };
    const ended = (async () => {
      await welcome({ input: host, output: host });
      await servePictures(vm, systemClock, { input: host, output: host });
    })();
    client.write(Buffer.concat([Buffer.from('RFB 003.008\n'), Buffer.of(1, 1)]));
    expect(await readExactly(client, 12 + 2 + 4)).not.toBeNull();
    const init = await readExactly(client, 24 + 5);
    expect([init?.readUInt16BE(0), init?.readUInt16BE(2)]).toEqual([2, 130]);

    const request = (incremental: number) => Buffer.of(3, incremental, 0, 0, 0, 0, 0, 2, 0, 130);
    client.write(request(0));
    // One rectangle that enables key numbers, and two stripes.
    expect(await pngs(client, 3)).toHaveLength(2);
    client.write(request(1));
    client.write(Buffer.of(255, 0, 0, 1, 0, 0, 0, 0x61, 0, 0, 0, 0x1e));
    const changed = await pngs(client, 2);
    expect(pressed).toEqual([[0x1e]]);
    expect(readPicture(changed[0] ?? Buffer.alloc(0))).toMatchObject({ width: 2, height: 128 });
    client.end();
    await ended;
  });
});

/** The pictures of one update with this number of rectangles. */
async function pngs(client: Duplex, count: number): Promise<Buffer[]> {
  expect((await readExactly(client, 4))?.readUInt16BE(2)).toBe(count);
  const found: Buffer[] = [];
  for (let each = 0; each < count; each++) {
    if ((await readExactly(client, 12))?.readInt32BE(8) !== -260) continue;
    const [control, low = 0, middle = 0, high = 0] = (await readExactly(client, 4)) ?? [];
    expect(control).toBe(0xa0);
    const length = (low & 0x7f) | ((middle & 0x7f) << 7) | (high << 14);
    found.push((await readExactly(client, length)) ?? Buffer.alloc(0));
  }
  return found;
}

it('splits a PNG that is too long, whatever filters it uses', () => {
  // One row with each of the five filters.
  const png = Buffer.from(
    'iVBORw0KGgoAAAANSUhEUgAAAAMAAAAFCAIAAAAPE8H1AAAANElEQVR42mNgUPXKn7LzHrMGI6tp6gQwYGIVkFYztHEPimXmMo6uaWLnnTSDBSzG9zlIHwBvlw3U+jKBdwAAAABJRU5ErkJggg==',
    'base64',
  );
  const colours = (row: number) => [...Array(9).keys()].map((x) => (37 * x + 11 * row * x + 5 * row) % 256);
  const pixels = [0, 1, 2, 3, 4].flatMap(colours);
  const same = Buffer.concat([Buffer.from('P6\n3 5\n255\n'), Buffer.from(pixels)]);
  expect(readPicture(png, 10)).toEqual(readPicture(same));
  expect(readPicture(png)).toEqual({ width: 3, height: 5, stripes: [{ top: 0, height: 5, png }] });
});

describe('keys and pointer', () => {
  it('presses a modifier together with the next key, or alone', () => {
    const keys = new Keys();
    const [ctrl, alt, del, logo] = [0x1d, 0x38, 0xd3, 0xdb];
    expect(keys.change(ctrl, true)).toEqual([]);
    expect(keys.change(alt, true)).toEqual([]);
    expect(keys.change(del, true)).toEqual([ctrl, alt, del]);
    for (const key of [del, alt, ctrl]) expect(keys.change(key, false)).toEqual([]);
    expect(keys.change(logo, true)).toEqual([]);
    expect(keys.change(logo, false)).toEqual([logo]);
  });

  it('sends the pointer position and the buttons that have changed', () => {
    const events = pointerEvents({ x: 0, y: 0, buttons: 1 }, { x: 0.5, y: 2, buttons: 4 });
    expect(JSON.stringify(events)).toContain('"value":16384');
    expect(JSON.stringify(events)).toContain('"value":32767');
    expect(events.slice(2)).toEqual([
      { type: 'btn', data: { button: 'left', down: false } },
      { type: 'btn', data: { button: 'right', down: true } },
    ]);
  });
});
