#include "joins.h"

#include <fcntl.h>
#include <sched.h>
#include <sys/stat.h>
#include <unistd.h>

#include "supervisor/mount_calls.h"

namespace swarm::executor_oci {
namespace {

// A mount can be cloned only from within its mount namespace.
std::string MountSharedMemory(const base::Fd& process) {
  const base::Fd theirs(openat(process.get(), "ns/mnt", O_RDONLY | O_CLOEXEC));
  const base::Fd ours(open("/proc/self/ns/mnt", O_RDONLY | O_CLOEXEC));
  const base::Fd bundle(open(".", O_PATH | O_CLOEXEC));
  if (!theirs || !ours || !bundle || setns(theirs.get(), CLONE_NEWNS) != 0)
    return supervisor::WithErrno("cannot enter its mount namespace");
  const supervisor::PlanMount mount;
  supervisor::Place place{"joined/shm", &mount, supervisor::CloneTree("/dev/shm", false)};
  const std::string why = place.tree ? "" : supervisor::WithErrno("cannot open its /dev/shm");
  // What follows would act on the other container's files.
  if (setns(ours.get(), CLONE_NEWNS) != 0 || fchdir(bundle.get()) != 0) _exit(1);
  if (!why.empty()) return why;
  (void)mkdir(place.target.c_str(), 0700);
  return supervisor::Attach(place);
}

std::string MountJoined(const supervisor::PlanJoin& join) {
  // The descriptor stays with this process, even if its PID is used again.
  const base::Fd process(open(("/proc/" + std::to_string(join.pid)).c_str(), O_PATH | O_CLOEXEC));
  const base::Fd groups(openat(process.get(), "cgroup", O_RDONLY | O_CLOEXEC));
  const base::Fd space(openat(process.get(), ("ns/" + join.name).c_str(), O_RDONLY | O_CLOEXEC));
  if (!space || !groups || !base::ReadAll(groups.get()).contains("/" + join.task_id))
    return "that task has exited";
  const std::string source = "/proc/self/fd/" + std::to_string(space.get());
  const std::string target = "joined/" + join.name;
  (void)mkdir("joined", 0700);
  if (mknod(target.c_str(), S_IFREG | 0400, 0) != 0 ||
      mount(source.c_str(), target.c_str(), "", MS_BIND, nullptr) != 0) {
    return supervisor::WithErrno("cannot mount it");
  }
  return join.name == "ipc" ? MountSharedMemory(process) : "";
}

}  // namespace

std::string MountJoinedNamespaces(const supervisor::PlanContainer& container) {
  for (const supervisor::PlanJoin& join : container.joins) {
    if (const std::string why = MountJoined(join); !why.empty())
      return "cannot join the " + join.name + " namespace of task " + join.task_id + ": " + why;
  }
  return {};
}

}  // namespace swarm::executor_oci
