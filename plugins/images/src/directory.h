// The leader's sessions with the nodes, and which images each of them has. It is built anew in
// every epoch from what the nodes report.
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

// Whether both its certificate and the store call the caller a manager.
bool IsManager(const CallContext& call, const Reader& reader);
// The node's hostname, or else its ID.
std::string NameOfNode(const std::string& node, const Reader& reader);

// Threading: [loop].
class Directory {
 public:
  using Reply = api::ImageReport::Reply;
  using ReplyDone = Function<void(Result<std::shared_ptr<const Reply>>)>;
  // `first`: it is the first inventory of a session.
  using OnInventory = Function<void(const std::string& node, bool first)>;

  Directory(ComponentContext& context, OnInventory on_inventory)
      : context_(context), on_inventory_(std::move(on_inventory)) {}
  ~Directory();

  void Open(ServerStreamPtr stream);
  // Call it once in every kHeartbeatInterval. It also ends what has waited for too long.
  void Tick();
  // Ends the node's session if the node is down, removed, or a manager no longer.
  void Review(const std::string& node);

  // `done` may be null. Else it is called once, perhaps within this call.
  void Send(const std::string& node, api::ImageOrder order, ReplyDone done = nullptr);

  std::vector<std::string> Nodes() const;
  const NodeIds& managers() const { return managers_; }
  // The nodes that have an image of this full name or digest.
  const NodeIds& Holders(std::string_view key) const;
  const std::vector<api::Image>& ImagesOf(const std::string& node) const;
  // Whether the node has said in this session which images it has.
  bool HasReported(const std::string& node) const;
  // Null if the node has no image of this full name.
  const api::Image* Find(const std::string& node, std::string_view name) const;

 private:
  struct Waiting {
    ReplyDone done;
    SteadyTime sent;
    bool is_read;
    Duration timeout;  // unless it is a read
  };
  struct Session {
    ServerStreamPtr stream;
    std::uint64_t id = 0;
    bool reported = false;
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
  std::uint64_t last_id_ = 0;  // of sessions and orders
};

}  // namespace swarm::image_sharing
