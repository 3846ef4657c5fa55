// The store as it would be after some *planned* writes, which a deployment checks but has not made
// yet.
#pragma once

#include <array>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "swarm/store.h"
#include "validation/writes.h"

namespace swarm::validation {

// Only networks, secrets, configs and services can be planned. A search finds the planned objects
// after the stored ones. Threading: one user at a time.
class PlannedView final : public View {
 public:
  explicit PlannedView(ViewPtr stored) : stored_(std::move(stored)) {}

  // A null `object` is a removal.
  void Put(Table table, const std::string& id, MessagePtr object);
  // Adds a placeholder for the network, secret or config that a refused write would create. It has
  // only the name and the labels. It keeps the services that use the object from being refused too.
  void PutStandIn(const Write& write);
  // Returns whether a planned write overrides the stored object with this ID.
  bool IsPlanned(Table table, std::string_view id) const;

  MessagePtr GetMessage(Table table, std::string_view id) const noexcept override;
  TaskPtr GetTask(std::string_view id) const noexcept override { return stored_->GetTask(id); }
  Status FindMessages(Table table, const By& by,
                      Function<bool(const MessagePtr&)> visit) const noexcept override;
  Status FindTasks(const By& by, Function<bool(const TaskPtr&)> visit) const noexcept override {
    return stored_->FindTasks(by, std::move(visit));
  }
  std::size_t Count(Table table) const noexcept override;
  Index index() const noexcept override { return stored_->index(); }

 private:
  using Objects = std::map<std::string, MessagePtr, std::less<>>;

  const Objects& Of(Table table) const { return planned_.at(static_cast<std::size_t>(table)); }

  const ViewPtr stored_;
  std::array<Objects, kTableCount> planned_;
};

// These accept a network, secret, config or service.
const std::string& IdOf(Table table, const google::protobuf::Message& object);
const pb::Annotations& AnnotationsOf(Table table, const google::protobuf::Message& object);

}  // namespace swarm::validation
