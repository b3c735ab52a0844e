# yaml-language-server: $schema=node_modules/app-builder-lib/scheme.json
appId: io.minime.console
productName: Minime
copyright: The Minime developers
publish: null

directories:
  output: dist

# The built parts and the production dependencies; nothing else of the repository. What goes onto hosts is inside too:
# there it is covered by the archive's integrity check.
files:
  - out/main
  - out/preload
  - out/renderer
  - out/host
  - out/embedded
  - resources/host
  - "!**/*.map"
  # The web shell's only.
  - "!node_modules/ws"
  # ssh2's optional native addon is not compiled, so neither is what it is compiled with of use.
  - "!node_modules/cpu-features"
  - "!node_modules/nan"
  - "!node_modules/buildcheck"

asar: true
# No dependency needs to be compiled: ssh2 works without its native addon, the keyring comes prebuilt.
npmRebuild: false

electronFuses:
  # The executable cannot be used as a Node interpreter, by no argument and no variable.
  runAsNode: false
  enableNodeOptionsEnvironmentVariable: false
  enableNodeCliInspectArguments: false
  # Only the archive that was packaged is run (macOS, Windows).
  enableEmbeddedAsarIntegrityValidation: true
  onlyLoadAppFromAsar: true
  enableCookieEncryption: true
  # The page is not loaded from file://.
  grantFileProtocolExtraPrivileges: false
  loadBrowserProcessSpecificV8Snapshot: false
  resetAdHocDarwinSignature: true

linux:
  target: [AppImage, deb]
  category: System
  executableName: minime
  maintainer: The Minime developers
  synopsis: Console for clusters of hypervisor hosts
mac:
  target: dmg
  category: public.app-category.utilities
  hardenedRuntime: true
win:
  target: nsis
