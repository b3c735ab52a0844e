export const readmeKey = 'README.txt';

export const readme = String.raw`This is a vault of Minime (format 1): encrypted copies of virtual machines.
The key on its recovery sheet opens it: vmcl backup vault add --help

Whoever can write here can replace this file. Before you give its script the key,
read it, or compare the file with the SHA-256 on the sheet.

Without Minime, you need age, zstd and python3, and for a bucket python3-boto3.

    sed -n '/^import/,$p' README.txt > restore.py

Download a bucket to the folder "vault". This gets all versions, since an intruder may
have overwritten and hidden each name; rclone drops those of the same second. First set
AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_DEFAULT_REGION.

    python3 restore.py https://SERVER/BUCKET vault

Put the key into the file key.txt. Then list the restore points, and restore one as raw
disks, with its definition:

    python3 restore.py key.txt vault
    python3 restore.py key.txt vault FINGERPRINT NEW-FOLDER

An intruder on a host can sign points too. Read domain.xml before you define the VM.

import base64, hashlib, hmac, json, pathlib, re, struct, subprocess, sys, tempfile

key_file, vault, *wanted = sys.argv[1:]

if address := re.fullmatch(r'(https?://[^/]+)/([^/]+)/(.*)', key_file.rstrip('/') + '/'):
    import boto3
    s3, bucket, prefix = boto3.client('s3', endpoint_url=address[1]), address[2], address[3]
    for page in s3.get_paginator('list_object_versions').paginate(Bucket=bucket, Prefix=prefix):
        for each in page.get('Versions', []):
            name, version = each['Key'][len(prefix):], {'VersionId': each['VersionId']}
            file = pathlib.Path(vault, name + '-' + hashlib.sha256(str(version).encode()).hexdigest()[:16])
            try:
                if re.fullmatch(r'(seals|data)(/\w[\w.-]*)+', name) and not file.exists():
                    file.parent.mkdir(parents=True, exist_ok=True)
                    s3.download_file(bucket, each['Key'], str(file), version)
            except Exception as error:
                print('not downloaded:', ascii(name), error, file=sys.stderr)
    sys.exit()

key = re.search(r'AGE-SECRET-KEY-1\w+', open(key_file).read())[0].encode()

def by_hash(folder):
    files = (file for file in pathlib.Path(vault, folder).rglob('[!.]*') if file.is_file())
    return {hashlib.sha256(file.read_bytes()).hexdigest(): file for file in files}

def opened(file):
    packed = subprocess.check_output(['age', '-d', '-i', key_file, file], stderr=subprocess.DEVNULL)
    plain = tempfile.TemporaryFile()
    subprocess.run(['zstd', '-dq'], input=packed, stdout=plain, check=True)
    plain.seek(0)
    return plain

seals = {}
for fingerprint, file in by_hash('seals').items():
    try:
        plain = opened(file)
        (period, signature), text = plain.readline(80).split(), plain.read(1 << 28)
        signing = key
        for step in [*format(int(period), '044b'), 'signing']:
            signing = hmac.digest(signing, step.encode(), 'sha256')
        if hmac.digest(signing, text, 'sha256').hex().encode() != signature:
            raise ValueError()
        if 'disks' in (seal := json.loads(text)):
            seals[fingerprint[:24]] = seal
    except (subprocess.CalledProcessError, ValueError):
        print('damaged, or not of this key:', ascii(str(file)), file=sys.stderr)

def apply(fingerprint, target, image):
    seal = seals.get(fingerprint[:24]) or sys.exit('A seal is missing: ' + fingerprint)
    disk = next(disk for disk in seal['disks'] if disk['target'] == target)
    if not disk['isWhole']:
        apply(seal['base'], target, image)
    parts = by_hash('data/' + seal['id'])
    for part in disk['data']:
        plain = opened(parts.get(part['sha256']) or sys.exit('Missing or damaged: ' + part['name']))
        while head := plain.read(16):
            offset, length, zeros = struct.unpack('>QII', head)
            image.seek(offset)
            image.write(bytes(length) if zeros else plain.read(length))

if not wanted:
    for fingerprint, seal in sorted(seals.items(), key=lambda each: each[1]['id']):
        if 'manifest' in seal:
            print(fingerprint, seal['manifest']['name'], ascii(seal['manifest']['vm']['name']))
    sys.exit()

seal, folder = seals[wanted[0]], pathlib.Path(wanted[1])
folder.mkdir(0o700)
for file in seal['files']:
    (folder / file['path'].replace('/', '_')).write_bytes(base64.b64decode(file['base64']))
for disk in seal['manifest']['disks']:
    with open(folder / (disk['target'].replace('/', '_') + '.raw'), 'xb') as image:
        image.truncate(disk['size'])
        apply(wanted[0], disk['target'], image)
`;
