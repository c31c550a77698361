# The Debian package. Sources are relative to the directory that ./build prepares.
name: comanda
arch: ${ARCH}
version: ${VERSION}
version_schema: none
section: net
priority: optional
maintainer: The comanda authors
license: MIT
description: |-
  outbox and workflow engine, with a point of sale
  comanda is a workflow engine and transactional outbox in one binary, for
  SQLite or PostgreSQL. Despite crashes, each step takes effect once at a
  service that honours idempotency keys. Shops also get a point of sale.
  "comanda help setup" shows the first steps.
depends: [ca-certificates, passwd, init-system-helpers, mount]
contents:
  - {src: comanda, dst: /usr/bin/comanda}
  - {src: comanda.service, dst: /lib/systemd/system/comanda.service}
  - {src: comanda-mounter, dst: /usr/libexec/comanda-mounter}
  - {src: comanda-mounter.service, dst: /lib/systemd/system/comanda-mounter.service}
  - {src: comanda-mounter.socket, dst: /lib/systemd/system/comanda-mounter.socket}
  # The settings are no conffile, since dpkg would replace an unedited one. postinst copies them once.
  - {src: comanda.toml, dst: /usr/share/comanda/comanda.toml}
  - {src: litestream.service, dst: /usr/share/comanda/litestream.service}
  - {dst: /etc/comanda, type: dir}
  - {src: comanda.1.gz, dst: /usr/share/man/man1/comanda.1.gz}
  - {src: completions/comanda.bash, dst: /usr/share/bash-completion/completions/comanda}
  - {src: completions/comanda.zsh, dst: /usr/share/zsh/vendor-completions/_comanda}
  - {src: completions/comanda.fish, dst: /usr/share/fish/vendor_completions.d/comanda.fish}
  - {src: LICENSE, dst: /usr/share/doc/comanda/copyright}
scripts:
  postinstall: postinst
  preremove: prerm
  postremove: postrm
