#include "bundle.h"

#include <fcntl.h>
#include <linux/openat2.h>
#include <sched.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <tuple>
#include <vector>

#include "relabel.h"
#include "supervisor/mount_calls.h"
#include "volumes.h"

namespace swarm::executor_oci {
namespace {

using supervisor::MakeFolders;
using supervisor::Place;
using supervisor::PlanMount;
using supervisor::WithErrno;

// Mount options are limited to one page and treat commas and colons specially, so the layers are
// named through short symlinks.
std::string MountLayers(const std::vector<std::string>& layers, const std::string& folder,
                        const std::string& context) {
  const std::string writable = folder + "/layer";
  if (!MakeFolders(writable + "/upper", 0755) || !MakeFolders(writable + "/work", 0700) ||
      symlink(writable.c_str(), "layer") != 0) {
    return WithErrno("cannot make the container's writable layer " + writable);
  }
  std::string lower;
  for (auto layer = layers.rbegin(); layer != layers.rend(); ++layer) {
    // The kernel refuses a layer that is listed twice. Keep the upper copy, which hides the lower.
    if (std::find(layers.rbegin(), layer, *layer) != layer) continue;
    const std::string name = std::to_string(layers.rend() - layer);
    if (symlink(layer->c_str(), name.c_str()) != 0) return WithErrno("cannot link " + *layer);
    lower += (lower.empty() ? "" : ":") + name;
  }
  if (lower.empty()) lower = "empty";
  const std::string options =
      "lowerdir=" + lower + ",upperdir=layer/upper,workdir=layer/work" + context;
  // No container survives a reboot, so its layer need not reach the disk. Without `volatile` (Linux
  // 5.10), each container's exit would sync the whole file system.
  for (const char* more : {",index=off,volatile", ",index=off"}) {
    if (mount("overlay", "rootfs", "overlay", 0, (options + more).c_str()) == 0) return {};
    if (errno != EINVAL) break;
  }
  return WithErrno("cannot mount the image with overlayfs, with a writable layer in " + writable);
}

// Removes the image's symlinks at the runtime's mount points, which the runtime would follow. A
// Docker Engine replaces them too.
void ReplaceLinksAtMountPoints() {
  for (const char* folder : {"rootfs/dev", "rootfs/proc", "rootfs/sys"}) {
    (void)unlink(folder);
    (void)mkdir(folder, 0755);
  }
  const base::Fd etc = OpenInImage("/etc");
  for (const char* name : {"hostname", "hosts", "resolv.conf"}) {
    char target = 0;
    if (readlinkat(etc.get(), name, &target, 1) > 0) (void)unlinkat(etc.get(), name, 0);
  }
  // Tools such as df read /etc/mtab. The call fails harmlessly if the image has that file.
  if (etc) std::ignore = symlinkat("/proc/mounts", etc.get(), "mtab");
}

// Hides cgroup v2 on a hybrid machine, where the relevant controllers are in v1. crun refuses such
// a machine if v2 has any controller. crun still creates folders at v2's mount point, which systemd
// has made read-only, so a tmpfs is mounted there.
void HideUnifiedHierarchy() {
  constexpr const char* kUnified = "/sys/fs/cgroup/unified";
  if (umount2(kUnified, MNT_DETACH) != 0) return;
  (void)mount("tmpfs", kUnified, "tmpfs", MS_NOSUID | MS_NODEV | MS_NOEXEC, "mode=0755");
}

}  // namespace

std::string MountBundle(const supervisor::Plan& plan, const std::string& folder) {
  if (unshare(CLONE_NEWNS) != 0) return WithErrno("cannot create a mount namespace");
  // A mount's source stays a propagation peer of the host's mount only if it is cloned before the
  // MS_SLAVE remount below.
  std::vector<Place> places(plan.mounts.size());
  for (std::size_t i = 0; i < places.size(); ++i) {
    const PlanMount& mount = plan.mounts[i];
    places[i].target = "mounts/" + std::to_string(i);
    places[i].mount = &mount;
    if (std::string why = OpenSource(mount, 0, 0, &places[i]); !why.empty()) return why;
  }
  if (mount("", "/", "", MS_SLAVE | MS_REC, "") != 0)
    return WithErrno("cannot make the mounts private");
  HideUnifiedHierarchy();
  RemoveWritableLayer(folder);
  const std::string bundle = folder + "/bundle";
  const std::string& label = plan.container.mount_label;
  const std::string context = label.empty() ? "" : ",context=\"" + label + "\"";
  // Do not set MS_NOEXEC: mounts of single files inherit these flags, and a config may be a script.
  if (!MakeFolders(bundle, 0700) ||
      mount("tmpfs", bundle.c_str(), "tmpfs", MS_NOSUID, ("mode=0711" + context).c_str()) != 0 ||
      chdir(bundle.c_str()) != 0 || mkdir("rootfs", 0755) != 0 || mkdir("empty", 0755) != 0 ||
      mknod("null", S_IFCHR | 0644, makedev(1, 3)) != 0) {
    return WithErrno("cannot make the bundle " + bundle);
  }
  if (std::string why = MountLayers(plan.container.layers, folder, context); !why.empty())
    return why;
  ReplaceLinksAtMountPoints();
  // Programs look for this file to detect a container. mknod does not follow a symlink.
  (void)mknod("rootfs/.dockerenv", S_IFREG | 0755, 0);
  for (Place& place : places) {
    const PlanMount::Kind kind = place.mount->kind;
    if (kind == PlanMount::Kind::kTmpfs) continue;
    std::string why = kind == PlanMount::Kind::kVolume ? PrepareVolume(plan, folder, &place) : "";
    if (why.empty() && !place.mount->label.empty())
      why = Relabel(place.mount->source, place.mount->label);
    if (why.empty()) why = MakeTarget(place);
    if (why.empty()) why = Attach(place);
    if (!why.empty()) return "mount at " + place.mount->target + ": " + why;
  }
  for (std::size_t i = 0; i < plan.files.size(); ++i) {
    std::string why = WriteSecret(plan.files[i], "files/" + std::to_string(i));
    if (!why.empty()) return why;
  }
  return {};
}

void RemoveWritableLayer(const std::string& folder) {
  (void)umount2((folder + "/bundle/rootfs").c_str(), MNT_DETACH);
  std::error_code ignored;
  std::filesystem::remove_all(folder + "/layer", ignored);
}

base::Fd OpenInImage(const std::string& path) {
  return supervisor::OpenBelow("rootfs", path, RESOLVE_IN_ROOT);
}

}  // namespace swarm::executor_oci
