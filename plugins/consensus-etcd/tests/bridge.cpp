#include "bridge.h"

#include <gtest/gtest.h>

#include <future>
#include <optional>
#include <utility>

#include "layout.h"
#include "rpc/network.h"

namespace swarm::etcd {
namespace {

using Received = Result<std::optional<Payload>>;

Status Unreachable() { return {Code::kUnavailable, "cut off by the test"}; }

class PeerCall final : public CallContext {
 public:
  PeerCall(std::string_view method, const std::string& node_id)
      : method_(method), caller_(Identity{node_id, "", {}}) {}
  const std::string& method() const noexcept override { return method_; }
  Listener listener() const noexcept override { return Listener::kRemote; }
  const std::optional<Identity>& caller() const noexcept override { return caller_; }
  const std::string& remote_address() const noexcept override { return caller_->node_id; }
  const Metadata& metadata() const noexcept override { return metadata_; }
  std::optional<SteadyTime> deadline() const noexcept override { return std::nullopt; }
  void OnCancel(Function<void()>) noexcept override {}
  bool cancelled() const noexcept override { return false; }

 private:
  const std::string method_;
  const std::optional<Identity> caller_;
  const Metadata metadata_;
};

struct HeldHandler final : Registration {
  std::shared_ptr<UnaryHandler> handler;
};

}  // namespace

RealEtcd::RealEtcd(const std::string& url) : network_(rpc::MakeNetwork({})) {
  DialOptions options;
  options.plaintext = true;
  channel_ = *network_->Dial(url, options);
}

Result<Payload> RealEtcd::Call(std::string_view method, Payload request) {
  const auto answer = std::make_shared<std::promise<Result<Payload>>>();
  CallOptions options;
  options.timeout = std::chrono::minutes(1);
  channel_->Call(method, options, std::move(request),
                 [answer](Result<Payload> reply) { answer->set_value(std::move(reply)); });
  return answer->get_future().get();
}

std::map<std::string, std::string> RealEtcd::Dump(const std::string& prefix) {
  api::RangeRequest request;
  request.set_key(prefix);
  request.set_range_end(prefix + "\xff");
  const auto response =
      *Call("/etcdserverpb.KV/Range", Payload::Of(request))->As<api::RangeResponse>();
  std::map<std::string, std::string> content;
  for (const api::KeyValue& pair : response->kvs()) content[pair.key()] = pair.value();
  return content;
}

void RealEtcd::Load(const std::string& prefix, const std::map<std::string, std::string>& content) {
  api::TxnRequest txn;
  for (const auto& [key, value] : Dump(prefix)) {
    if (!content.contains(key)) AddDelete(txn, key);
  }
  for (const auto& [key, value] : content) AddPut(txn, key, value);
  EXPECT_EQ(Call(kTxnMethod, Payload::Of(txn)).status(), Status::Ok());
}

void RealEtcd::Revoke(std::int64_t lease) {
  api::LeaseRequest request;
  request.set_id(lease);
  const Status revoked = Call("/etcdserverpb.Lease/LeaseRevoke", Payload::Of(request)).status();
  EXPECT_TRUE(revoked.ok() || revoked.code() == Code::kNotFound) << revoked;
}

void RealEtcd::Compact() {
  api::TxnRequest txn;
  AddPut(txn, "/somebody-else", "");
  api::CompactionRequest request;
  for (int i = 0; i < 2; ++i) {
    const auto written = *Call(kTxnMethod, Payload::Of(txn))->As<api::TxnResponse>();
    request.set_revision(written->header().revision());
  }
  EXPECT_EQ(Call("/etcdserverpb.KV/Compact", Payload::Of(request)).status(), Status::Ok());
}

// A watch is read in the background, and Poll passes its messages on. Other streams block.
class Bridge::Stream final : public ClientStream {
 public:
  Stream(Bridge& bridge, std::shared_ptr<ClientStream> real, bool watch)
      : bridge_(bridge), real_(std::move(real)), watch_(watch) {}

  void Send(Payload message, Function<void(bool)> done) noexcept override {
    if (!bridge_.cut_off) real_->Send(std::move(message), std::move(done));
  }
  void CloseSend() noexcept override { real_->CloseSend(); }
  void Cancel() noexcept override { real_->Cancel(); }
  void Read(Function<void(Received)> done) noexcept override {
    if (bridge_.cut_off) return done(Unreachable());
    const auto answer = std::make_shared<std::promise<Received>>();
    next_ = answer->get_future();
    real_->Read([answer](Received read) { answer->set_value(std::move(read)); });
    if (!watch_) return done(next_.get());
    reader_ = std::move(done);
  }
  void Poll() {
    if (!reader_ || bridge_.silent_watches) return;
    if (bridge_.cut_off) return std::exchange(reader_, nullptr)(Unreachable());
    if (next_.wait_for(std::chrono::seconds(0)) != std::future_status::ready) return;
    std::exchange(reader_, nullptr)(next_.get());
  }

