/** Takes out of a report what could tell whose host it is. Pure. */

/** Paths that are the same on every host. */
const commonPath =
  /^\/(usr\/(s?bin|libexec|lib\/minime)\/[\w.-]+|dev\/(kvm|null|urandom|vhost-\w+|net\/tun)|run\/minime(\/restore-points\.sock)?|(var\/)?run\/libvirt\/[a-z]+-sock|var\/(lib|log)\/libvirt(\/qemu|\/minime-scratch|\/minime-(test-boot|self-test)[\w./-]*)?)$/;

/** Where only the distribution puts files, and libvirt's own settings. */
const packagedPath =
  /^\/((usr\/)?lib(64|exec)?\/[\w./+-]+|usr\/share\/[\w./+-]+|etc\/libvirt\/(hooks\/qemu|\w+\.conf))$/;

/** As a name, such a word tells nothing. Hiding it would garble the report, and show what the name is. */
const commonWord =
  /^(backup|boot|cluster|disk|file|guest|host|kvm|libvirt|log|minime|network|qemu|restore|server|storage|system|test|virt|vm)s?$/i;

const keepCommon = (path: string): string =>
  commonPath.test(path) || packagedPath.test(path) ? path : 'PATH';
const escaped = (text: string): string => text.replace(/[\\^$.*+?()[\]{}|/]/g, '\\$&');

/** `names`: those that no pattern can find: of hosts, VMs, the cluster and its folders. */
export function anonymous(text: string, names: readonly string[]): string {
  const known = names
    .filter((name) => name !== '' && !commonWord.test(name))
    .sort((a, b) => b.length - a.length)
    .map(escaped);
  const edge = String.raw`[\p{L}\p{N}]`;
  const name = new RegExp(`(?<!${edge})(${known.join('|') || '(?!)'})(?!${edge})`, 'gu');
  return (
    text
      // Its digits are a hash of the host's name.
      .replace(/(minime-self-test)-[0-9a-f]+/g, '$1')
      .replace(name, (found) => (found.startsWith('/') ? '/NAME' : 'NAME'))
      // In a denial, a file of any VM or user; the audit log writes some names in hex.
      .replace(
        /\b(name|path|target|srcname|peer_addr|addr)=("[^"]*"|\S+)/g,
        (whole, field: string, value: string) =>
          /^"(\/|(restore-points\.sock|serial\.log|minime-(test-boot|self-test))")/.test(value)
            ? whole
            : `${field}=NAME`,
      )
      .replace(/\b(node|[A-Z]*[UG]ID)=\S+/g, '$1=NAME')
      .replace(/\b[a-z+]+:\/\/[^\s'"]+/g, 'URL')
      .replace(/(?<=(['"]))\/.*?(?=\1)|(?<![\w'"])\/[^\s'"]*[^\s'".,:;)]/g, keepCommon)
      .replace(/\b[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}\b|\b[0-9a-f]{16,}\b|SHA256:\S+/gi, 'ID')
      .replace(/\b\d{1,3}(\.\d{1,3}){3}\b|(?<![\w:])([0-9a-f]{0,4}:){2,7}[0-9a-f]{1,4}\b/gi, 'ADDRESS')
      .replace(/\b([\w-]+@)?[a-z][\w-]*(\.[\w-]+)*\.([a-z]{2,})\b/gi, (whole) =>
        /\.(service|socket|sock|log|conf|js|cjs|bin|fd|rom)$/.test(whole) ? whole : 'NAME',
      )
  );
}
