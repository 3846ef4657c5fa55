#include "watchdog.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>

#include <cerrno>
#include <chrono>
#include <cstring>
#include <vector>

#include "base/child_process.h"

namespace swarm::gateway {

bool Watchdog::IsArmed() {
  if (child_.HasEnded()) child_.Wait();
  return static_cast<bool>(child_);
}

Status Watchdog::Arm(const WantedSites& wanted) {
  if (!IsArmed()) SWARM_RETURN_IF_ERROR(Start());
  api::SiteChanges all;
  for (const auto& [host, site] : wanted.by_host) *all.add_sites() = site;
  *all.mutable_trusted() = wanted.trusted;
  all.set_account_thumbprint(wanted.account_thumbprint);
  const std::string bytes = all.SerializeAsString();
  if (pwrite(sites_.get(), bytes.data(), bytes.size(), 0) == std::ssize(bytes) &&
      ftruncate(sites_.get(), std::ssize(bytes)) == 0)
    return Status::Ok();
  return {Code::kResourceExhausted, "there is no memory for its copy of the sites"};
}

Status Watchdog::Start() {
  Disarm();
  SWARM_RETURN_IF_ERROR(program_.status());
  mkdir(options_.folder.c_str(), 0700);
  sites_ = base::MemoryFile();
  const base::Fd lease(open(LeasePath().c_str(), O_RDONLY | O_CREAT | O_CLOEXEC, 0600));
  base::Fd input;
  if (!sites_ || !lease || !base::MakePipe(input, pipe_))
    return {Code::kUnavailable, LeasePath() + ": " + std::strerror(errno)};
  // Wait in a shell, which needs a fraction of swarm-gateway's memory.
  std::vector<std::string> command{
      "/bin/sh",        "-c",         R"(read -r _; exec "$0" "$@")", *program_, options_.folder,
      options_.program, options_.user};
  command.insert(command.end(), options_.addresses.begin(), options_.addresses.end());
  child_ = base::Spawn(
      {.command = std::move(command),
       .descriptors = {input.get(), base::kDevNull, base::kDevNull, sites_.get(), lease.get()},
       .own_process_group = true,
       .outlives_owner = true});
  if (child_) return Status::Ok();
  return {Code::kUnavailable, std::string("/bin/sh: ") + std::strerror(errno)};
}

void Watchdog::Disarm() {
  child_.Wait(std::chrono::milliseconds(0));
  pipe_.Reset();
  sites_.Reset();
  const base::Fd lease(open(LeasePath().c_str(), O_RDONLY | O_CLOEXEC));
  if (!lease) return;
  unlink(LeasePath().c_str());
  // Wait for the lock, because an earlier watchdog may be starting a proxy right now.
  flock(lease.get(), LOCK_EX);
}

}  // namespace swarm::gateway
