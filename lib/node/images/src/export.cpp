#include "export.h"

#include <fcntl.h>

#include <set>

#include "base/fd.h"
#include "registry/reference.h"

namespace swarm::images {
namespace {

std::vector<std::string> PackArguments(const Blobs& blobs, const Image& image,
                                       std::vector<std::string> names) {
  SavedImage saved{HexOf(image.config.digest) + ".json", std::move(names), {}};
  std::vector<std::string> out = {"", saved.config, blobs.Path(image.config.digest)};
  std::set<std::string> written;
  for (const Descriptor& layer : image.layers) {
    saved.layers.push_back(HexOf(layer.digest) + ".tar");
    if (written.insert(layer.digest).second)
      out.insert(out.end(), {saved.layers.back(), blobs.Path(layer.digest)});
  }
  out.front() = WriteSavedImage(saved);
  return out;
}

}  // namespace

Status ExportArchive(Parts& parts, const std::string& task_id, const std::string& tag,
                     const std::string& path, const std::stop_token& stop) {
  const ImagePtr image = parts.catalog.LeasedBy(task_id);
  if (!image) return {Code::kNotFound, "task " + Printable(task_id) + " holds no image"};
  std::vector<std::string> names;
  if (!tag.empty()) {
    SWARM_ASSIGN_OR_RETURN(const std::string full_name, FullName(registry::WithoutDigest(tag)));
    names.push_back(ShortName(full_name));
  }
  const auto pin = parts.collector.Pin(image->Digests());
  const auto write = [&]() -> Status {
    const base::Fd file(open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
    if (!file) return SystemError("write", path);
    return parts.helper
        .Run("pack", PackArguments(parts.blobs, *image, names), "/dev/null", stop, file.get())
        .status();
  };
  Status result = parts.disk.Explain(write());
  if (IsDiskFull(result) && parts.collector.CollectAll()) result = parts.disk.Explain(write());
  if (!result.ok()) (void)parts.disk.files().Remove(path);
  return result.WithContext("cannot write the image as an archive");
}

}  // namespace swarm::images
