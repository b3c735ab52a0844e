# yaml-language-server: $schema=node_modules/app-builder-lib/scheme.json
appId: io.minime.console
productName: Minime
copyright: The Minime developers
publish: null

extraMetadata:
  # The deb target refuses a project without this field. Minime has no homepage.
  homepage: ""
  # By this name, Linux desktops find the menu entry and the icon of a window.
  desktopName: minime.desktop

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
  - resources/icon.png
  - "!**/*.map"

asar: true
# No dependency needs to be compiled: the keyring's addon comes prebuilt.
npmRebuild: false
beforePack: ./scripts/package/requireKeyring.ts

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
  icon: resources/icon.png
  category: System
  executableName: minime
  maintainer: The Minime developers
  synopsis: Console for clusters of hypervisor hosts
  # It replaces the AppImage's start script. The packager has no setting for that.
  extraFiles:
    - { from: packaging/AppRun, to: AppRun }
appImage:
  # The default is --no-sandbox.
  executableArgs: []
# `npm run deb` makes minime_VERSION_ARCH.deb, without Electron.
deb:
  artifactName: minime-electron_${version}_${arch}.${ext}
mac:
  target: dmg
  icon: packaging/icon.icns
  category: public.app-category.utilities
  hardenedRuntime: true
  extendInfo:
    NSLocalNetworkUsageDescription: Minime connects to your hypervisor hosts over SSH.
# Each kind of processor has its own image. By default, the name of Intel's would not say so.
dmg:
  artifactName: ${productName}-${version}-${arch}.${ext}
win:
  target: nsis
  icon: packaging/icon.ico
