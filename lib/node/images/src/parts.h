// The components of the image store, which pulls, imports and exports share.
#pragma once

#include <string>
#include <utility>

#include "blobs.h"
#include "catalog.h"
#include "collector.h"
#include "disk.h"
#include "formats.h"
#include "helper.h"
#include "images/store.h"
#include "layers.h"
#include "remote.h"
#include "workers.h"

namespace swarm::images {

struct Parts {
  // In `given`, `helper` must be a path and `log` must be set.
  Parts(Runtime& runtime, StoreOptions given, Platform machine, std::string authorities)
      : options(std::move(given)),
        platform(std::move(machine)),
        clock(runtime.clock()),
        disk(runtime, options.folder),
        blobs(disk),
        helper(disk, options.helper),
        layers(disk, helper),
        catalog(disk, clock, options),
        collector(disk, catalog, layers, clock, options),
        remote(runtime, options, std::move(authorities)),
        downloads(runtime, "images-download", options.parallel_downloads) {}

  StoreOptions options;
  const Platform platform;
  const Clock& clock;
  Disk disk;
  const Blobs blobs;
  const Helper helper;
  Layers layers;
  Catalog catalog;
  Collector collector;
  Remote remote;
  // A download locks the blob's digest. An import locks the image's full name.
  KeyedLocks downloading;
  Workers downloads;
};

}  // namespace swarm::images