 private:
  Bridge& bridge_;
  const std::shared_ptr<ClientStream> real_;
  const bool watch_;
  std::future<Received> next_;
  Function<void(Received)> reader_;
};

class Bridge::ToEtcd final : public Channel {
 public:
  explicit ToEtcd(Bridge& bridge) : bridge_(bridge) {}

  std::shared_ptr<PendingCall> Call(std::string_view method, CallOptions, Payload request,
                                    Function<void(Result<Payload>)> done) noexcept override {
    done(Answer(method, std::move(request)));
    return nullptr;
  }
  std::shared_ptr<ClientStream> Open(std::string_view method,
                                     CallOptions options) noexcept override {
    const bool watch = method.ends_with("/Watch");
    if (watch && bridge_.before_watch) std::exchange(bridge_.before_watch, nullptr)();
    auto stream = std::make_shared<Stream>(
        bridge_, bridge_.etcd_.channel().Open(method, std::move(options)), watch);
    if (watch) bridge_.watches_.push_back(stream);
    return stream;
  }

 private:
  Result<Payload> Answer(std::string_view method, Payload request) {
    if (bridge_.cut_off) return Unreachable();
    if (!bridge_.may_compact && method.ends_with("/Compact")) {
      return Status(Code::kPermissionDenied, "etcdserver: permission denied");
    }
    if (method == kTxnMethod && bridge_.on_txn) return bridge_.on_txn(std::move(request));
    Result<Payload> reply = bridge_.etcd_.Call(method, std::move(request));
    if (reply.ok() && method.ends_with("/LeaseGrant")) {
      bridge_.last_lease = (*reply->As<api::LeaseResponse>())->id();
    }
    return reply;
  }

  Bridge& bridge_;
};

class Bridge::ToManager final : public Channel {
 public:
  ToManager(Bridge& from, Bridge& to) : from_(from), to_(to) {}

  std::shared_ptr<PendingCall> Call(std::string_view method, CallOptions, Payload request,
                                    Function<void(Result<Payload>)> done) noexcept override {
    const auto handler = to_.handlers_[std::string(method)].lock();
    if (from_.cut_off || to_.cut_off || !handler) {
      done(Unreachable());
    } else {
      handler->Handle(std::make_shared<PeerCall>(method, from_.node_id_), std::move(request),
                      std::move(done));
    }
    return nullptr;
  }
  std::shared_ptr<ClientStream> Open(std::string_view, CallOptions) noexcept override {
    return nullptr;
  }

 private:
  Bridge& from_;
  Bridge& to_;
};

Bridge::Bridge(RealEtcd& etcd, std::string node_id, const Peers* peers)
    : etcd_(etcd), node_id_(std::move(node_id)), peers_(peers) {}

Result<std::shared_ptr<Channel>> Bridge::Dial(std::string_view address,
                                              DialOptions options) noexcept {
  if (options.plaintext) return std::shared_ptr<Channel>(std::make_shared<ToEtcd>(*this));
  if (peers_ == nullptr || !peers_->contains(address)) return Unreachable();
  return std::shared_ptr<Channel>(
      std::make_shared<ToManager>(*this, *peers_->find(address)->second));
}

Result<std::unique_ptr<Registration>> Bridge::Register(
    std::string_view method, std::shared_ptr<UnaryHandler> handler) noexcept {
  handlers_[std::string(method)] = handler;
  auto held = std::make_unique<HeldHandler>();
  held->handler = std::move(handler);
  return std::unique_ptr<Registration>(std::move(held));
}

Result<std::unique_ptr<Registration>> Bridge::Register(std::string_view,
                                                       std::shared_ptr<StreamHandler>) noexcept {
  return Status(Code::kUnimplemented, "the bridge has no streams between managers");
}

void Bridge::Poll() {
  std::erase_if(watches_, [](const std::weak_ptr<Stream>& watch) { return watch.expired(); });
  for (const auto& watch : watches_) watch.lock()->Poll();
}

}  // namespace swarm::etcd
