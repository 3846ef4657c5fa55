// The limits of a project. docs/reference/compose.md states them.
#pragma once

#include <cstddef>

#include "compose/nodes.h"

namespace swarm::ctl::compose {

// The size of one Compose file or env file.
inline constexpr std::size_t kMaxFileBytes = std::size_t{8} << 20;
// The number of documents that are merged. A file counts each time it is included.
inline constexpr std::size_t kMaxDocuments = 1'000;
// The length of a chain of `include` or of `extends`.
inline constexpr std::size_t kMaxChainLength = 50;
inline constexpr std::size_t kMaxPorts = 100'000;
inline constexpr std::size_t kMaxNameBytes = 255;

// Tracks the size of a project. Each function fails once its limit is exceeded.
class Budget {
 public:
  // Counts YAML nodes and bytes. config::kMaxExtent limits their sum over all files, including the
  // copies that `extends` and port ranges make.
  Status AddValues(const config::Extent& more, const Place& place);
  Status AddDocument(const Place& place);
  Status AddPorts(std::size_t count, const Place& place);

 private:
  config::Extent values_;
  std::size_t documents_ = 0;
  std::size_t ports_ = 0;
};

}  // namespace swarm::ctl::compose
