/** Sheets carry its SHA-256, so it must never change once it is released. */
export const secondReadme = String.raw`This is a vault of Minime (format 2): encrypted copies of virtual machines.
The key on its recovery sheet opens it: vmcl backup vault add --help

Whoever can write here can replace this file. Before you give its script the key, read
it, or compare the file with the SHA-256 on the sheet. If your sheet names only
README.txt, "vmcl backup vault sheet" prints the SHA-256 of this file.

Without Minime, you need age, zstd and python3, and for a bucket python3-boto3. The script
restores the points of both formats, and downloads only what one point needs.

    sed -n '/^import/,$p' README-2.txt > restore.py

Put the key, or the whole sheet, into the file key.txt. VAULT is the vault's folder, or
its address as on the sheet: https://SERVER/BUCKET, or https://SERVER/BUCKET/FOLDER. For a
bucket, first set AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_DEFAULT_REGION, and for
a private CA also AWS_CA_BUNDLE. Then list the restore points, and restore one as raw
disks, with its definition:

    python3 restore.py key.txt VAULT
    python3 restore.py key.txt VAULT FINGERPRINT NEW-FOLDER

A disk is complete only once its name ends in .raw. If the script stops, run it again:
it goes on where it has ended. An intruder on a host can sign points too, so read
domain.xml before you define the VM.

import base64, concurrent.futures, hashlib, hmac, json, os, pathlib, re, struct, subprocess, sys, tempfile

def fail(text):
    sys.exit('Failed: ' + text)

sys.excepthook = lambda kind, error, trace: print('Failed:', kind.__name__, ascii(str(error)), file=sys.stderr)
if len(sys.argv) not in (3, 5):
    fail('give the key file and the vault, and to restore, a fingerprint and a folder.')
key_file, vault, *wanted = sys.argv[1:]
typed = re.sub(r'\s', '', re.sub(r'(?m)^#.*', '', open(key_file, encoding='utf-8-sig').read())).upper()
key = (re.search(r'AGE-SECRET-KEY-1\w{58}', typed) or fail(key_file + ' holds no whole key.'))[0].encode()
identity = tempfile.NamedTemporaryFile(buffering=0)
identity.write(key + b'\n')

# Each version of a name is tried, since an intruder may have overwritten and hidden it.
if address := re.fullmatch(r'(https?://[^/]+)/([^/]+)/(.*)', vault.rstrip('/') + '/'):
    import boto3, botocore.config
    settings = botocore.config.Config(s3={'addressing_style': 'path'}, retries={'max_attempts': 10})
    s3, bucket, top = boto3.client('s3', endpoint_url=address[1], config=settings), address[2], address[3]

    def listed(call, field, prefix):
        pages = s3.get_paginator(call).paginate(Bucket=bucket, Prefix=top + prefix)
        return [(each['Key'][len(top):], each.get('VersionId')) for page in pages for each in page.get(field, [])]

    def versions(prefix):
        try:
            return listed('list_object_versions', 'Versions', prefix)
        except s3.exceptions.ClientError:
            return listed('list_objects_v2', 'Contents', prefix)

    def download(name, version):
        which = {} if version in (None, 'null') else {'VersionId': version}
        return s3.get_object(Bucket=bucket, Key=top + name, **which)['Body'].read()
else:
    def versions(prefix):
        folder = pathlib.Path(vault, prefix.rpartition('/')[0])
        names = (str(file.relative_to(vault)) for file in folder.rglob('[!.]*') if file.is_file())
        return [(name, name) for name in names if name.startswith(prefix)]

    def download(name, version):
        return pathlib.Path(vault, version if (version or '').startswith(name) else name).read_bytes()

def opened(stored):
    packed = subprocess.run(['age', '-d', '-i', identity.name], input=stored, capture_output=True, check=True)
    plain = tempfile.TemporaryFile(dir=wanted[1] if wanted else None)
    subprocess.run(['zstd', '-dq'], input=packed.stdout, stdout=plain, check=True)
    plain.seek(0)
    return plain

def signed(stored):
    plain = opened(stored)
    (period, signature), text = plain.readline(80).split(), plain.read(1 << 26)
    signing = key
    for step in [*format(int(period), '044b'), 'signing']:
        signing = hmac.digest(signing, step.encode(), 'sha256')
    if hmac.digest(signing, text, 'sha256').hex().encode() != signature:
        raise ValueError('wrong signature')
    return json.loads(text)

def fetched(point, entry):
    name, trouble = 'data/' + point + '/' + entry['name'], 'it is not what was written'
    def candidates():
        yield name, entry['version']
        yield from versions(name)
    for candidate in candidates():
        try:
            if hashlib.sha256(stored := download(*candidate)).hexdigest() == entry['sha256']:
                return stored
        except Exception as error:
            trouble = ascii(str(error))
    fail(name + ' is missing or damaged: ' + trouble)

def parts_of(seal, target):
    disk = next(disk for disk in seal['disks'] if disk['target'] == target)
    if seal['format'] == 1:
        if not disk['isWhole']:
            yield from parts_of(seal_of(seal['base']), target)
        yield from ((seal['id'], part) for part in disk['data'])
        return
    for entry in disk['lists']:
        parts, dropped = signed(fetched(entry['of'], entry)), base64.b64decode(entry.get('dropped', ''))
        for index, part in enumerate(parts['parts']):
            if '.hashes.' not in part['name'] and not int.from_bytes(dropped, 'little') >> index & 1:
                yield parts['of'], part

def seal_of(fingerprint):
    return signed(download(*(places.get(fingerprint[:24].lower()) or fail('there is no seal ' + fingerprint))))

def look_at(place):
    try:
        seal = signed(stored := download(*place))
        return hashlib.sha256(stored).hexdigest()[:24], place, seal.get('manifest')
    except FileNotFoundError:
        raise
    except Exception as error:
        print('damaged, or not of this key:', ascii(place[0]), type(error).__name__, file=sys.stderr)

if wanted:
    os.makedirs(wanted[1], 0o700, exist_ok=True)
workers = concurrent.futures.ThreadPoolExecutor(4)
all_seals = versions('seals/') or fail(vault + ' has no folder "seals". Compare it with the sheet.')
seals = [each for each in workers.map(look_at, all_seals) if each] or fail('this key opens no seal there.')
places = {fingerprint: place for fingerprint, place, _ in seals}
if not wanted:
    for fingerprint, _, manifest in sorted(seals, key=lambda each: each[1][0]):
        if manifest:
            print(fingerprint, manifest['name'], ascii(manifest['vm']['name']))
    sys.exit()

seal, folder = seal_of(wanted[0]), pathlib.Path(wanted[1])
if 'manifest' not in seal or seal['format'] > 2:
    fail('that is no restore point of format 1 or 2.')
mark = folder / ('.point-' + wanted[0][:24].lower())
if not mark.exists() and any(folder.iterdir()):
    fail(wanted[1] + ' is not empty.')
mark.touch()
for file in seal['files']:
    (folder / file['path'].replace('/', '_')).write_bytes(base64.b64decode(file['base64']))
for disk in seal['manifest']['disks']:
    done = folder / (disk['target'].replace('/', '_') + '.raw')
    unfinished, note = done.with_suffix('.unfinished'), done.with_suffix('.parts')
    if done.exists():
        continue
    parts = list(parts_of(seal, disk['target']))
    first = int(note.read_text() or 0) if note.exists() and unfinished.exists() else 0
    with open(unfinished, 'r+b' if first else 'wb') as image:
        image.truncate(disk['size'])
        for at in range(first, len(parts), 4):
            print(done.name, 'part', at + 1, 'of', len(parts), end='\r', file=sys.stderr)
            for plain in workers.map(lambda each: opened(fetched(*each)), parts[at:at + 4]):
                while head := plain.read(16):
                    offset, length, zeros = struct.unpack('>QII', head)
                    image.seek(offset)
                    image.write(bytes(length) if zeros else plain.read(length))
            image.flush()
            os.fsync(image.fileno())
            note.write_text(str(at + 4))
    unfinished.rename(done)
    note.unlink(missing_ok=True)
    print(done, 'is complete.')
`;
