#include "users.h"

#include <grp.h>
#include <pwd.h>
#include <sys/stat.h>

#include <algorithm>
#include <charconv>
#include <cstdio>
#include <optional>
#include <set>

#include "bundle.h"

namespace swarm::executor_oci {
namespace {

constexpr off_t kLargestDatabase = 10 << 20;

// Calls `visit` with each entry of the file. Skips anything but a regular file of limited size,
// because an image may even have a device at that path.
template <class Entry, class Visit>
void ForEachEntry(const base::Fd& place, Entry* (*next)(FILE*), Visit visit) {
  struct stat info{};
  if (!place || fstat(place.get(), &info) != 0) return;
  if (!S_ISREG(info.st_mode) || info.st_size > kLargestDatabase) return;
  FILE* file = fopen(("/proc/self/fd/" + std::to_string(place.get())).c_str(), "re");
  if (file == nullptr) return;
  while (const Entry* entry = next(file)) visit(*entry);
  (void)fclose(file);
}

std::optional<unsigned> ParseId(const std::string& text) {
  int id = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), id);
  if (error != std::errc() || end != text.data() + text.size() || id < 0) return std::nullopt;
  return id;
}

// Returns the group's ID. A numeric name is taken as the ID and never looked up, so that an image
// cannot make "1000" the name of the root group.
std::optional<unsigned> FindImageGroup(const std::string& name) {
  std::optional<unsigned> out = ParseId(name);
  ForEachEntry(OpenInImage("/etc/group"), &fgetgrent, [&](const group& entry) {
    if (!out && name == entry.gr_name) out = entry.gr_gid;
  });
  return out;
}

}  // namespace

std::string FindImageUser(const std::string& user, const std::vector<std::string>& groups,
                          ImageUser* out) {
  const std::size_t colon = std::min(user.find(':'), user.size());
  const std::string wanted = colon == 0 ? "0" : user.substr(0, colon);
  const std::string wanted_group = user.substr(std::min(colon + 1, user.size()));
  std::optional<unsigned> id = ParseId(wanted);
  std::optional<std::string> name;
  unsigned gid = 0;
  ForEachEntry(OpenInImage("/etc/passwd"), &fgetpwent, [&](const passwd& entry) {
    if (name || (id ? entry.pw_uid != *id : wanted != entry.pw_name)) return;
    name = entry.pw_name;
    id = entry.pw_uid;
    gid = entry.pw_gid;
  });
  if (!id) return "unable to find user " + wanted + ": the image's /etc/passwd has no such entry";
  const auto unknown = [](const std::string& group) {
    return "unable to find group " + group + ": the image's /etc/group has no such entry";
  };
  std::set<unsigned> all;
  if (!wanted_group.empty()) {
    const auto found = FindImageGroup(wanted_group);
    if (!found) return unknown(wanted_group);
    gid = *found;
  } else if (name) {
    ForEachEntry(OpenInImage("/etc/group"), &fgetgrent, [&](const group& entry) {
      for (char** member = entry.gr_mem; *member != nullptr; ++member) {
        if (*name == *member) all.insert(entry.gr_gid);
      }
    });
  }
  all.insert(gid);
  for (const std::string& more : groups) {
    const auto found = FindImageGroup(more);
    if (!found) return unknown(more);
    all.insert(*found);
  }
  *out = {*id, gid, all};
  return {};
}

std::string HomeOf(unsigned uid, const ContainerPaths& paths) {
  std::optional<std::string> home;
  ForEachEntry(paths.Open("/etc/passwd"), &fgetpwent, [&](const passwd& entry) {
    if (!home && entry.pw_uid == uid && entry.pw_dir != nullptr) home = entry.pw_dir;
  });
  return home.value_or("/");
}

}  // namespace swarm::executor_oci
