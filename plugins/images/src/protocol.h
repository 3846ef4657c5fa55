// Definitions that the nodes' side and the leader's side of swarmd/v1/images.proto share.
#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "images/store.h"
#include "kit/stream_handler.h"
#include "swarm/rpc.h"
#include "swarm/rpc_typed.h"
#include "swarmd/v1/images.pb.h"

namespace swarm::image_sharing {

namespace api = ::swarmd::v1;
namespace pb = ::docker::swarmkit::v1;

inline constexpr std::size_t kChunkBytes = 1 << 20;
// The limit for the images that one node reports, and for the images that were loaded into the
// cluster from archives.
inline constexpr int kMaxImages = 2000;
inline constexpr Duration kHeartbeatInterval = std::chrono::seconds(5);
// Either side closes a session when a message from the other side is overdue for this long.
inline constexpr Duration kSessionTimeout = std::chrono::seconds(15);
// How long a node reuses the resolution of a name for further tasks.
inline constexpr Duration kAnswerLifetime = std::chrono::seconds(1);
// How long the leader waits for a second manager to copy a loaded image before it answers
// PublishImages.
inline constexpr Duration kCopyTimeout = std::chrono::seconds(60);

api::Image ToImage(const images::ImageInfo& info);
void AddRemoved(const images::Removed& removed, api::RemoveImagesResponse* out);

// Returns the digest in a name from images::FullName, or "" if the name has a tag instead.
std::string_view PinnedDigest(std::string_view full_name);
// Returns whether a task whose image has this full name would run `image`.
bool NameMatches(std::string_view full_name, const api::Image& image);
// Returns whether the image's name and digests are valid. Check it before keeping or showing a
// peer's image.
bool IsWellFormed(const api::Image& image);
// Returns a hash of the text as 32 hexadecimal digits.
std::string KeyOf(std::string_view text);

// Keeps RPC handlers registered for as long as this object exists.
class Handlers {
 public:
  explicit Handlers(Router& router) : router_(router) {}

  Status Add(auto method, auto fn) {
    SWARM_ASSIGN_OR_RETURN(auto registration, RegisterMethod(router_, method, std::move(fn)));
    registrations_.push_back(std::move(registration));
    return Status::Ok();
  }

 private:
  Router& router_;
  std::vector<std::unique_ptr<Registration>> registrations_;
};

using kit::MakeStreamHandler;

}  // namespace swarm::image_sharing
