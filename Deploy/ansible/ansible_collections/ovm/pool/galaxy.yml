namespace: ovm
name: pool
version: 0.1.0
description: An inventory and modules for a pool of Xen servers that ovm manages
readme: README.md
authors: [ovm maintainers]
license: [Apache-2.0]
