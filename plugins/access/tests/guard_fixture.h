// A fixture with the guard, the filter that authorizes the calls of grants, in a real RPC table.
// Behind the guard, every method answers with all objects that the test has stored.
#pragma once

#include <google/protobuf/descriptor.h>
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "fakes/memory_consensus.h"
#include "fakes/reference_store.h"
#include "guard.h"
#include "pki/text_keys.h"
#include "rpc/loopback.h"
#include "rpc/router.h"
#include "swarm/rpc_typed.h"
#include "swarm/simulation.h"
#include "swarm/times.h"
#include "swarmkit/v1/control.pb.h"
#include "volumes/stored_copies.h"

namespace swarm::access {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

template <class M>
M Parsed(const std::string& text) {
  M message;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &message)) << text;
  return message;
}

inline std::string Annotated(const std::string& name, const std::string& stack) {
  return "{name: '" + name + "' labels {key: '" + kStackLabel + "' value: '" + stack + "'}}";
}

inline const google::protobuf::MethodDescriptor& Described(const rpc::Method& method) {
  return *google::protobuf::DescriptorPool::generated_pool()->FindMethodByName(
      method.service + "." + method.short_name);
}

inline std::shared_ptr<Message> NewMessage(const Descriptor* type) {
  return std::shared_ptr<Message>(
      google::protobuf::MessageFactory::generated_factory()->GetPrototype(type)->New());
}

class GuardTest : public testing::Test {
 protected:
  struct Outcome {
    Status status;
    bool reached = false;  // the handler got the call, in the name of its caller
    std::string answer;    // its bytes
  };

