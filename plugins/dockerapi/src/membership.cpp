#include "membership.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <functional>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>

#include "answers.h"
#include "base/json.h"
#include "machine.h"
#include "swarmd/v1/membership.pb.h"

namespace swarm::dockerapi {
namespace {

constexpr std::string_view kUsualPort = "2377";

void Reply(const std::shared_ptr<Exchange>& exchange, const Result<Answer>& answer) {
  exchange->Reply(Complete(answer.ok() ? *answer : ErrorAnswer(answer.status())));
}

// Answers once the node has done it.
Function<void(Status)> Later(std::shared_ptr<Exchange> exchange, std::function<Answer()> good) {
  return [exchange = std::move(exchange), good = std::move(good)](const Status& status) {
    Reply(exchange, status.ok() ? Result<Answer>(good()) : Result<Answer>(status));
  };
}

// `method`: of the service that swarmctl uses for the same purpose.
template <class Message>
void CallMembership(Channel& node, const std::string& method, Message request,
                    Function<void(Status)> done) {
  node.Call(
      "/swarmd.v1.Membership/" + method, {}, Payload::Of(std::move(request)),
      [done = std::move(done)](const Result<Payload>& reply) mutable { done(reply.status()); });
}

// Whether something was asked for: clients send empty values for all that was not.
bool IsSet(const Json& value) {
  if (value.is_structured()) {
    return std::any_of(value.begin(), value.end(), [](const Json& part) { return IsSet(part); });
  }
  if (value.is_string()) return !value.get_ref<const std::string&>().empty();
  if (value.is_number()) return value != 0;
  return value.is_boolean() && value.get<bool>();
}

// Where a node listens is its own affair, and the rest can be said once there is a cluster.
Status CheckOptions(const Json& body) {
  const std::string listen = TextIn(body, "ListenAddr");
  if (!listen.empty() && listen != "0.0.0.0:2377") {
    return {Code::kInvalidArgument,
            "this node listens where swarmd was told to with "
            "--listen-remote-api: leave --listen-addr out"};
  }
  const std::string availability = TextIn(body, "Availability");
  if (!availability.empty() && availability != "active") {
    return {Code::kInvalidArgument,
            "leave --availability out, and run `docker node update "
            "--availability " +
                availability + "` afterwards"};
  }
  if (const Json* pools = FindField(body, "DefaultAddrPool"); pools != nullptr && IsSet(*pools)) {
    return {Code::kInvalidArgument,
            "DefaultAddrPool is a setting of swarmd here: write `plugins: {ca: {use: ca, "
            "default_address_pools: [SUBNET]}}` in its configuration, restart it, and leave "
            "--default-addr-pool out"};
  }
  for (const char* name : {"DataPathAddr", "DataPathPort", "ForceNewCluster"}) {
    const Json* field = FindField(body, name);
    if (field == nullptr || !IsSet(*field)) continue;
    return {Code::kInvalidArgument, std::string(name) +
                                        " is a setting of swarmd here; see "
                                        "`swarmd config default`"};
  }
  const Json* spec = FindField(body, "Spec");
  if (spec == nullptr) return Status::Ok();
  if (!spec->is_object()) return {Code::kInvalidArgument, "Spec: must be an object"};
  Json rest = *spec;
  rest.erase("EncryptionConfig");
  if (!IsSet(rest)) return Status::Ok();
  return {Code::kInvalidArgument, "set that with `docker swarm update`, once there is a swarm"};
}

bool WantsLock(const Json& body) {
  const Json* lock = FindField(body, "AutoLockManagers");
  if (lock != nullptr && IsSet(*lock)) return true;
  const Json* spec = FindField(body, "Spec");
  const Json* encryption = spec != nullptr ? FindField(*spec, "EncryptionConfig") : nullptr;
  return encryption != nullptr && IsSet(*encryption);
}

Status CheckOutside(const Membership& membership) {
  const Standing standing = membership.Look().standing;
  if (standing == Standing::kOutside) return Status::Ok();
  if (standing == Standing::kLocked) {
    return {Code::kUnavailable,
            "this node is locked: use \"docker swarm unlock\", or \"docker "
            "swarm leave --force\" to make it forget its swarm"};
  }
  return {Code::kUnavailable,
          "This node is already part of a swarm. Use \"docker swarm leave\" to leave this "
          "swarm and join another one."};
}

Status Init(Membership& membership, Channel& node, const std::shared_ptr<Exchange>& exchange) {
  SWARM_RETURN_IF_ERROR(CheckOutside(membership));
  SWARM_ASSIGN_OR_RETURN(const Json body, BodyOf(exchange->request()));
  SWARM_RETURN_IF_ERROR(CheckOptions(body));
  swarmd::v1::InitClusterRequest init;
  init.set_advertise_address(TextIn(body, "AdvertiseAddr"));
  init.set_auto_lock(WantsLock(body));
  CallMembership(node, "InitCluster", std::move(init), Later(exchange, [&membership] {
                   return Whole(base::WriteJson(Json(membership.Look().node_id)));
                 }));
  return Status::Ok();
}

Status Join(Membership& membership, Channel& node, const std::shared_ptr<Exchange>& exchange) {
  SWARM_RETURN_IF_ERROR(CheckOutside(membership));
  SWARM_ASSIGN_OR_RETURN(const Json body, BodyOf(exchange->request()));
  SWARM_RETURN_IF_ERROR(CheckOptions(body));
  const Json* remotes = FindField(body, "RemoteAddrs");
  const bool named = remotes != nullptr && remotes->is_array() && !remotes->empty() &&
                     remotes->front().is_string() && IsSet(remotes->front());
  if (!named) return {Code::kInvalidArgument, "name the address of a manager to join"};
  std::string address = remotes->front().get<std::string>();
  const std::size_t colon = address.rfind(':');
  const bool has_port = colon != address.npos && address.find(']', colon) == address.npos &&
                        (address.find(':') == colon || address[colon - 1] == ']');
  if (!has_port) address += ":" + std::string(kUsualPort);
  swarmd::v1::JoinClusterRequest join;
  join.set_address(std::move(address));
  join.set_token(TextIn(body, "JoinToken"));
  join.set_advertise_address(TextIn(body, "AdvertiseAddr"));
  CallMembership(node, "JoinCluster", std::move(join), Later(exchange, [] { return Empty(); }));
  return Status::Ok();
}

Status Leave(Membership& membership, Channel& node, const std::shared_ptr<Exchange>& exchange) {
  const Standing standing = membership.Look().standing;
  if (standing == Standing::kOutside) {
    return {Code::kUnavailable, "This node is not part of a swarm"};
  }
  if (standing != Standing::kWorker && !exchange->request().Switch("force")) {
    return {
        Code::kUnavailable,
        "this node is a manager: leave with --force. The last manager takes the whole swarm with "
        "it"};
  }
  // The channel ends when the node leaves, so it could not carry that answer.
  CallMembership(node, "StepDown", swarmd::v1::StepDownRequest(),
                 [&membership, exchange](const Status& status) {
                   if (!status.ok()) return Reply(exchange, status);
                   membership.Leave(Later(exchange, [] { return Empty(); }));
                 });
  return Status::Ok();
}

Status Unlock(Membership& membership, Channel&, const std::shared_ptr<Exchange>& exchange) {
  const Standing standing = membership.Look().standing;
  if (standing != Standing::kLocked) {
    return {standing == Standing::kOutside ? Code::kUnavailable : Code::kAlreadyExists,
            standing == Standing::kOutside ? "This node is not part of a swarm"
                                           : "swarm is not locked"};
  }
  SWARM_ASSIGN_OR_RETURN(const Json body, BodyOf(exchange->request()));
  const std::string key = TextIn(body, "UnlockKey");
  if (key.empty()) return {Code::kInvalidArgument, "give the unlock key, SWMKEY-1-..."};
  membership.Unlock(key, [exchange](const Status& status) {
    // For HTTP, who asks is known; it is the key that is wrong.
    const bool wrong = status.code() == Code::kUnauthenticated;
    const Status told = wrong ? Status(Code::kInvalidArgument, status.message()) : status;
    Reply(exchange, told.ok() ? Result<Answer>(Empty()) : Result<Answer>(told));
  });
  return Status::Ok();
}

struct Words {
  Standing standing;
  const char* state;  // LocalNodeState of /info
  const char* ping;
  const char* refusal;  // of what only managers can do
};
constexpr std::array<Words, 5> kWords = {{
    {Standing::kOutside, "inactive", "inactive",
     "This node is not a swarm manager. Use \"docker swarm init\" or \"docker swarm join\" to "
     "connect this node to swarm and try again."},
    {Standing::kLocked, "locked", "locked",
     "This node is locked: unlock it with \"docker swarm unlock\" and try again."},
    {Standing::kEntering, "pending", "pending", "This node is starting: try again in a moment."},
    {Standing::kWorker, "active", "active/worker",
     "This node is not a swarm manager. Ask a manager, or let one promote this node with \"docker "
     "node promote\"."},
    {Standing::kManager, "pending", "pending", "This manager is starting: try again in a moment."},
}};

const Words& WordsFor(Standing standing) { return kWords.at(static_cast<std::size_t>(standing)); }

Answer Info(const Membership::Now& now, const Words& words) {
  std::array<char, 256> name{};
  gethostname(name.data(), name.size() - 1);
  std::string json;
  {
    ObjectWriter out(json);
    out.Text("ID", now.node_id);
    WriteMachine(Json(), &out);
    out.Text("Name", name.data());
    {
      ObjectWriter swarm(out.Key("Swarm"));
      swarm.Text("NodeID", now.node_id);
      swarm.Text("LocalNodeState", words.state);
      swarm.Bool("ControlAvailable", false);
      swarm.Text("Error", now.why);
      swarm.Key("RemoteManagers") += "null";
    }
    out.Key("Warnings") += "null";
  }
  return Whole(std::move(json));
}

}  // namespace

bool ChangeMembership(Membership& membership, Channel& node,
                      const std::shared_ptr<Exchange>& exchange) {
  const Request& request = exchange->request();
  if (request.method != "POST") return false;
  using Change = Status (*)(Membership&, Channel&, const std::shared_ptr<Exchange>&);
  constexpr std::array<std::pair<std::string_view, Change>, 4> kChanges = {
      {{"/swarm/init", Init},
       {"/swarm/join", Join},
       {"/swarm/leave", Leave},
       {"/swarm/unlock", Unlock}}};
  for (const auto& [path, change] : kChanges) {
    if (request.path != path) continue;
    const Status begun = change(membership, node, exchange);
    if (!begun.ok()) Reply(exchange, begun);
    return true;
  }
  return false;
}

Answer AnswerWithoutManager(const Membership::Now& now, const Request& request) {
  const Words& words = WordsFor(now.standing);
  if (request.path == "/_ping") return Pong(words.ping);
  if (request.path == "/version") return VersionAnswer();
  if (request.path == "/info") return Info(now, words);
  return ErrorAnswer({Code::kUnavailable, words.refusal});
}

}  // namespace swarm::dockerapi
