#include "compose/budget.h"

#include <string>

namespace swarm::ctl::compose {

Status Budget::AddValues(const config::Extent& more, const Place& place) {
  values_.nodes += more.nodes;
  values_.bytes += more.bytes;
  const bool many = values_.nodes > config::kMaxExtent.nodes;
  if (!many && values_.bytes <= config::kMaxExtent.bytes) return Status::Ok();
  const std::string limit = many ? std::to_string(config::kMaxExtent.nodes) + " values"
                                 : std::to_string(config::kMaxExtent.bytes >> 20) + " MiB of text";
  return ErrorAt(place, "a project has at most " + limit +
                            ", including its included and extended files and its env files; split "
                            "it into several stacks");
}

Status Budget::AddDocument(const Place& place) {
  if (++documents_ <= kMaxDocuments) return Status::Ok();
  return ErrorAt(place, "a project has at most " + std::to_string(kMaxDocuments) +
                            " files and documents, and a file counts each time it is included");
}

Status Budget::AddPorts(std::size_t count, const Place& place) {
  ports_ += count;
  if (ports_ <= kMaxPorts) return Status::Ok();
  return ErrorAt(place, "the project publishes " + std::to_string(ports_) +
                            " ports, but a deployment may publish at most " +
                            std::to_string(kMaxPorts) +
                            "; publish smaller ranges, or use `network_mode: host`");
}

}  // namespace swarm::ctl::compose
