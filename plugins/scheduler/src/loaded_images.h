// The platforms of the images that users have loaded into the cluster, from the records of the
// plugin `images`.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "swarm/component.h"

namespace swarm::scheduler {

// Threading: the scheduler's loop.
class LoadedImages {
 public:
  static constexpr const char* kKind = "image";

  explicit LoadedImages(ComponentContext& context) : context_(context) {}

  // Returns whether the resource is an image record.
  bool Follow(const pb::Resource& record, bool removed);
  // Returns the platforms to which the task's image limits it, as nodes name them. An empty list
  // means no limit.
  pb::Placement LimitOf(const pb::TaskSpec& task) const;

 private:
  struct Image {
    std::string name;
    std::string digest;
    std::vector<std::string> platforms;
  };

  ComponentContext& context_;
  std::map<std::string, Image> images_;  // by the record's ID
};

}  // namespace swarm::scheduler
