#include "previous_pair.h"

#include <chrono>
#include <string>
#include <utility>

#include "pki/key_file.h"
#include "pki/node_files.h"

namespace swarm::ca {
namespace {

// A certificate becomes the previous pair only if it is this much older than its successor.
// Otherwise quick renewals under a wrong clock would replace the pair from before the clock jumped.
constexpr Duration kMinPreviousPairAge = std::chrono::hours(1);

// Returns the path without ".crt" or ".key".
std::string PreviousPath(const pki::NodeFiles& paths) { return paths.folder() + "/previous-node"; }

Result<Held> ReadPlainPair(FileSystem& files, const std::string& certificate_path,
                           const std::string& key_path, const pki::RootCa& root, WallTime now) {
  SWARM_ASSIGN_OR_RETURN(const std::string certificate, ReadFile(files, certificate_path));
  SWARM_ASSIGN_OR_RETURN(const std::string key, ReadFile(files, key_path));
  SWARM_ASSIGN_OR_RETURN(const pki::KeyFile file, pki::KeyFile::Parse(key, ""));
  return CheckHeld(certificate, file.key, root, now);
}

}  // namespace

Status KeepPreviousPair(FileSystem& files, const pki::NodeFiles& paths, const Held& held,
                        const Held& next) {
  const std::string path = PreviousPath(paths);
  const pki::Certificate& before = held.chain.front();
  const pki::Certificate& after = next.chain.front();
  if (RoleOf(before) != pb::WORKER || RoleOf(after) != pb::WORKER) {
    SWARM_RETURN_IF_ERROR(files.Remove(path + ".key"));
    return files.Remove(path + ".crt");
  }
  if (after.not_before() - before.not_before() < kMinPreviousPairAge) return {};
  SWARM_RETURN_IF_ERROR(WriteFileAtomically(files, path + ".key", held.key.Pkcs8Pem(), 0600));
  return WriteFileAtomically(files, path + ".crt", pki::EncodeCertificates(held.chain), 0644);
}

std::optional<Held> ValidWorkerPair(FileSystem& files, const pki::NodeFiles& paths,
                                    const pki::RootCa& root, WallTime now) {
  const Result<std::string> pem = ReadFile(files, paths.CertificatePath());
  const auto last = pki::ParseCertificates(pem.ok() ? *pem : "");
  if (!last.ok() || RoleOf(last->front()) != pb::WORKER) return std::nullopt;
  const std::string previous = PreviousPath(paths);
  auto held = now < last->front().not_before()
                  ? ReadPlainPair(files, previous + ".crt", previous + ".key", root, now)
                  : ReadPlainPair(files, paths.CertificatePath(), paths.KeyPath(), root, now);
  // The machine may have rejoined as another node since the pair was saved.
  if (!held.ok() || RoleOf(held->chain.front()) != pb::WORKER ||
      held->chain.front().subject().common_name != last->front().subject().common_name)
    return std::nullopt;
  return std::move(*held);
}

}  // namespace swarm::ca