  GuardTest() : machine_(sim_.AddMachine("manager")), store_(machine_.runtime()) {
    sim_.Settle();
    router_.SetSelf({"self", "cluster", {"swarm-manager"}});
    for (const rpc::Method& method : rpc::MethodTable::Get().methods()) Serve(method);
    Put(Parsed<pb::Cluster>(R"(id: 'cluster'
      spec { annotations { name: 'default' }
             ca_config { signing_ca_key: 'VALUE' external_cas { url: 'https://u:VALUE@ca' } }
             task_defaults { log_driver { options {key: 'token' value: 'VALUE'} } } }
      root_ca { ca_cert: 'root' ca_key: 'VALUE' join_tokens { worker: 'VALUE' manager: 'VALUE' }
                root_rotation { ca_key: 'VALUE' } }
      unlock_keys { key: 'VALUE' } network_bootstrap_keys { key: 'VALUE' })"));
    Put(Parsed<pb::Extension>("id: 'kind' annotations { name: 'swarm-grant' }"));
    Put(Parsed<pb::Extension>("id: 'copies' annotations { name: 'swarmd.local-volume' }"));
    table_->Attach(store_);
    filter_ = router_.AddFilter(guard_);
  }

  ~GuardTest() override {
    filter_.reset();
    table_->Detach();
    streams_.clear();
    sim_.Settle();
    loop_->Stop();
    guard_->Stop();
    table_->Stop();
    store_.consensus().Stop();
  }

  void Write(TransactionFn fn) {
    Status outcome(Code::kUnknown, "not reported");
    store_.writer()->Update(std::move(fn),
                            [&](const Result<Index>& done) { outcome = done.status(); });
    sim_.Settle();
    EXPECT_TRUE(outcome.ok()) << outcome;
  }

  template <class Object>
  void Put(const Object& object) {
    if constexpr (std::is_same_v<Object, pb::Task>) {
      Write([&](Transaction& tx) {
        return tx.CreateTask(std::make_shared<Task>(TaskFromProto(object)));
      });
      known_.push_back(std::make_shared<Object>(object));
    } else {
      Write([&](Transaction& tx) { return tx.Create(std::make_shared<Object>(object)); });
      known_.push_back(store_.Read()->Get<Object>(object.id()));
    }
  }

  // Stores a LocalVolume as the plugin local-volumes does.
  void PutCopy(const std::string& text) {
    const auto copy = Parsed<api::LocalVolume>(text);
    pb::Resource resource;
    resource.set_id("copy" + std::to_string(known_.size()));
    resource.set_kind(volumes::kCopyKind);
    resource.mutable_annotations()->set_name(resource.id());
    auto* index = resource.mutable_annotations()->add_indices();
    index->set_key(volumes::kCopyNameIndex);
    index->set_val(copy.volume().name());
    resource.mutable_payload()->PackFrom(copy);
    Put(resource);
    known_.push_back(std::make_shared<api::LocalVolume>(copy));
  }

  // Stores a grant that lasts an hour. Its token is "SWMGRT-1-NAME-secret".
  void Grant(const std::string& name, api::Grant::Role role,
             const std::vector<std::string>& stacks = {}, const std::string& serial = "1") {
    api::Grant grant;
    grant.set_name(name);
    grant.set_role(role);
    grant.mutable_stacks()->Assign(stacks.begin(), stacks.end());
    SetTimestamp(machine_.runtime().clock().Now() + std::chrono::hours(1),
                 grant.mutable_expires_at());
    grant.set_serial(serial);
    grant.set_root_digest(pki::Sha256Digest("root"));
    grant.set_token_digest(pki::Sha256Digest("SWMGRT-1-" + name + "-secret"));
    pb::Resource resource;
    resource.set_id(name);
    resource.set_kind(kGrantKind);
    resource.mutable_annotations()->set_name(ResourceName(name));
    (*resource.mutable_annotations()->mutable_labels())["key"] = "VALUE";
    resource.mutable_payload()->PackFrom(grant);
    Put(resource);
  }

  void Revoke(const std::string& name) {
    Write([&](Transaction& tx) { return tx.Remove<pb::Resource>(name); });
  }

  // Returns a channel of a client with the grant's certificate.
  std::shared_ptr<Channel> As(const std::string& grant, const std::string& serial = "1") {
    return loopback_.NewChannel(
        {Listener::kRemote, Identity{grant + ":" + serial, "cluster", {std::string(kGrantUnit)}},
         "10.0.0.7:5000"});
  }

  Outcome Call(Channel& channel, const std::string& method, Payload request,
               Metadata metadata = {}) {
    caller_.reset();
    const auto outcome =
        std::make_shared<Outcome>(Outcome{{Code::kUnknown, "no answer"}, false, ""});
    CallOptions options;
    options.metadata = std::move(metadata);
    if (rpc::MethodTable::Get().Find(method)->unary()) {
      channel.Call(method, std::move(options), std::move(request),
                   [outcome](const Result<Payload>& answer) {
                     outcome->status = answer.status();
                     if (answer.ok()) outcome->answer = answer->Bytes();
                   });
    } else {
      streams_.push_back(channel.Open(method, std::move(options)));
      streams_.back()->Send(std::move(request), [](bool) {});
      streams_.back()->Read([outcome](const Result<std::optional<Payload>>& answer) {
        outcome->status = answer.status();
        if (answer.ok() && *answer) outcome->answer = (*answer)->Bytes();
      });
    }
    sim_.Settle();
    outcome->reached = caller_.has_value();
    return *outcome;
  }

  Simulation sim_{3};
  Machine& machine_;
  fakes::ReferenceStore store_;
  rpc::RouterImpl router_;
  rpc::Loopback loopback_{machine_.runtime(), router_};
  const std::shared_ptr<Channel> own_ = loopback_.NewChannel({});
  const std::shared_ptr<Loop> loop_ = machine_.runtime().NewLoop("access", LoopKind::kShared);
  const std::shared_ptr<GrantTable> table_ = std::make_shared<GrantTable>(machine_.runtime());

  // Permits the network "proxy" to the grants that begin with "ci".
  struct SharedNetwork final : privileges::Policy {
    Status CheckContainer(const pb::Annotations&, std::vector<privileges::Asked>,
                          const privileges::Asker&) const override {
      return Status::Ok();
    }
    bool PermitsGrant(const std::string& grant, const pb::Annotations*,
                      const privileges::Asked& asked) const override {
      return grant.starts_with("ci") && asked.kind == privileges::Kind::kNetwork &&
             asked.what == "proxy";
    }
  } policy_;
  const std::shared_ptr<Guard> guard_ = std::make_shared<Guard>(loop_, table_, own_, &policy_);
  std::unique_ptr<Registration> filter_;

  std::vector<MessagePtr> known_;  // the leader's objects; `store_` may lack some
  std::optional<Caller> caller_;   // of the last call that reached a handler, if not the socket
  std::vector<std::shared_ptr<ClientStream>> streams_;
  ServerStreamPtr served_;  // the last served stream; it stays open
  std::string request_;     // the last request of a grant, as its handler got it
  // Intercepts calls in place of the leader. Returns whether it has answered the call.
  std::function<bool(const std::string& method, const Payload& request, UnaryReply& reply)> leader_;

 private:
  void Serve(const rpc::Method& method) {
    const auto note = [this](const CallContext& context) {
      const Caller caller = CallerOf(context);
      if (caller.kind != Caller::Kind::kSocket) caller_ = caller;
    };
    struct Handler final : UnaryHandler, StreamHandler {
      void Handle(CallContextPtr context, Payload request, UnaryReply reply) noexcept override {
        if (test->leader_ && test->leader_(context->method(), request, reply)) return;
        reply(answer(*context, request));
      }
      void Open(ServerStreamPtr stream) noexcept override {
        test->served_ = stream;
        stream->Read([this, stream](const std::optional<Payload>& request) {
          if (request) stream->Send(answer(*stream->context(), *request).value(), [](bool) {});
        });
      }
      GuardTest* test = nullptr;
      std::function<Result<Payload>(const CallContext&, const Payload&)> answer;
    };
    const auto handler = std::make_shared<Handler>();
    handler->test = this;
    handler->answer = [this, note, &method](const CallContext& context, const Payload& request) {
      note(context);
      if (CallerOf(context).restricted()) request_ = request.Bytes();
      return Answer(method, request.Bytes());
    };
    auto registration =
        method.unary() ? router_.Register(method.name, std::shared_ptr<UnaryHandler>(handler))
                       : router_.Register(method.name, std::shared_ptr<StreamHandler>(handler));
    registrations_.push_back(std::move(registration).value());
  }

  Result<Payload> Answer(const rpc::Method& method, const std::string& request) const {
    const auto response = NewMessage(Described(method).output_type());
    Fill(request, response.get());
    const bool gets = method.service.ends_with(".Control") && method.short_name.starts_with("Get");
    if (gets && response->ByteSizeLong() == 0) return Status(Code::kNotFound, "not found");
    return Payload::FromMessage(response);
  }

  // Fills each list with all known messages of its type, and each single field with the object that
  // `request` names.
  void Fill(const std::string& request, Message* response) const {
    for (int i = 0; i < response->GetDescriptor()->field_count(); ++i) {
      const FieldDescriptor* field = response->GetDescriptor()->field(i);
      for (const MessagePtr& known : known_) {
        if (field->message_type() != known->GetDescriptor()) continue;
        if (field->is_repeated()) {
          response->GetReflection()->AddMessage(response, field)->CopyFrom(*known);
          continue;
        }
        const FieldDescriptor* id = known->GetDescriptor()->FindFieldByName("id");
        if (id == nullptr ||
            request.find(known->GetReflection()->GetString(*known, id)) == std::string::npos)
          continue;
        response->GetReflection()->MutableMessage(response, field)->CopyFrom(*known);
      }
    }
  }

  std::vector<std::unique_ptr<Registration>> registrations_;
};

}  // namespace swarm::access
