// A *copy* is a loaded image that carries one mounted file or folder of a Compose project. Its
// first layer has that file or folder under the name kCopyRoot. Its second layer hides it, so that
// somebody who runs the image by its digest sees nothing. Threading: [any].
#pragma once

#include <string>
#include <string_view>

namespace swarm::images {

inline constexpr char kCopyRoot[] = "files";
// Labels of the image's configuration. Only tasks of that stack may mount the files.
inline constexpr char kCopyStackLabel[] = "org.swarmd.copy.stack";
inline constexpr char kCopyDigestLabel[] = "org.swarmd.copy.digest";

// A task has a lease for each of its copies, beside the lease for its image.
inline constexpr std::string_view kCopyLeaseMark = ".copy";
inline std::string LeaseOfCopy(const std::string& task_id, std::size_t index) {
  return task_id + std::string(kCopyLeaseMark) + std::to_string(index);
}
// Returns any other lease unchanged.
inline std::string_view TaskOfLease(std::string_view lease) {
  return lease.substr(0, lease.find(kCopyLeaseMark));
}

}  // namespace swarm::images
