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
      - if: github.event_name != 'schedule'
        run: .ci/run
      - if: github.event_name == 'schedule'
        uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - if: github.event_name == 'schedule'
        run: ./test --full
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: results
          path: build/results

  packages:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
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
      - run: tools/packages
      - uses: actions/upload-artifact@v4
        with:
          name: packages
          path: build/release/packages/*.deb
          if-no-files-found: error
