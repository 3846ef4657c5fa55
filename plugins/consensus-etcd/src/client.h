// Calls to an etcd cluster: one endpoint at a time, with TLS and a token.
//
// Unavailable means that another attempt may succeed, and that a write may have taken effect. The
// client then drops its connection, which ends all other calls and watches in the same way, and
// uses the next endpoint. Any other error is etcd's answer, with a remedy added.
//
// With several endpoints, a connection is used only if it leads to the etcd cluster that has this
// manager's log. A Survey (survey.h) finds that cluster by asking all endpoints.
#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "callbacks.h"
#include "etcd_api.pb.h"
#include "options.h"
#include "swarm/log.h"
#include "swarm/network.h"

namespace swarm::etcd {

template <class Message>
using Reply = Result<std::shared_ptr<const Message>>;
template <class Message>
using OnReply = Function<void(Reply<Message>)>;

inline bool IsTransient(const Status& status) { return status.code() == Code::kUnavailable; }
// The pause before a call is repeated.
inline constexpr Duration kRetryPause = std::chrono::milliseconds(100);

inline constexpr char kNotCompacted[] = "etcd refuses to compact its history";

// Distinguishes this manager's etcd from other etcd clusters. Each part is empty or 0 while it is
// unknown.
struct Wanted {
  std::string cluster_id{};
  std::string log_id{};
  std::uint64_t etcd_id = 0;
};

class Survey;

// Threading: [loop], which may block. Callbacks run on that loop, never inside the call.
class Client {
 public:
  Client(Runtime& runtime, Network& network, const Options& options, std::shared_ptr<Loop> loop,
         Logger log, std::string cluster_id = "");
  ~Client();

  void ExpectLog(const std::string& log_id) { wanted_.log_id = log_id; }
  const std::string& endpoint() const { return EndpointOf(connection_); }

  // These calls try each endpoint before they fail. An empty `end` reads one key. A `limit` of 0
  // means no limit.
  void Range(const std::string& first, const std::string& end, std::int64_t limit,
             OnReply<api::RangeResponse> done);
  void Compact(std::int64_t revision, Function<void(Status)> done);
  // Compacts nothing. Reports PermissionDenied if this user may not compact.
  void CheckRightToCompact(Function<void(Status)> done);
  // These make one attempt. `txn` holds an api::TxnRequest.
  void Txn(Payload txn, OnReply<api::TxnResponse> done);
  void GrantLease(OnReply<api::LeaseResponse> done);
  void KeepAlive(std::int64_t lease, OnReply<api::LeaseResponse> done);
  void RevokeLease(std::int64_t lease, Function<void(Status)> done);

  // Reports the changes of [first, end) from `revision` on, until an error or CancelWatch. There is
  // one watch at a time. Call it after a successful read, which sets up the connection and the
  // token.
  void Watch(const std::string& first, const std::string& end, std::int64_t revision,
             OnReply<api::WatchResponse> report);
  void CancelWatch();

 private:
  struct Call {
    std::string_view method;
    Payload request;
    Duration timeout{};
    std::size_t attempts = 1;
    Function<void(Result<Payload>)> done;
    bool streaming = false;
    bool token_renewed = false;
    std::shared_ptr<ClientStream> stream;
  };
  using CallPtr = std::shared_ptr<Call>;
  using WatchReport = std::shared_ptr<OnReply<api::WatchResponse>>;

  CallPtr NewCall(std::string_view method, Payload request, Function<void(Result<Payload>)> done);
  CallPtr NewLeaseCall(std::string_view method, Payload request,
                       Function<void(Result<Payload>)> done);
  void Send(const CallPtr& call);
  void Fail(const CallPtr& call, const Status& why);
  // Takes the next step towards a usable connection, and finally sends the waiting calls.
  void Prepare();
  void FailWaiting(const Status& why);
  void StartSurvey();
  void Identify();
  void OnRefused(std::uint64_t connection, const Status& error);
  bool IsFromForeignEtcd(const Payload& response) const;
  bool usable() const { return channel_ && identified_ && !needs_token_; }
  void Authenticate();
  void OnAuthenticated(std::uint64_t connection, const Result<Payload>& reply);
  void ReadWatch(const WatchReport& report);
  Status Connect();
  void Disconnect();
  CallOptions OptionsOfCall() const;
  // Explains an error of the given connection, and moves to the next endpoint if the error is
  // transient.
  Status Diagnose(std::uint64_t connection, const Status& answer);
  const std::string& EndpointOf(std::uint64_t connection) const;

  Runtime& runtime_;
  Network& network_;
  const Options& options_;
  const std::shared_ptr<Loop> loop_;
  const Logger log_;
  std::uint64_t connection_ = 0;  // counts the connections that were dropped
  std::shared_ptr<Channel> channel_;
  std::string token_;
  bool needs_token_;
  bool identified_;  // the connection leads to the wanted etcd
  bool warned_of_unused_user_ = false;
  bool has_renewed_ = false;
  Wanted wanted_;
  std::unique_ptr<Survey> survey_;
  std::set<std::string> warnings_;  // the endpoint warnings that were already logged
  std::vector<CallPtr> waiting_;    // calls that wait for a usable connection
  std::shared_ptr<ClientStream> last_renewal_;
  std::shared_ptr<ClientStream> watch_;
  Callbacks watch_callbacks_;
  Callbacks callbacks_;
};

}  // namespace swarm::etcd
