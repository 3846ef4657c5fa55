// The settings, loops and client that all parts of the plugin share.
#pragma once

#include <memory>
#include <utility>

#include "client.h"
#include "layout.h"
#include "options.h"
#include "swarm/log.h"
#include "swarm/network.h"
#include "swarm/runtime.h"
#include "swarm/settings.h"

namespace swarm::etcd {

// The owner of a Context calls StopLoops before it destroys any part.
struct Context {
  Context(Runtime& runtime, Network& network, Options settings, NodeInfo node, const Logger& log)
      : runtime(runtime),
        network(network),
        options(std::move(settings)),
        node(std::move(node)),
        log(log),
        layout(options.prefix),
        loop(runtime.NewLoop("etcd", LoopKind::kBlocking)),
        background(runtime.NewLoop("etcd-background", LoopKind::kBlocking)),
        random(runtime.NewRandom()),
        client(runtime, network, options, loop, log, this->node.cluster_id) {}

  void StopLoops() {
    loop->Stop();
    background->Stop();
  }
  SteadyTime Now() const { return runtime.clock().SteadyNow(); }

  Runtime& runtime;
  Network& network;
  const Options options;
  const NodeInfo node;
  const Logger log;
  const Layout layout;
  // Every part runs on this loop. It blocks only for small files.
  const std::shared_ptr<Loop> loop;
  // For work that must not delay the lease: snapshots and syncs.
  const std::shared_ptr<Loop> background;
  const std::unique_ptr<Random> random;
  Client client;
};

}  // namespace swarm::etcd
