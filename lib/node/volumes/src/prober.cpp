#include "prober.h"

#include <chrono>
#include <memory>
#include <sstream>
#include <utility>

#include "base/strings.h"
#include "volumes/helper_protocol.h"

namespace swarm::volumes {
namespace {

constexpr Duration kProbeTimeout = std::chrono::seconds(2);

FolderProbe ParseProbe(const std::string& line) {
  FolderProbe out;
  std::string flags;
  std::istringstream words(line);
  words >> flags >> *out.mutable_identity() >> *out.mutable_inode() >> *out.mutable_boot_id();
  for (std::string word; words >> word;) {
    const std::vector<std::string> parts = base::Split(word, ':');
    if (parts.size() != 3) continue;
    FolderProbe::ForeignWriter& writer = *out.add_foreign_writers();
    writer.set_name("process " + parts[0] + " (" + parts[1] + ")");
    writer.set_container_id(parts[2]);
  }
  const auto has = [&flags](char flag) { return flags.contains(flag); };
  if (has(kIsFolder)) out.set_state(FolderProbe::FOLDER);
  if (has(kIsMissing)) out.set_state(FolderProbe::MISSING);
  if (has(kIsNoFolder)) out.set_state(FolderProbe::NO_FOLDER);
  if (!has(kIsFolder)) out.clear_identity();
  out.set_has_files(has(kHasFiles));
  out.set_database(has(kHasDatabase));
  if (has(kIsBackup)) out.set_database_use(FolderProbe::BACKUP);
  if (has(kIsTopLevel)) out.set_database_use(FolderProbe::TOP_LEVEL);
  if (has(kIsServed)) out.set_database_use(FolderProbe::SERVED);
  out.set_shared(has(kIsShared));
  out.set_temporary(has(kIsTemporary));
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
  const auto note = [run](std::size_t index, const std::string& line) {
    run->probes[run->probe_indexes[index]] = ParseProbe(line);
    run->answered = index + 1;
  };
  helper_.RunOnPaths("probe", run->asked, note, [this, run](const Status&) {
    hanging_.erase(run->hangs_at);
    run->Answer();
  });
}

}  // namespace swarm::volumes
