#include "prober.h"

#include <fmt/core.h>

#include <chrono>
#include <memory>
#include <utility>

#include "volumes/helper_protocol.h"

namespace swarm::volumes {
namespace {

constexpr Duration kProbeTimeout = std::chrono::seconds(2);

FolderProbe ProbeOf(const helper::Finding& found) {
  FolderProbe out;
  out.set_state(static_cast<FolderProbe::State>(found.state));
  out.set_has_files(found.has_files);
  out.set_database(found.database);
  out.set_database_use(static_cast<FolderProbe::DatabaseUse>(found.database_use));
  out.set_shared(found.shared);
  out.set_temporary(found.temporary);
  out.set_identity(found.identity);
  out.set_inode(found.inode);
  out.set_boot_id(found.boot_id);
  for (const helper::ForeignWriter& process : found.foreign_writers) {
    FolderProbe::ForeignWriter& writer = *out.add_foreign_writers();
    writer.set_name(fmt::format("process {} ({})", process.pid, process.name));
    writer.set_container_id(process.container_id);
  }
  return out;
}

struct ProbeRun {
  void Answer() {
    if (done) std::exchange(done, nullptr)(probes);
  }

  std::vector<FolderProbe> probes;
  Function<void(std::vector<FolderProbe>)> done;
  std::vector<std::string> asked;
  std::vector<std::size_t> probe_indexes;  // the index in `probes` of each asked path
  std::size_t answered = 0;
  std::string hangs_at;
  std::unique_ptr<Timer> timeout;
};

}  // namespace

void Prober::Probe(const std::vector<std::string>& paths,
                   Function<void(std::vector<FolderProbe>)> done) {
  const auto run = std::make_shared<ProbeRun>();
  run->probes.resize(paths.size());
  run->done = std::move(done);
  for (std::size_t i = 0; helper_.installed() && i < paths.size(); ++i) {
    if (!paths[i].starts_with('/') || paths[i].contains('\0')) continue;
    run->probes[i].set_state(FolderProbe::TIMED_OUT);
    if (hanging_.contains(paths[i])) continue;
    run->asked.push_back(paths[i]);
    run->probe_indexes.push_back(i);
  }
  if (run->asked.empty()) return run->Answer();
  run->timeout = loop_.After(kProbeTimeout, [this, own = run.get()] {
    if (own->answered < own->asked.size()) {
      own->hangs_at = own->asked[own->answered];
      hanging_.insert(own->hangs_at);
    }
    own->Answer();
  });
  const auto note = [run](std::size_t index, const helper::Finding& found) {
    run->probes[run->probe_indexes[index]] = ProbeOf(found);
    run->answered = index + 1;
  };
  helper_.RunOnPaths<helper::Finding>(helper::Probe{run->asked}, note, [this, run](const Status&) {
    hanging_.erase(run->hangs_at);
    run->Answer();
  });
}

}  // namespace swarm::volumes
