#include "kit/stacks.h"

#include <google/protobuf/unknown_field_set.h>
#include <google/protobuf/wrappers.pb.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "base/removal_order.h"
#include "kit/caller.h"
#include "swarm/gateway.h"
#include "swarm/times.h"
#include "swarmd/v1/releases.calls.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::kit {
namespace {

constexpr Duration kNextStepDelay = std::chrono::milliseconds(500);
constexpr Duration kCallTimeout = std::chrono::seconds(30);

using Dependencies = base::ServiceDependencies;

struct Removal {
  std::string object;  // "network shop_default"
  std::string method;
  Payload request;
};

// Returns the values of the string or message field `number` in a serialised protobuf message.
std::vector<std::string> FieldValues(const std::string& message, int number) {
  google::protobuf::UnknownFieldSet fields;
  std::vector<std::string> values;
  if (!fields.ParseFromString(message)) return values;
  for (int i = 0; i < fields.field_count(); ++i) {
    const google::protobuf::UnknownField& field = fields.field(i);
    if (field.number() == number && field.type() == field.TYPE_LENGTH_DELIMITED)
      values.emplace_back(field.length_delimited());
  }
  return values;
}

// Returns the dependencies between services that a swarmd.v1.ListReleasesResponse lists. The
// message is read by its field numbers, which never change. Its generated class would tie the
// plugin to one version of swarmd, because the ABI number does not cover that class.
Dependencies DependenciesIn(const Payload& releases) {
  constexpr int kReleases = 1, kMigrationNeeds = 16, kKey = 1, kValue = 2, kNames = 1;
  Dependencies dependencies;
  for (const std::string& release : FieldValues(releases.Bytes(), kReleases)) {
    for (const std::string& entry : FieldValues(release, kMigrationNeeds)) {
      const auto key = FieldValues(entry, kKey);
      const auto value = FieldValues(entry, kValue);
      if (!key.empty()) dependencies[key[0]] = FieldValues(value.empty() ? "" : value[0], kNames);
    }
  }
  return dependencies;
}

template <class Object>
std::vector<std::shared_ptr<const Object>> ObjectsOf(const Reader& store,
                                                     const std::string& stack) {
  auto objects = store.Find<Object>(By::All()).value();
  std::erase_if(objects, [&stack](const auto& object) {
    const auto& labels = object->spec().annotations().labels();
    const auto label = labels.find(access::kStackLabel);
    return label == labels.end() || label->second != stack;
  });
  return objects;
}

// Returns whether tasks of removed services are still stopping. Ignores tasks whose node is down,
// and tasks that take too long.
bool HasStoppingTasks(const Reader& store, const By& by, WallTime now) {
  return std::ranges::any_of(store.FindTasks(by).value(), [&](const TaskPtr& task) {
    if (task->service_id.empty() || store.Get<pb::Service>(task->service_id)) return false;
    if (IsTerminal(task->status.state)) return false;
    // The orchestrator has not noticed the removal yet.
    if (task->desired_state <= pb::RUNNING) return true;
    const auto node = store.Get<pb::Node>(task->node_id);
    const Duration grace = ToDuration(task->spec->container().stop_grace_period());
    const Duration waited = now - ToWallTime(task->updated_at);
    return node && node->status().state() != pb::NodeStatus::DOWN &&
           (waited < std::chrono::minutes(1) || waited - std::chrono::seconds(30) < grace);
  });
}

template <class Request, class Response, class Object>
Removal RemovalOf(const Object& object, const std::string& kind,
                  UnaryMethod<Request, Response> method, std::string* (Request::*id)()) {
  Request request;
  *(request.*id)() = object.id();
  return {kind + " " + object.spec().annotations().name(), method.path,
          Payload::Of(std::move(request))};
}

std::vector<Removal> RemovableServices(const Reader& store, const std::string& stack,
                                       const Dependencies& dependencies, WallTime now) {
  const auto services = ObjectsOf<pb::Service>(store, stack);
  std::set<std::string> present;
  for (const auto& service : services) present.insert(service->spec().annotations().name());
  for (const auto& [name, names] : dependencies) {
    if (!present.contains(name) && !names.empty() &&
        HasStoppingTasks(store, By::NamePrefix(name + "."), now))
      return {};
  }
  const std::set<std::string> needed = base::ServicesStillNeeded(present, dependencies);
  std::vector<Removal> removals;
  for (const auto& service : services) {
    if (needed.contains(service->spec().annotations().name())) continue;
    removals.push_back(RemovalOf(*service, "service", pb::Control::kRemoveService,
                                 &pb::RemoveServiceRequest::mutable_service_id));
  }
  return removals;
}

std::vector<Removal> RemovableResources(const Reader& store, const std::string& stack,
                                        WallTime now) {
  std::vector<Removal> removals;
  for (const auto& secret : ObjectsOf<pb::Secret>(store, stack)) {
    removals.push_back(RemovalOf(*secret, "secret", pb::Control::kRemoveSecret,
                                 &pb::RemoveSecretRequest::mutable_secret_id));
  }
  for (const auto& config : ObjectsOf<pb::Config>(store, stack)) {
    removals.push_back(RemovalOf(*config, "config", pb::Control::kRemoveConfig,
                                 &pb::RemoveConfigRequest::mutable_config_id));
  }
  for (const auto& network : ObjectsOf<pb::Network>(store, stack)) {
    if (HasStoppingTasks(store, By::ReferencedNetwork(network->id()), now)) continue;
    removals.push_back(RemovalOf(*network, "network", pb::Control::kRemoveNetwork,
                                 &pb::RemoveNetworkRequest::mutable_network_id));
  }
  return removals;
}

// Calls this node. The callback keeps the channel alive, because destroying a channel cancels its
// calls.
void CallNode(ComponentContext& context, const std::string& method, Payload request,
              Function<void(const Result<Payload>&)> done) {
  Gateway* const gateway = FindGateway(context.host());
  const auto channel = gateway != nullptr ? gateway->OpenChannel() : nullptr;
  if (!channel) {
    return done(Status(Code::kFailedPrecondition,
                       "the plugin cannot call its node; in a test, use fakes::FakeCluster"));
  }
  CallOptions options;
  options.timeout = kCallTimeout;
  channel->Call(method, std::move(options), std::move(request),
                context.Bind([channel, done = std::move(done)](
                                 const Result<Payload>& answer) mutable { done(answer); }));
}

// Sends the requests one after another, even after a failure, and then reports the first error.
void SendAll(ComponentContext& context, std::vector<Removal> removals, Status first_error,
             Reconciler::Done done) {
  if (removals.empty())
    return done(first_error.ok() ? Reconciled::AgainAfter(kNextStepDelay) : first_error);
  const Removal next = std::move(removals.back());
  removals.pop_back();
  CallNode(context, next.method, next.request,
           [&context, object = next.object, removals = std::move(removals),
            first_error = std::move(first_error),
            done = std::move(done)](const Result<Payload>& answer) mutable {
             if (first_error.ok() && !answer.ok() && answer.status().code() != Code::kNotFound)
               first_error = answer.status().WithContext(object + " cannot be removed");
             SendAll(context, std::move(removals), std::move(first_error), std::move(done));
           });
}

void RemoveServices(ComponentContext& context, const std::string& stack, Reconciler::Done done) {
  google::protobuf::StringValue request;  // serialises like a ListReleasesRequest
  request.set_value(stack);
  CallNode(context, swarmd::v1::Releases::kListReleases.path,
           Payload::FromBytes(request.SerializeAsString()),
           [&context, stack, done = std::move(done)](const Result<Payload>& releases) mutable {
             // Without the plugin `releases`, no dependencies are known.
             if (!releases.ok() && releases.status().code() != Code::kUnimplemented)
               return done(releases.status().WithContext("stack " + stack + " cannot be removed"));
             const auto dependencies = releases.ok() ? DependenciesIn(*releases) : Dependencies();
             SendAll(context,
                     RemovableServices(*context.Read(), stack, dependencies, context.Now()),
                     Status::Ok(), std::move(done));
           });
}

}  // namespace

void RemoveStack(ComponentContext& context, const std::string& stack, Reconciler::Done done) {
  const ViewPtr view = context.Read();
  if (!ObjectsOf<pb::Service>(*view, stack).empty())
    return RemoveServices(context, stack, std::move(done));
  std::vector<Removal> removals = RemovableResources(*view, stack, context.Now());
  if (removals.empty() && ObjectsOf<pb::Network>(*view, stack).empty()) return done(Status::Ok());
  SendAll(context, std::move(removals), Status::Ok(), std::move(done));
}

}  // namespace swarm::kit
