name: CI

on:
  push:
  pull_request:
  schedule:
    - cron: "17 2 * * *"

permissions:
  contents: read

concurrency:
  group: ${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

env:
  CCACHE_DIR: /var/cache/ccache
  CCACHE_MAXSIZE: 3G
  DEBIAN_FRONTEND: noninteractive

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ github.event_name == 'schedule' && 360 || 90 }}
    container:
      image: debian:12
      # The tests make namespaces, mounts and control groups, and their orphans need a reaper.
      options: --privileged --cgroupns=host --init
      # Nodes and engines keep their layers here, and overlayfs cannot write to another overlayfs.
      volumes:
        - /tmp
        - /var/tmp
    steps:
      # Without git, the checkout is an archive without history.
      - name: Install git
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates git zstd
          git config --system --add safe.directory '*'
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0  # earlier releases are built from the history
          persist-credentials: false
      - uses: actions/cache@v4
        with:
          path: ${{ env.CCACHE_DIR }}
          key: test-${{ github.event_name }}-${{ github.sha }}
          restore-keys: |
            test-${{ github.event_name }}-
            test-
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - run: tools/install-toolchain ${{ github.event_name == 'schedule' && '--cross' || '' }}
      - if: github.event_name != 'schedule'
        run: .ci/run
      - if: github.event_name == 'schedule'
        run: ./test --full
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: results
          path: build/results

  packages:
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    # Packages that are built on Debian 12 install on 12 and 13.
    container: debian:12
    steps:
      - name: Install git
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates git zstd
          git config --system --add safe.directory '*'
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/cache@v4
        with:
          path: ${{ env.CCACHE_DIR }}
          key: packages-${{ github.sha }}
          restore-keys: packages-
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: tools/install-toolchain --cross
      - run: tools/packages
      - uses: actions/upload-artifact@v4
        with:
          name: packages
          path: |
            build/release/packages/*.deb
            build/release/packages/*.tar.gz
            build/release/packages/SHA256SUMS
          if-no-files-found: error

  # Outside of any container: with Ubuntu's own kernel, systemd and AppArmor.
  install:
    needs: packages
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v4
        with:
          name: packages
      - name: Install the archive
        run: |
          sha256sum --check SHA256SUMS
          # The node would run its containers through the runner's engine.
          sudo systemctl stop docker.socket docker.service
          sudo rm -f /run/docker.sock
          tar -xf swarmd-*-linux-"$(dpkg --print-architecture)".tar.gz
          sudo ./swarmd-*/install
      - name: Serve a stack
        run: |
          sudo swarmctl init
          sudo swarmctl stack deploy -c config/quickstart.yaml demo --wait --timeout 3m
          curl --fail --retry 10 --retry-all-errors http://127.0.0.1:8080/ | grep hello
      - if: failure()
        run: sudo journalctl --unit swarmd
      - run: sudo /opt/swarmd/current/uninstall --purge --force

  release:
    if: github.event_name == 'push' && github.ref_type == 'tag'
    needs: [test, install]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: packages
      - run: |
          gh release view "$GITHUB_REF_NAME" || gh release create "$GITHUB_REF_NAME" --verify-tag --notes "See CHANGELOG.md."
          gh release upload "$GITHUB_REF_NAME" --clobber ./*.deb ./*.tar.gz SHA256SUMS
