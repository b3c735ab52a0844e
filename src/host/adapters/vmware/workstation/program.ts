/** Follows whatever the shell of the account prints at its start. */
export const greeting = 'minime-serves\n';

/**
 * Runs on the machine with Workstation, in Python 3.6 or later, for as long as its SSH channel is open. It decides nothing.
 * A request is a line of JSON and `size` bytes. An answer is its ID, its length, whether it is an error, and bytes.
 */
export const program = String.raw`
import errno, hashlib, json, os, shutil, stat, struct, subprocess, sys, tempfile, threading

def opened(path, flags=os.O_RDONLY):
    file = os.fdopen(os.open(path, flags | os.O_NONBLOCK, 0o600), 'wb' if flags else 'rb')
    if stat.S_ISREG(os.fstat(file.fileno()).st_mode): return file
    raise OSError(errno.EINVAL, 'Not an ordinary file', path)

def unless_gone(work, path, otherwise):
    try: return work(path)
    except (FileNotFoundError, NotADirectoryError): return otherwise

def read(path, most):
    with opened(path) as file: data = file.read(most + 1)
    if len(data) > most: raise OSError(errno.EFBIG, 'More than %d bytes' % most, path)
    return data

def write(path, temporary, data):
    path = os.path.realpath(path)
    temporary = os.path.join(os.path.dirname(path), temporary)
    try:
        with opened(temporary, os.O_WRONLY | os.O_CREAT | os.O_EXCL) as file:
            file.write(data); file.flush(); os.fsync(file.fileno())
        unless_gone(lambda old: shutil.copymode(old, temporary), path, None)
        os.rename(temporary, path)
    finally: unless_gone(os.unlink, temporary, None)

def create(path, size):
    with opened(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL) as file: file.truncate(size)

def put(path, offset, flush, data):
    with opened(path, os.O_WRONLY) as file:
        file.seek(offset); file.write(data); file.flush()
        if flush: os.fsync(file.fileno())

def rename(path, to):
    if os.path.lexists(to): raise OSError(errno.EEXIST, 'File exists', to)
    os.rename(path, to)

def assemble(length, runs, block):
    data = memoryview(bytearray(length))
    for at, size, path, offset in runs:
        if path is None:
            data[at:at + size] = bytes(size)
            continue
        with opened(path) as file:
            file.seek(offset)
            if file.readinto(data[at:at + size]) < size: raise OSError(errno.EIO, 'The file is too short', path)
    if not block: return data.tobytes()
    blocks = (data[at:at + block].tobytes() for at in range(0, length, block))
    return b''.join(bytes(32) if one == bytes(len(one)) else hashlib.sha256(one).digest() for one in blocks)

def run(argv, seconds):
    # A VM keeps the output of the vmrun that has started it, and must outlive this session.
    with tempfile.TemporaryFile() as output:
        process = subprocess.Popen(argv, stdin=subprocess.DEVNULL, stdout=output, stderr=output,
            start_new_session=True, env=dict(os.environ, LC_ALL='C.UTF-8', LANGUAGE='C'))
        try: process.wait(seconds)
        except subprocess.TimeoutExpired: pass
        return {'code': process.returncode, 'said': os.pread(output.fileno(), 1 << 20, 0).decode('utf-8', 'replace')}

def locks(folders):
    machine = lambda path: read(path, 4096).split(b' ')[0].decode('latin1')
    members = [folder + '/' + name for folder in folders for name in unless_gone(os.listdir, folder, []) if name[0] in 'ME']
    found = [{'path': path, 'machine': unless_gone(machine, path, None)} for path in members]
    return [lock for lock in found if lock['machine'] is not None]

def stamp(path):
    found = unless_gone(os.stat, path, None)
    return '%d-%d-%d' % (found.st_ino, found.st_mtime_ns, found.st_size) if found else ''

def states(paths):
    def state(path, kind):
        # Only opening a file makes NFS ask its server.
        with opened(path) as file: found = os.fstat(file.fileno())
        return {'fileSystem': int(kind, 16), 'changedNs': str(found.st_ctime_ns),
            'identity': '%s %d %d %d' % (os.path.realpath(path), found.st_ino, found.st_size, found.st_mtime_ns)}
    kinds = subprocess.check_output(['stat', '-f', '-c', '%t'] + paths, stdin=subprocess.DEVNULL).split()
    return {'bootId': read('/proc/sys/kernel/random/boot_id', 100).decode(), 'files': list(map(state, paths, kinds))}

def vm(path):
    return {'vmx': path, 'stamp': stamp(path) + '/' + stamp(path[:-4] + '.vmsd'), 'locks': locks([path + '.lck'])}

def folder(path, marks, most):
    def failed(error):
        if error.errno not in (errno.EACCES, errno.ENOENT): raise error
    path, vms = os.path.realpath(path), []
    room = os.statvfs(path)
    for count, (at, folders, files) in enumerate(os.walk(path, onerror=failed)):
        if count >= most: raise OSError(errno.EFBIG, 'More than %d folders' % most, path)
        is_deepest = at[len(path):].count('/') >= 4
        folders[:] = [name for name in folders if not (is_deepest or name[0] == '.' or name.endswith('.lck'))]
        vms += [vm(os.path.realpath(at + '/' + name)) for name in files if name.lower().endswith('.vmx')]
    return {'path': path, 'capacity': room.f_blocks * room.f_frsize, 'free': room.f_bavail * room.f_frsize,
        'marks': unless_gone(os.listdir, path + '/' + marks, []), 'vms': vms}

def machine():
    text = lambda name: unless_gone(lambda path: read(path, 1 << 22).decode('latin1'), '/proc/' + name, '')
    return {'stat': text('stat').split('\nintr')[0], 'meminfo': text('meminfo'), 'cpuinfo': text('cpuinfo')[:4096],
        'bootedAt': int(text('stat').split('btime ')[1].split()[0]) + int((text('1/stat').split(')')[-1].split() or [0] * 20)[19]) // 100,
        'networks': [name for name in os.listdir('/dev') if name.startswith('vmnet')], 'vmrun': stamp(shutil.which('vmrun') or '')}

calls = {'read': read, 'write': write, 'create': create, 'put': put, 'rename': rename, 'assemble': assemble, 'run': run,
    'locks': locks, 'folder': folder, 'machine': machine, 'list': os.listdir, 'mkdir': os.mkdir, 'size': os.path.getsize,
    'vm': lambda path: vm(os.path.realpath(path)), 'unlink': lambda path: unless_gone(os.unlink, path, None),
    'states': states, 'rmtree': lambda path: unless_gone(shutil.rmtree, path, None)}
source, sink, turn = sys.stdin.buffer, sys.stdout.buffer, threading.Lock()

def answer(number, name, given):
    try: failed, result = False, calls[name](*given)
    except Exception as error: failed, result = True, [errno.errorcode.get(getattr(error, 'errno', 0), ''), str(error)]
    data = result if isinstance(result, bytes) else json.dumps(result).encode()
    with turn: sink.write(struct.pack('>II?', number, len(data), failed)); sink.write(data); sink.flush()

sink.write(${JSON.stringify(greeting)}.encode()); sink.flush()
for line in source:
    number, name, given, size = json.loads(line.decode('utf-8'))
    if size is not None:
        given.append(source.read(size))
        if len(given[-1]) < size: break
    threading.Thread(target=answer, args=(number, name, given), daemon=True).start()
os._exit(0)
`;
