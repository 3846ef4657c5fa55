// The leader's sessions with the nodes, and the images that each node has. Nodes send "inventories"
// (lists of their images), and the leader sends "orders" (requests such as to pull or remove an
// image). A new leader rebuilds the directory from the inventories.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol.h"
#include "swarm/component.h"

namespace swarm::image_sharing {

using NodeIds = std::set<std::string, std::less<>>;

// Returns whether the caller is a manager according to both its certificate and the store.
bool IsManager(const CallContext& call, const Reader& reader);
// Returns the node's hostname, or else its ID.
std::string NameOfNode(const std::string& node, const Reader& reader);

// Threading: [loop].
class Directory {
 public:
  using Reply = api::ImageReport::Reply;
  using ReplyDone = Function<void(Result<std::shared_ptr<const Reply>>)>;
  // `first` is true for the first inventory of a session.
  using OnInventory = Function<void(const std::string& node, bool first)>;

  Directory(ComponentContext& context, OnInventory on_inventory)
      : context_(context), on_inventory_(std::move(on_inventory)) {}
  ~Directory();

  void Open(ServerStreamPtr stream);
  // Call it once per kHeartbeatInterval. It also times out overdue orders and sessions.
  void Tick();
  // Closes the node's session if the node is down, removed or demoted.
  void Review(const std::string& node);

  // Sends an order. `done` may be null; otherwise it is called once, possibly within this call.
  void Send(const std::string& node, api::ImageOrder order, ReplyDone done = nullptr);

  std::vector<std::string> Nodes() const;
  const NodeIds& managers() const { return managers_; }
  // Returns the nodes that have an image with this full name or digest.
  const NodeIds& Holders(std::string_view key) const;
  const std::vector<api::Image>& ImagesOf(const std::string& node) const;
  // Returns whether the node has reported its images in this session.
  bool HasReported(const std::string& node) const;
  bool HasEngine(const std::string& node) const;
  // Returns the node's image with this full name, or null.
  const api::Image* Find(const std::string& node, std::string_view name) const;

 private:
  struct Waiting {
    ReplyDone done;
    SteadyTime sent;
    bool is_read;
    Duration timeout;  // not used for reads
  };
  struct Session {
    ServerStreamPtr stream;
    std::uint64_t id = 0;
    bool reported = false;
    bool has_engine = false;
    std::vector<api::Image> images = {};
    std::map<std::uint64_t, Waiting> waiting = {};  // by order
    SteadyTime last_reply = {};
    std::size_t unsent = 0;
  };

  Session* Current(const std::string& node, std::uint64_t id);
  void ReadNext(const std::string& node, const Session& session);
  Status OnReport(const std::string& node, Session& session, const Payload& message);
  void SetImages(const std::string& node, Session& session, std::vector<api::Image> images);
  void Expire(const std::string& node);
  void Close(const std::string& node, const Status& why);

  ComponentContext& context_;
  OnInventory on_inventory_;
  std::map<std::string, Session> sessions_;
  NodeIds managers_;
  std::map<std::string, NodeIds, std::less<>> holders_;
  std::uint64_t last_id_ = 0;  // the last ID given to a session or an order
};

}  // namespace swarm::image_sharing
