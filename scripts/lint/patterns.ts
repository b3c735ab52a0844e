/** Code that no import rule can refuse. The formatter gives it one shape, so patterns are enough. */

interface Rule {
  files: RegExp;
  except?: RegExp;
  alsoInTests?: true;
  refused: RegExp;
  why: string;
}

/** The VM of the probe is Minime's own, and has no other copy. */
const mayStart = /^src\/host\/(adapters|ports|copies\/gate\.ts|cluster\/vmware-access\/probe)/;
/** These folders decide whether a VM runs twice, and from which disks, so they must be the easiest to read. */
const core =
  'store|wanted|copies|replicas|protection/sync|failover/(kvm|start)|backup/replication|backup/targets/replica';
const coreFolders = new RegExp(`^src/host/(${core})/`);
const plainFolders = new RegExp(
  `^src/host/(${core}|adapters/vmware|failover/shared|vmware|cluster/vmware-access)/`,
);

/** These take web addresses apart. */
const readsAddresses =
  /\/(webBridge|webRequest|pageFiles|ui\/harness|lint\/patterns(\.test)?|(webShell|bridge|web-shell\.e2e)\.test)\.ts$/;

export const isProduct = (path: string): boolean =>
  /^(src|electron)\//.test(path) && !/\.test\.|\/testing\//.test(path);

const rules: readonly Rule[] = [
  {
    files: /^src\/host\//,
    except: mayStart,
    // By the method, since a port may have any name. Loops and monitors are started without arguments.
    refused: /(?<!Guestfish)\.(start|resume|register)\((?!\))|\.setAutostart\((?![^,]+,\s*false\b)/g,
    why: 'only src/host/copies/gate.ts may start, resume or register a VM, or give it autostart',
  },
  {
    files: /^src\/host\//,
    // The fate of a host depends on the boot and the shutdown that its run record names, not on its VMs.
    except:
      /^src\/host\/(wanted\/|protection\/sync\/run-record\/|cluster\/(quorum-disk\/|survey\/fates\.ts))/,
    refused: /\b((read|trusted|write)RunRecord|(read|stored|saveOwn)VmList)\(|\.unsaved\b/g,
    why: 'ask wantedOn of src/host/wanted/wanted.ts which VMs should run',
  },
  {
    files: /^src\/host\//,
    except: /^src\/host\/store\//,
    refused:
      /\bisMajority\(|Flag\([^)]*'copies-(current|unchecked)'|\.publish\?\.\(|\bisWritable: true\s*[,}]/g,
    why: 'only src/host/store knows who must answer; write to a quorum disk with its commit',
  },
  {
    files: /^src\/host\//,
    except: /^src\/host\/adapters\/linux\/(ssh|bulk)\//,
    refused: /\b(routesToPeer|sshToPeer)\(|\bdispatch\??\.hosts\[[^\]]*\](?! [!=]== undefined)/g,
    why: "bulk data could starve Corosync; take another host's address from bulkRoutes, and connect with openBulk",
  },
  {
    files: /./,
    except: readsAddresses,
    alsoInTests: true,
    refused: /\bpathname\b/g,
    why: "a URL's pathname is no file name, since it is escaped and begins with /C: on Windows; use fileURLToPath",
  },
  {
    files: /^(electron|src)\//,
    except: /^src\/host\/adapters\/linux\//,
    refused: /\brename(Sync)?\b[^;]* from 'node:fs/g,
    why: 'rename through src/files, which waits for Windows to release the file',
  },
  {
    files: /^(electron|src)\//,
    refused: /\b[io]flag=[\w,]*direct|'test', '-[rw]'/g,
    why: "the Rust coreutils get this wrong; use src/provision/directIo.ts, or the shell's own test",
  },
  {
    files: /^electron\/console\//,
    refused: /\bexec\(\s*\[?'test',/g,
    why: 'test says "no" after any error; use testPath of electron/console/deploy/facts/answers.ts',
  },
  {
    files: /^src\/(?!ui|embedded)/,
    refused: /\.(toSorted|toReversed|toSpliced)\(/g,
    why: 'hosts run this on Node 18, which lacks that method; copy the list first',
  },
  {
    files: /^src\/ui\//,
    refused: /\b(ofVmware|isAlone|view\??\.alone)\b/g,
    why: 'ask src/health/site/abilities.ts, or the row, for what it can do',
  },
  {
    files: /^src\/ui\/(?!features\/vmware\/)/,
    refused: /\bknown\??\.workstation\b/g,
    why: 'only src/health, and the dialogs that set VMware hosts up, may tell Workstation from ESXi',
  },
  {
    files: /^src\/ui\//,
    // The axis of a chart has a type too.
    refused: /\b(maxLength|isInputVisible)\b|<NumberInput\b|type="number"(?<!<[XYZ]Axis\b[^<]*)/g,
    why: 'this changes what was typed without a word; use NumberField, or a TextField that names its limits',
  },
  {
    files: /^src\/ui\/.*([Ff]orm|Fields|Dialog|Step|toSpec)\.tsx?$/,
    refused: /[:=?] Number\(|\bparse(Int|Float)\(/g,
    why: 'this takes an empty text for 0, or "1e3" for a number; use src/ui/components/fields/typedNumber.ts',
  },
  { files: plainFolders, refused: /\.\.\.\{/g, why: 'write the properties out in place of ...{ a, b }' },
  {
    files: plainFolders,
    refused: /^\s*(const |let )?\[[^=;]*,[^=;]*\] = \[[^;]*\];/gm,
    why: 'write one assignment for each value in place of [a, b] = [x, y]',
  },
  {
    files: coreFolders,
    // The formatter leaves comments alone. The row of a table cannot be wrapped.
    refused: /^(?= *(\/\/|\/?\*))(?! *\* \|).{111,}/gm,
    why: 'wrap this comment at 110 columns, like the code',
  },
];

export const refusedPatterns = (path: string, source: string): string[] =>
  rules
    .filter(({ files, except }) => files.test(path) && except?.test(path) !== true)
    .filter(({ alsoInTests }) => alsoInTests === true || isProduct(path))
    .flatMap(({ refused, why }) =>
      [...source.matchAll(refused)].map(
        (match) => `${path}:${source.slice(0, match.index + match[0].length).split('\n').length}: ${why}.`,
      ),
    );
